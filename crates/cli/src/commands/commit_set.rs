//! `commit-set`: atomic commits, merges, hard resets and tags on several branches.

use std::fmt;
use std::path::PathBuf;

use braid_client::{CommitInfo, CommitSet as Request, MergeWithChoices, SetMember};
use clap::Args;
use serde::Serialize;

use crate::commands::commit_set_lines::parse;
use crate::commands::source::read_source;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;

/// Arguments of `commit-set`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid commit-set release.jsonl
  make-release | braid commit-set -

Each line is a JSON object of one of four kinds:
  {\"op\": \"commit\", \"branch\": \"braid://lake/dev\", \"message\": \"January\"}
  {\"op\": \"merge\", \"source\": \"braid://lake/dev\", \"into\": \"main\"}
  {\"op\": \"tag\", \"tag\": \"braid://lake/v1\", \"ref\": \"main\"}
  {\"op\": \"reset\", \"branch\": \"braid://other/stable\", \"to\": \"main\"}

Commits and merges may have `metadata` (an object of strings) and `allow_empty`; merges also `message`, `squash`, `strategy`
(`source-wins` or `dest-wins`) and `take`, a list of strings such as `ours:models/` (see `braid merge --help`). All lines are
carried out in one transaction: up to 1,000 lines on any number of branches, in one or several repositories. Each line sees the
effect of the lines before it: a tag of `main` names the commit of a merge before it. If a line fails, it is reported and nothing is
changed.")]
pub struct CommitSet {
    /// File with one JSON object per line; `-` is standard input
    source: PathBuf,
}

impl CommitSet {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let members = parse(&read_source(&self.source, &mut session).await?)?;
        let views: Vec<_> = members.iter().map(MemberView::new).collect();
        let commits = session.client.commit_set(Request { members }).await?;
        for (view, commit) in views.into_iter().zip(commits) {
            session.console.report(&view.done(&commit)).await?;
        }
        Ok(Exit::Done)
    }
}

/// Result of one member.
#[derive(Serialize)]
struct MemberView {
    op: &'static str,
    /// The branch or tag that it changed.
    address: String,
    commit_id: String,
}

impl MemberView {
    fn new(member: &SetMember) -> Self {
        let (op, repository, name) = match member {
            SetMember::Commit(commit) => ("commit", &commit.repository, commit.branch.as_str()),
            SetMember::Merge(merge) | SetMember::MergeWithChoices(MergeWithChoices { merge, .. }) => {
                ("merge", &merge.repository, merge.destination.as_str())
            }
            SetMember::HardReset(reset) => ("reset", &reset.repository, reset.branch.as_str()),
            SetMember::Tag(tag) => ("tag", &tag.repository, tag.name.as_str()),
        };
        Self { op, address: format!("braid://{repository}/{name}"), commit_id: String::new() }
    }

    fn done(self, commit: &CommitInfo) -> Self {
        Self { commit_id: commit.id.to_hex(), ..self }
    }
}

impl fmt::Display for MemberView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.op, self.address, self.commit_id)
    }
}
