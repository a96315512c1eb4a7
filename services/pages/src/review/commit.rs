//! The page of a commit, and reverting it.

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{CommitId, DiffMode, Result};
use braid_wire::{CommitInfo, GetCommit, GetRepository, PickOptions, Revert, RevertWithOptions};

use super::changes::{ChangeList, Sides};
use super::checks::Verdicts;
use crate::confirm::{Question, is_confirmed};
use crate::format::{short, summary};
use crate::link::Link;
use crate::place::CommitLine;
use crate::problem::in_words;
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "commit.html")]
struct Page<'a> {
    commit: &'a CommitInfo,
    line: CommitLine,
    /// The message without its first line.
    body: &'a str,
    parents: Vec<(String, Link)>,
    browse: Link,
    branch: Option<Link>,
    tag: Option<Link>,
    revert: Option<Link>,
    verdicts: Verdicts,
    changes: Result<ChangeList, String>,
}

async fn load(visit: &Visit) -> Result<CommitInfo> {
    visit
        .call(
            Service::get_commit,
            GetCommit { repository: visit.repository().clone(), reference: visit.query.parsed("id")? },
        )
        .await
}

/// Returns the sides of what a commit has changed on its branch; `None` for the first commit.
pub(super) fn sides(commit: &CommitInfo) -> Result<Option<Sides>> {
    let of = |parent: &CommitId| {
        Ok(Sides {
            left: parent.to_hex().parse()?,
            right: commit.id.to_hex().parse()?,
            mode: DiffMode::TwoDot,
        })
    };
    commit.commit.parents.first().map(of).transpose()
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let commit = &load(visit).await?;
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    let may =
        |action| !repository.read_only && visit.may(action, Resource::SomeRef(repository.name.as_str()));
    let at = |page| visit.link(page).with("ref", commit.id);
    let (line, message) = (visit.commit_line(commit), commit.commit.message.trim());
    let page = Page {
        body: message.strip_prefix(&line.summary).unwrap_or(message).trim(),
        parents: commit
            .commit
            .parents
            .iter()
            .map(|id| (short(id), visit.link("commit").with("id", id)))
            .collect(),
        browse: at(""),
        branch: may(Action::CreateBranch).then(|| at("branches")),
        tag: may(Action::CreateTag).then(|| at("tags")),
        revert: (may(Action::RevertBranch) && !commit.commit.parents.is_empty())
            .then(|| visit.link("revert").with("id", commit.id).with("branch", visit.query.get("branch"))),
        verdicts: Verdicts::of(visit, &commit.id.to_hex().parse()?).await?,
        changes: match sides(commit)? {
            Some(sides) => in_words(ChangeList::of(visit, &sides).await)?,
            None => Err("This is the first commit, so there is nothing to compare it with.".to_owned()),
        },
        commit,
        line,
    };
    visit.page(&page.line.summary, &page)
}

pub(crate) async fn revert(visit: &Visit) -> Answer {
    let CommitInfo { id, commit } = load(visit).await?;
    let repository = visit.repository().clone();
    if !is_confirmed(visit) {
        // A branch's log names the branch in its links.
        let branch = match visit.query.optional("branch")? {
            Some(branch) => branch,
            None => visit.call(Service::get_repository, GetRepository { repository }).await?.default_branch,
        };
        let text = format!("A new commit undoes “{}”. The history stays as it is.", summary(&commit.message));
        let question = Question::new(
            format!("Revert {}?", short(&id)),
            text,
            "Revert",
            &visit.link("commit").with("id", id).with("branch", &branch),
        );
        return Question {
            field: Some(("On the branch", branch.to_string())),
            is_dangerous: false,
            ..question
        }
        .ask(visit);
    }
    let revert = Revert {
        repository,
        branch: visit.form.parsed("answer")?,
        reference: id.to_hex().parse()?,
        parent_number: (commit.parents.len() > 1).then_some(1),
        allow_empty: false,
        message: Some(format!("Revert “{}”\n\nThis undoes {id}.", summary(&commit.message))),
        metadata: [].into(),
    };
    let made =
        visit.call(Service::revert, RevertWithOptions { revert, options: PickOptions::default() }).await?;
    done(&visit.link("commit").with("id", made.id), "reverted")
}
