//! The uncommitted changes of a branch: committing and discarding all or some. The page names what it lists by a digest,
//! its `state`, and a commit takes nothing else.

use askama::Template;
use braid_metadata::{ResetPaths, Service};
use braid_policy::Action;
use braid_types::{
    BranchName, Code, CommitId, DiffMode, Error, ObjectPath, PathPrefix, ResetScope, Result, limits,
};
use braid_wire::{
    ChangesDigest, CommitBranch, CommitPaths, DiffEntry, ExpectedState, GetChangesDigest, HeadChange,
    Publish, ResetBranch,
};

use super::selection::{check_listable, too_many};
use crate::confirm::{Question, is_confirmed};
use crate::fields::invalid;
use crate::format::{counted, number};
use crate::link::Link;
use crate::place::{Picker, Place};
use crate::review::changes::{ChangeList, Sides, fingerprint};
use crate::visit::{Answer, ROWS, Visit, done};

/// Maximum number of changes that a page reads for its digest, unless the user has asked for all with `whole`.
const DIGESTED: u32 = 10_000;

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
    commit: Link,
    /// The number of all changes in words; `None` if there are too many for a digest.
    count: Option<String>,
    digested: String,
    /// This page with a digest of any number of changes.
    whole: Link,
    /// Whether the changes differ from those of the page that led here.
    has_changed: bool,
}

fn sides(branch: &BranchName) -> Result<Sides> {
    Ok(Sides {
        left: format!("{branch}@").parse()?,
        right: format!("{branch}$").parse()?,
        mode: DiffMode::TwoDot,
        source: String::new(),
    })
}

/// Returns whether the place is a branch with uncommitted changes in a folder that the user may see.
pub(crate) async fn has_any(place: &Place<'_>, folder: &str) -> Result<bool> {
    match &place.branch {
        Some(branch) if place.may_within(Action::ListObjects, folder) => {
            Ok(!sides(branch)?.paths(place.visit, &PathPrefix::new(folder)?, None, 1).await?.is_empty())
        }
        _ => Ok(false),
    }
}

async fn digest(
    visit: &Visit,
    branch: &BranchName,
    paths: &[PathPrefix],
    limit: Option<u32>,
) -> Result<ChangesDigest> {
    let mut asked = GetChangesDigest::new(visit.repository().clone(), branch.clone());
    (asked.paths, asked.limit) = (paths.to_vec(), limit);
    visit.call(Service::get_changes_digest, asked).await
}

/// Returns the digest of all changes, as far as the page reads them.
async fn state_of(visit: &Visit, branch: &BranchName) -> Result<ChangesDigest> {
    digest(visit, branch, &[], (!visit.query.has("whole")).then_some(DIGESTED)).await
}

/// Returns the changes of the selected objects and folders; `None` if there are more than `most`.
async fn changes_of(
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
        Some(branch) if may_commit => state_of(visit, branch).await?,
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
        commit: place.link("commit", "").with("state", state).with("whole", whole),
        whole: visit.here_without(&["state"]).with("whole", 1),
        count: shown.digest.is_some().then(|| counted(shown.count, "uncommitted change")),
        digested: number(DIGESTED.into()),
        has_changed: may_commit && first_state != state,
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
    if visit.query.optional_text("state").is_none() {
        return Err(invalid(
            "the form does not say which changes it has listed: open the uncommitted changes again",
        ));
    }
    let mut commit = CommitBranch::new(visit.repository().clone(), branch.clone(), message);
    commit.metadata = visit.form.metadata()?;
    let (change, changes_digest) = if visit.form.has("all") {
        (HeadChange::Commit(commit), visit.query.optional_text("state"))
    } else {
        let selection = visit.form.selection()?;
        let paths = selection.iter().map(PathPrefix::new).collect::<Result<Vec<_>>>()?;
        // The checks judge what this digest stands for, or else the commit fails.
        let selected = digest(visit, &branch, &paths, None).await?.digest;
        check_alone(visit, &branch, &selection).await?;
        check_listed(visit, &branch, &selection).await?;
        (HeadChange::CommitPaths(CommitPaths::new(commit, paths)), selected)
    };
    let expected = ExpectedState::new(None::<CommitId>, None::<CommitId>, changes_digest);
    visit.call(Service::publish, Publish::new(change, expected)).await?;
    done(&visit.link(if visit.form.has("all") { "" } else { "changes" }).with("ref", branch), "committed")
}

/// Refuses a selection unless the branch's changes are as on the page, or the page had a row for each selected one.
async fn check_listed(visit: &Visit, branch: &BranchName, selection: &[String]) -> Result<()> {
    let now = state_of(visit, branch).await?.digest;
    if now == visit.query.optional_text("state") {
        return Ok(());
    }
    let changes = changes_of(visit, branch, selection, ROWS).await?;
    let listed: Vec<&str> = visit.form.all("listed").collect();
    if changes
        .is_some_and(|changes| changes.iter().all(|entry| listed.contains(&fingerprint(entry).as_str())))
    {
        return Ok(());
    }
    let message = format!(
        "the uncommitted changes of branch '{branch}' are not the listed ones any more: review them again, and then commit"
    );
    Err(Error::new(Code::PreconditionFailed, branch.as_str(), message))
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
    if paths.len() > 1 {
        discard_several(visit, branch, &paths).await?;
        return done(&back, "discarded");
    }
    let scope = match paths.first() {
        None => ResetScope::All,
        Some(folder) if folder.ends_with('/') => ResetScope::Prefix(PathPrefix::new(folder)?),
        Some(path) => ResetScope::Path(ObjectPath::existing(path)?),
    };
    let reset = ResetBranch { repository: visit.repository().clone(), branch, scope };
    visit.call(Service::reset_branch, reset).await?;
    done(&back, "discarded")
}

/// Discards the changes of several items in one transaction.
async fn discard_several(visit: &Visit, branch: BranchName, selection: &[String]) -> Result<()> {
    check_listable(visit, &branch, selection)?;
    let changes = changes_of(visit, &branch, selection, limits::PAGE_ITEMS).await?;
    let changes = changes.ok_or_else(|| too_many(limits::PAGE_ITEMS, "changes"))?;
    let paths: Vec<ObjectPath> = changes.into_iter().map(|entry| entry.path).collect();
    if paths.is_empty() {
        return Ok(());
    }
    visit
        .call(Service::reset_paths, ResetPaths { repository: visit.repository().clone(), branch, paths })
        .await
}
