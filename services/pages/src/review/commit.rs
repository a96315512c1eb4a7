//! The page of a commit, and reverting it.

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{CommitId, DiffMode, Result};
use braid_wire::{
    CommitInfo, ExpectedState, GetCommit, GetRepository, HeadChange, MergeStrategy, Publish, Revert,
};

use super::changes::{ChangeList, Sides};
use super::checks::Verdicts;
use crate::change::suggested_branch::{SuggestedBranch, answered_branch};
use crate::confirm::{Question, is_confirmed};
use crate::format::{short, summary};
use crate::link::Link;
use crate::place::{CommitLine, by_id};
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
    rollback: Option<Link>,
    verdicts: Verdicts,
    changes: Result<ChangeList, String>,
}

pub(super) async fn load(visit: &Visit) -> Result<CommitInfo> {
    visit
        .call(
            Service::get_commit,
            GetCommit { repository: visit.repository().clone(), reference: visit.query.parsed("id")? },
        )
        .await
}

/// Returns the sides of what a commit has changed on its branch; `None` for the first commit.
pub(super) fn sides(commit: &CommitInfo) -> Option<Sides> {
    commit.commit.parents.first().map(|parent| Sides::between(*parent, commit.id, DiffMode::TwoDot))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let commit = &load(visit).await?;
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    let may =
        |action| !repository.read_only && visit.may(action, Resource::SomeRef(repository.name.as_str()));
    let at = |page| visit.link(page).with("ref", commit.id);
    let (line, message) = (visit.commit_line(commit), commit.commit.message.trim());
    let here = visit.link("commit").with("id", commit.id).with("branch", visit.query.get("branch"));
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
        rollback: may(Action::RevertBranch).then(|| at("rollback").with("branch", visit.query.get("branch"))),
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

pub(crate) async fn revert(visit: &Visit) -> Answer {
    let CommitInfo { id, commit } = load(visit).await?;
    if !is_confirmed(visit) {
        return ask_to_revert(visit, id, &commit.message).await;
    }
    let (branch, onto) = answered_branch(visit)?;
    let revert = Revert {
        repository: visit.repository().clone(),
        branch,
        reference: by_id(id),
        parent_number: (commit.parents.len() > 1).then_some(1),
        allow_empty: false,
        message: Some(format!("Revert “{}”\n\nThis undoes {id}.", summary(&commit.message))),
        metadata: visit.form.metadata()?,
        strategy: MergeStrategy::Refuse,
        choices: Vec::new(),
    };
    let change = HeadChange::Revert(revert);
    let expected = ExpectedState::new(onto, None::<CommitId>, None::<String>);
    let made = visit.call(Service::publish, Publish::new(change, expected)).await?;
    done(&visit.link("commit").with("id", made.id), "reverted")
}

async fn ask_to_revert(visit: &Visit, id: CommitId, message: &str) -> Answer {
    // A branch's log names the branch in its links.
    let branch = SuggestedBranch::of(visit).await?;
    let text =
        format!("A new commit undoes “{}”. The history stays as it is.{}", summary(message), branch.state());
    let back = visit.link("commit").with("id", id).with("branch", &branch.name);
    let question = Question::new(format!("Revert {}?", short(&id)), text, "Revert", &back);
    let action = branch.shown_in(&visit.link("revert").with("id", id));
    Question {
        field: Some(("On the branch", branch.name.to_string())),
        takes_metadata: true,
        is_dangerous: false,
        ..question
    }
    .ask_for(visit, action)
}
