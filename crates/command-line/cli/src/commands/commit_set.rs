//! `commit-set`: atomic commits, merges, hard resets and tags on several branches.

use std::fmt;
use std::path::PathBuf;

use braid_client::{Client, CommitInfo, CommitSet as Request, PublishSet, SetMember};
use braid_types::{Error, RepositoryName};
use clap::Args;
use serde::Serialize;

use crate::commands::commit::expected::Expectation;
use crate::commands::commit_set_lines::parse;
use crate::commands::source::read_source;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::fit_id;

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
changed.

A line can name the state that it expects after the lines before it. Commits, merges and resets take `expect_head`, merges and resets
`expect_source`, and commits `expect_changes`. They are the options of `braid commit` and `braid merge` with these names.")]
pub struct CommitSet {
    /// File with one JSON object per line; `-` is standard input
    source: PathBuf,
}

impl CommitSet {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let lines = parse(&read_source(&self.source, &mut session).await?)?;
        let views: Vec<_> = lines.iter().map(|(member, _)| MemberView::new(member)).collect();
        let commits = Box::pin(carry_out(lines, &session.client)).await?;
        for (view, commit) in views.into_iter().zip(commits) {
            session.console.report(&view.done(&commit)).await?;
        }
        Ok(Exit::Done)
    }
}

async fn carry_out(lines: Vec<(SetMember, Expectation)>, client: &Client) -> Result<Vec<CommitInfo>, Error> {
    let (members, expectations): (Vec<SetMember>, Vec<Expectation>) = lines.into_iter().unzip();
    if expectations.iter().all(Expectation::is_empty) {
        return client.commit_set(Request { members }).await;
    }
    let mut expected = Vec::new();
    for (member, expectation) in members.iter().zip(&expectations) {
        expected.push(expectation.resolve(client, target_of(member).1).await?);
    }
    client.publish_set(PublishSet::new(members, expected)).await
}

/// Returns the kind of a member, and the repository and the name of the ref that it changes.
fn target_of(member: &SetMember) -> (&'static str, &RepositoryName, &str) {
    match member {
        SetMember::Commit(commit) => ("commit", &commit.repository, commit.branch.as_str()),
        SetMember::Merge(merge) => ("merge", &merge.repository, merge.destination.as_str()),
        SetMember::HardReset(reset) => ("reset", &reset.repository, reset.branch.as_str()),
        SetMember::Tag(tag) => ("tag", &tag.repository, tag.name.as_str()),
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
        let (op, repository, name) = target_of(member);
        Self { op, address: format!("braid://{repository}/{name}"), commit_id: String::new() }
    }

    fn done(self, commit: &CommitInfo) -> Self {
        Self { commit_id: commit.id.to_hex(), ..self }
    }
}

impl fmt::Display for MemberView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let commit = fit_id(&self.commit_id, f);
        write!(f, "{} {} {commit}", self.op, self.address)
    }
}
