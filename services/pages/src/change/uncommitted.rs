//! The uncommitted changes of a branch: committing and discarding all or some.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{BranchName, DiffMode, ObjectPath, PathPrefix, ResetScope, Result};
use braid_wire::{CommitBranch, CommitPaths, ResetBranch};

use super::selection::after;
use crate::confirm::{Question, is_confirmed};
use crate::fields::invalid;
use crate::link::Link;
use crate::place::{Picker, Place};
use crate::review::changes::{ChangeList, Sides};
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "uncommitted.html")]
struct Page<'a> {
    place: &'a Place<'a>,
    picker: Picker,
    /// `None` for a ref that is not a branch.
    changes: Option<ChangeList>,
    may_commit: bool,
    may_discard: bool,
    upload: Option<Link>,
}

fn sides(branch: &BranchName) -> Result<Sides> {
    Ok(Sides {
        left: format!("{branch}@").parse()?,
        right: format!("{branch}$").parse()?,
        mode: DiffMode::TwoDot,
    })
}

/// Returns whether the place is a branch with uncommitted changes that the user may see.
pub(crate) async fn has_any(place: &Place<'_>) -> Result<bool> {
    match &place.branch {
        Some(branch) => {
            Ok(!sides(branch)?.paths(place.visit, &PathPrefix::default(), None, 1).await?.is_empty())
        }
        None => Ok(false),
    }
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let place = &visit.place().await?;
    let [may_commit, may_discard] = [Action::CommitBranch, Action::RevertBranch]
        .map(|action| place.is_open() && place.may_move_head(action));
    let changes = match &place.branch {
        Some(branch) => {
            Some(ChangeList::of(visit, &sides(branch)?).await?.selectable(may_commit || may_discard))
        }
        None => None,
    };
    let upload = (place.is_open() && place.may_on(Action::WriteObject, "")).then(|| place.link("upload", ""));
    visit.page(
        "Uncommitted changes",
        &Page { place, picker: place.picker("ref"), changes, may_commit, may_discard, upload },
    )
}

pub(crate) async fn commit(visit: &Visit) -> Answer {
    let (branch, message) = (visit.query.parsed::<BranchName>("ref")?, visit.form.text("message"));
    if message.is_empty() {
        return Err(invalid("a commit needs a message: say what has changed, and why"));
    }
    let commit = CommitBranch::new(visit.repository().clone(), branch.clone(), message);
    if visit.form.has("all") {
        visit.call(Service::commit, commit).await?;
    } else {
        let paths = visit.form.selection()?.into_iter().map(PathPrefix::new).collect::<Result<_>>()?;
        visit.call(Service::commit_paths, CommitPaths::new(commit, paths)).await?;
    }
    done(&visit.link(if visit.form.has("all") { "" } else { "changes" }).with("ref", branch), "committed")
}

pub(crate) async fn discard(visit: &Visit) -> Answer {
    let (branch, is_all) = (visit.query.parsed::<BranchName>("ref")?, visit.form.has("all"));
    let (paths, back) = (
        if is_all { Vec::new() } else { visit.form.selection()? },
        visit.link("changes").with("ref", &branch),
    );
    if !is_confirmed(visit) {
        let title =
            format!("Discard {} uncommitted changes of {branch}?", if is_all { "all" } else { "these" });
        return Question::new(title, "They are lost, also those that others have made.", "Discard", &back)
            .about(&paths)
            .ask(visit);
    }
    let scope = |path: String| match path.ends_with('/') {
        true => PathPrefix::new(path).map(ResetScope::Prefix),
        false => ObjectPath::existing(path).map(ResetScope::Path),
    };
    let scopes =
        if is_all { vec![ResetScope::All] } else { paths.into_iter().map(scope).collect::<Result<_>>()? };
    let count = scopes.len();
    for (index, scope) in scopes.into_iter().enumerate() {
        let reset = ResetBranch { repository: visit.repository().clone(), branch: branch.clone(), scope };
        visit.call(Service::reset_branch, reset).await.map_err(after(index, count))?;
    }
    done(&back, "discarded")
}
