//! The uncommitted changes of a branch, and committing all or some. The page names what it lists by a digest, its `state`, and
//! its forms take nothing else.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{BranchName, CommitId, DiffMode, PathPrefix, Result};
use braid_wire::{
    ChangesDigest, CommitBranch, CommitPaths, DiffEntry, ExpectedState, GetChangesDigest, HeadChange, Publish,
};
use http::HeaderMap;

use super::chosen_changes::ChosenChanges;
use crate::confirm::Question;
use crate::fields::invalid;
use crate::format::{counted, number};
use crate::link::Link;
use crate::place::{Picker, RepositoryRef};
use crate::review::changes::{ChangeList, Sides};
use crate::visit::{Answer, Visit, done};

/// Maximum number of changes that a page reads for its digest, unless the user has asked for all with `whole`.
pub(crate) const DIGESTED: u32 = 10_000;

#[derive(Template)]
#[template(path = "uncommitted.html")]
struct Page<'a> {
    place: &'a RepositoryRef<'a>,
    picker: Picker,
    /// `None` for a ref that is not a branch.
    changes: Option<ChangeList>,
    may_commit: bool,
    may_discard: bool,
    /// Whether the user may change all paths, and so sees all that a commit of the whole branch takes.
    has_all_paths: bool,
    upload: Option<Link>,
    commit: Link,
    discard: Link,
    /// The digest of all changes; empty if there are too many.
    state: &'a str,
    /// The control of the branch's protection, if the user may use it.
    protection: Option<Link>,
    /// The number of all changes in words; `None` if there are too many for a digest.
    count: Option<String>,
    digested: String,
    /// This page with a digest of any number of changes.
    whole: Link,
    /// Whether the changes differ from those of the page that led here.
    has_changed: bool,
}

pub(crate) fn sides(branch: &BranchName) -> Result<Sides> {
    Ok(Sides {
        left: format!("{branch}@").parse()?,
        right: format!("{branch}$").parse()?,
        mode: DiffMode::TwoDot,
        source: String::new(),
    })
}

/// Returns whether the place is a branch with uncommitted changes in a folder that the user may see.
pub(crate) async fn has_any(place: &RepositoryRef<'_>, folder: &str) -> Result<bool> {
    match &place.branch {
        Some(branch) if place.may_within(Action::ListObjects, folder) => {
            Ok(!sides(branch)?.paths(place.visit, &PathPrefix::new(folder)?, None, 1).await?.is_empty())
        }
        _ => Ok(false),
    }
}

async fn ask_for_digest(
    visit: &Visit,
    branch: &BranchName,
    paths: &[String],
    limit: Option<u32>,
) -> Result<ChangesDigest> {
    let mut asked = GetChangesDigest::new(visit.repository().clone(), branch.clone());
    asked.paths = paths.iter().map(PathPrefix::new).collect::<Result<Vec<_>>>()?;
    asked.limit = limit;
    visit.call(Service::get_changes_digest, asked).await
}

/// A digest comes with warnings about what a commit would leave. Only the list shows them: they are not true of other forms.
fn drop_warnings(visit: &Visit) {
    visit.service.caller.warnings.pass_on(&mut HeaderMap::new());
}

/// Returns the digest of the changes of some objects and folders, or without any of all.
pub(super) async fn read_digest(
    visit: &Visit,
    branch: &BranchName,
    paths: &[String],
) -> Result<ChangesDigest> {
    ask_for_digest(visit, branch, paths, None).await.inspect(|_| drop_warnings(visit))
}

/// Returns the state that the page would have now.
pub(super) async fn read_state(visit: &Visit, branch: &BranchName) -> Result<String> {
    let found = ask_for_digest(visit, branch, &[], limit_of(visit)).await?;
    drop_warnings(visit);
    Ok(found.digest.unwrap_or_default())
}

fn limit_of(visit: &Visit) -> Option<u32> {
    (!visit.query.has("whole")).then_some(DIGESTED)
}

/// Returns the changes of the selected objects and folders; `None` if there are more than `most`.
pub(super) async fn changes_of(
    visit: &Visit,
    branch: &BranchName,
    selection: &[String],
    most: usize,
) -> Result<Option<Vec<DiffEntry>>> {
    let (sides, mut changes) = (sides(branch)?, Vec::<DiffEntry>::new());
    for item in selection {
        let is_folder = item.ends_with('/');
        let count = if is_folder { most + 1 - changes.len() } else { 1 };
        let found = sides.paths(visit, &PathPrefix::new(item)?, None, count).await?;
        changes.extend(found.into_iter().filter(|entry| is_folder || entry.path.as_str() == item.as_str()));
        if changes.len() > most {
            return Ok(None);
        }
    }
    Ok(Some(changes))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let place = &visit.place().await?;
    let [may_commit, may_discard] = [Action::CommitBranch, Action::RevertBranch]
        .map(|action| place.is_open() && place.may_move_head(action));
    // It is taken before the list, so a change in between makes the commit fail and is not taken unseen.
    let shown = match &place.branch {
        Some(branch) if may_commit || may_discard => {
            ask_for_digest(visit, branch, &[], limit_of(visit)).await?
        }
        _ => ChangesDigest::default(),
    };
    let (state, whole) = (shown.digest.as_deref().unwrap_or_default(), visit.query.get("whole"));
    let first_state = if visit.query.has("state") { visit.query.get("state") } else { state };
    let changes = match &place.branch {
        Some(branch) => {
            let root = place.link("changes", "").with("state", first_state).with("whole", whole);
            Some(ChangeList::of(visit, &sides(branch)?, root).await?.selectable(may_commit || may_discard))
        }
        None => None,
    };
    let has_all_paths =
        [Action::ListObjects, Action::WriteObject].iter().all(|action| place.may_on(*action, ""));
    let page = Page {
        picker: place.picker("ref"),
        upload: (place.is_open() && has_all_paths).then(|| place.link("upload", "")),
        commit: place.link("commit", "").with("whole", whole),
        discard: place.link("discard", "").with("whole", whole),
        state,
        protection: visit
            .may_in_repository(Action::SetBranchProtectionRules)
            .then(|| visit.link("settings#protection")),
        whole: visit.here_without(&["state"]).with("whole", 1),
        count: shown.digest.is_some().then(|| counted(shown.count, "uncommitted change")),
        digested: number(DIGESTED.into()),
        has_changed: (may_commit || may_discard) && first_state != state,
        place,
        changes,
        may_commit,
        may_discard,
        has_all_paths,
    };
    visit.page("Uncommitted changes", &page)
}

pub(crate) async fn commit(visit: &Visit) -> Answer {
    let (branch, message) = (visit.query.parsed::<BranchName>("ref")?, visit.form.text("message"));
    if message.is_empty() {
        return Err(invalid("a commit needs a message: say what has changed, and why"));
    }
    let state = visit.shown_state()?;
    if state.is_empty() {
        return Err(invalid("the page has not read all changes: press “Prepare a commit” there first"));
    }
    let mut commit = CommitBranch::new(visit.repository().clone(), branch.clone(), message);
    commit.metadata = visit.form.metadata()?;
    let (change, changes_digest) = if visit.form.has("all") {
        (HeadChange::Commit(commit), Some(state.to_owned()))
    } else {
        let chosen = ChosenChanges::read(visit, &branch).await?;
        check_alone(visit, &branch, &chosen.paths).await?;
        if chosen.has_unseen_moves
            && let Some(page) = ask_about_moves(visit, &branch, &chosen).ask_unless_confirmed(visit)
        {
            return Ok(page);
        }
        let paths = chosen.paths.iter().map(PathPrefix::new).collect::<Result<Vec<_>>>()?;
        (HeadChange::CommitPaths(CommitPaths::new(commit, paths)), chosen.digest.digest)
    };
    let expected = ExpectedState::new(None::<CommitId>, None::<CommitId>, changes_digest);
    visit.call(Service::publish, Publish::new(change, expected)).await?;
    done(&visit.link(if visit.form.has("all") { "" } else { "changes" }).with("ref", branch), "committed")
}

/// Returns the question before a commit that takes paths which its page has not shown as moved.
fn ask_about_moves(visit: &Visit, branch: &BranchName, chosen: &ChosenChanges) -> Question {
    let title = format!("Commit {} of {branch}?", counted(chosen.digest.count, "change"));
    let text = "Some of what you selected was moved. A move is one change, so the commit takes both its old and its new path.";
    let question = Question::new(title, text, "Commit", &visit.link("changes").with("ref", branch));
    Question { is_dangerous: false, ..question.about(&chosen.paths).standing_for(&chosen.digest) }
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
