//! The page of a commit. Its links keep the branch that the user came from.

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{CommitId, DiffMode, Result};
use braid_wire::{CommitInfo, GetCommit, GetRepository};

use super::changes::{ChangeList, Sides};
use super::checks::Verdicts;
use crate::format::short;
use crate::link::Link;
use crate::place::{CommitLine, by_id};
use crate::problem::in_words;
use crate::visit::{Answer, Visit};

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
    rollback: Option<Link>,
    verdicts: Verdicts,
    changes: Result<ChangeList, String>,
}

pub(crate) async fn load(visit: &Visit) -> Result<CommitInfo> {
    visit
        .call(
            Service::get_commit,
            GetCommit { repository: visit.repository().clone(), reference: visit.query.parsed("id")? },
        )
        .await
}

/// Returns the sides of what a commit has changed on its branch; `None` for the first commit.
pub(crate) fn sides(commit: &CommitInfo) -> Option<Sides> {
    commit.commit.parents.first().map(|parent| Sides::between(*parent, commit.id, DiffMode::TwoDot))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let commit = &load(visit).await?;
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    let may =
        |action| !repository.read_only && visit.may(action, Resource::SomeRef(repository.name.as_str()));
    let origin = visit.query.get("branch");
    let at = |page| visit.link(page).with("ref", commit.id).with("branch", origin);
    let of = |page, id: &CommitId| visit.link(page).with("id", id).with("branch", origin);
    let (line, message) = (visit.commit_line(commit), commit.commit.message.trim());
    let here = of("commit", &commit.id);
    let page = Page {
        body: message.strip_prefix(&line.summary).unwrap_or(message).trim(),
        parents: commit.commit.parents.iter().map(|id| (short(id), of("commit", id))).collect(),
        browse: at(""),
        branch: may(Action::CreateBranch).then(|| at("branches")),
        tag: may(Action::CreateTag).then(|| at("tags")),
        revert: (may(Action::RevertBranch) && !commit.commit.parents.is_empty())
            .then(|| of("revert", &commit.id)),
        rollback: may(Action::RevertBranch).then(|| at("rollback")),
        verdicts: Verdicts::of(visit, &by_id(commit.id)).await?,
        changes: match sides(commit) {
            Some(sides) => in_words(ChangeList::of(visit, &sides, here).await)?,
            None => Err("This is the first commit, so there is nothing to compare it with.".to_owned()),
        },
        commit,
        line,
    };
    visit.page(&page.line.summary, &page)
}
