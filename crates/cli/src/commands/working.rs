//! Code shared by the commands on working copies.

use std::num::NonZeroUsize;

use braid_types::Code;

use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{Count, Few};
use crate::transfer::Tally;
use crate::view::{BroughtView, FileChangeView};
use crate::working_copy::{Goal, Prefer, Scan, UpdateContext, UpdateResult, WorkingCopy};

/// Number of conflicting paths named in an error. The full list is printed before it.
const NAMED: usize = 3;

/// Updates the working copy to `goal` and reports the result.
///
/// # Errors
/// [`Failure::Unfit`] if local changes would be lost; each path has been printed.
pub(crate) async fn bring(
    copy: &mut WorkingCopy,
    goal: &Goal,
    parallel: NonZeroUsize,
    session: &mut Session<'_>,
) -> Result<Exit, Failure> {
    let Session { client, console, clock, random, .. } = session;
    let means = UpdateContext { client, clock: &**clock, random: &**random, parallel: parallel.get() };
    let mut tally = Tally::new("downloaded");
    let brought = Box::pin(copy.bring(goal, &means, &mut tally, console)).await;
    if brought.is_err() {
        tally.break_off(console);
    }
    let brought = brought?;
    refuse_conflicts(&brought, goal, console).await?;
    let exit = if tally.is_empty() { Exit::Done } else { tally.finish(console).await? };
    if exit == Exit::Done {
        console.report(&BroughtView::new(copy, &brought)).await?;
    } else {
        console.note("`braid pull` retries the failed files");
    }
    Ok(exit)
}

/// Finishes an interrupted operation, unless its target commit no longer exists.
pub(crate) async fn finish(
    copy: &mut WorkingCopy,
    prefer: Prefer,
    parallel: NonZeroUsize,
    session: &mut Session<'_>,
) -> Result<(), Failure> {
    let Some(commit) = copy.index.toward.as_deref().and_then(|commit| commit.parse().ok()) else {
        return Ok(());
    };
    let goal = Goal { source: copy.link.source.clone(), commit, prefer, operation: "pull" };
    match Box::pin(bring(copy, &goal, parallel, session)).await {
        Err(Failure::Service(error)) if error.code() == Code::RefNotFound => Ok(()),
        Ok(Exit::Done) => Ok(()),
        Ok(_) => Err(Failure::Unfit("some files of the last pull still cannot be downloaded".into())),
        Err(failure) => Err(failure),
    }
}

async fn refuse_conflicts(brought: &UpdateResult, goal: &Goal, console: &mut Console) -> Result<(), Failure> {
    if brought.conflicts.is_empty() {
        return Ok(());
    }
    for path in &brought.conflicts {
        console.show(&FileChangeView::conflict(path)).await?;
    }
    let named: Vec<&String> = brought.conflicts.iter().take(NAMED).collect();
    let count = brought.conflicts.len() as u64;
    Err(Failure::Unfit(format!(
        "{} changed here and on '{}', so nothing was done: {}. {}",
        Count(count, "path"),
        goal.source.reference,
        Few(&named, count),
        match goal.operation {
            "checkout" => "Commit your changes first, or discard them with `braid checkout --force`",
            _ => "`braid pull --keep` keeps yours there, `braid pull --force` takes the branch's",
        },
    )))
}

/// Prints a note on the folder's files that cannot be committed.
pub(crate) fn note_unfit(scan: &Scan, console: &mut Console) {
    for (path, reason) in &scan.unfit {
        console.note(format_args!("left out: {path}: {reason}"));
    }
}
