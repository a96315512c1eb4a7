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
    /// Whether the user may change all paths, and so sees all that a commit of the whole branch takes.
    has_all_paths: bool,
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
    let has_all_paths =
        [Action::ListObjects, Action::WriteObject].iter().all(|action| place.may_on(*action, ""));
    let upload = (place.is_open() && has_all_paths).then(|| place.link("upload", ""));
    visit.page(
        "Uncommitted changes",
        &Page { place, picker: place.picker("ref"), changes, may_commit, may_discard, has_all_paths, upload },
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
        let selection = visit.form.selection()?;
        check_alone(visit, &branch, &selection).await?;
        let paths = selection.into_iter().map(PathPrefix::new).collect::<Result<_>>()?;
        visit.call(Service::commit_paths, CommitPaths::new(commit, paths)).await?;
    }
    done(&visit.link(if visit.form.has("all") { "" } else { "changes" }).with("ref", branch), "committed")
}

/// The commit of an object takes a folder of the same name along, so that must be selected too.
async fn check_alone(visit: &Visit, branch: &BranchName, selection: &[String]) -> Result<()> {
    for path in selection.iter().filter(|path| !path.ends_with('/')) {
        let folder = PathPrefix::new(format!("{path}/"))?;
        let is_covered =
            selection.iter().any(|other| other.ends_with('/') && folder.as_str().starts_with(other));
        if !is_covered && !sides(branch)?.paths(visit, &folder, None, 1).await?.is_empty() {
            return Err(invalid(format!(
                "'{path}' can only be committed together with the folder '{folder}': select both"
            )));
        }
    }
    Ok(())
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
