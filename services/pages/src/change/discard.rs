//! Discarding all or some uncommitted changes. The service discards only what the question has counted.

use braid_metadata::{ResetPaths, Service};
use braid_types::{BranchName, ObjectPath, PathPrefix, ResetScope, Result, limits};
use braid_wire::{ChangesDigest, ResetBranch};

use super::chosen_changes::ChosenChanges;
use super::selection::check_listable;
use super::uncommitted::{changes_of, read_digest, read_state, sides};
use crate::confirm::Question;
use crate::format::counted;
use crate::link::Link;
use crate::visit::{Answer, ROWS, Visit, done};

const LOSS: &str = "What is discarded is lost, also if others have made the change.";

pub(crate) async fn discard(visit: &Visit) -> Answer {
    let branch = visit.query.parsed::<BranchName>("ref")?;
    let back = visit.link("changes").with("ref", &branch);
    if visit.form.has("all") {
        discard_all(visit, branch, &back).await
    } else {
        discard_selected(visit, branch, &back).await
    }
}

async fn discard_all(visit: &Visit, branch: BranchName, back: &Link) -> Answer {
    // It is read before the check, so that it stands for nothing newer than what that has seen.
    let digest = read_digest(visit, &branch, &[]).await?;
    visit.check_state(&read_state(visit, &branch).await?, "the list of uncommitted changes")?;
    let named = match digest.count <= ROWS as u64 {
        true => sides(&branch)?.paths(visit, &PathPrefix::default(), None, ROWS).await?,
        false => Vec::new(),
    };
    let named: Vec<String> = named.into_iter().map(|entry| entry.path.into()).collect();
    let question = Question::new(name_loss(digest.count, &branch), LOSS, "Discard", back);
    if let Some(page) = question.about(&named).standing_for(&digest).ask_unless_confirmed(visit) {
        return Ok(page);
    }
    reset_all(visit, branch, digest).await?;
    done(back, "discarded")
}

async fn discard_selected(visit: &Visit, branch: BranchName, back: &Link) -> Answer {
    let chosen = ChosenChanges::read(visit, &branch).await?;
    check_listable(visit, &branch, &chosen.paths)?;
    let changes = changes_of(visit, &branch, &chosen.paths, limits::PAGE_ITEMS).await?;
    let changed: Option<Vec<ObjectPath>> = changes.map(|changes| {
        let mut paths: Vec<_> = changes.into_iter().map(|entry| entry.path).collect();
        // An object can be selected beside its folder.
        paths.sort();
        paths.dedup();
        paths
    });
    let count = changed.as_ref().map_or(chosen.digest.count, |paths| paths.len() as u64);
    let moves = if chosen.has_moves { " A move is undone at both its paths." } else { "" };
    let question = Question::new(name_loss(count, &branch), format!("{LOSS}{moves}"), "Discard", back);
    if let Some(page) = question.about(&chosen.paths).standing_for(&chosen.digest).ask_unless_confirmed(visit)
    {
        return Ok(page);
    }
    // Only a reset of all is certain to leave a branch that takes merges.
    if chosen.is_all && visit.sees_all(branch.as_str()) {
        reset_all(visit, branch, chosen.digest).await?;
    } else {
        reset_some(visit, branch, chosen, changed).await?;
    }
    done(back, "discarded")
}

fn name_loss(count: u64, branch: &BranchName) -> String {
    format!("Discard {} of {branch}?", counted(count, "uncommitted change"))
}

async fn reset_all(visit: &Visit, branch: BranchName, digest: ChangesDigest) -> Result<()> {
    let (repository, if_changes_digest) = (visit.repository().clone(), digest.digest);
    let reset = ResetBranch { repository, branch, scope: ResetScope::All, if_changes_digest };
    visit.call(Service::reset_branch, reset).await.map(drop)
}

/// Resets the `changed` objects, or the chosen folders as a whole if those were too many to list.
async fn reset_some(
    visit: &Visit,
    branch: BranchName,
    chosen: ChosenChanges,
    changed: Option<Vec<ObjectPath>>,
) -> Result<()> {
    let (mut paths, mut directories) = (Vec::new(), Vec::new());
    match changed {
        Some(changed) => paths = changed,
        None => {
            for item in chosen.paths {
                match item.ends_with('/') {
                    true => directories.push(PathPrefix::new(item)?),
                    false => paths.push(ObjectPath::existing(item)?),
                }
            }
        }
    }
    let (repository, if_changes_digest) = (visit.repository().clone(), chosen.digest.digest);
    visit
        .call(Service::reset_paths, ResetPaths { repository, branch, paths, directories, if_changes_digest })
        .await
}
