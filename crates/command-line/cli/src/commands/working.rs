//! Code shared by the commands on working copies.

use std::collections::BTreeSet;

use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::row_merges::note_merged_rows;
use crate::text::{Count, Few, Plain};
use crate::transfer::{GitIgnored, Outcome, Parallel, Tally, describe_held, is_of_git};
use crate::view::{BroughtView, FileChangeView};
use crate::working_copy::{Change, Changes, Goal, Plan, Prefer, Preview, Scan, WorkingCopy, is_gone};

/// Number of paths named in a message.
const NAMED: usize = 3;

/// Works out how to update the working copy to `goal`.
///
/// # Errors
/// [`Failure::Unfit`] if local changes would be lost; each path has been printed.
pub(crate) async fn look_ahead(
    copy: &mut WorkingCopy,
    goal: &Goal,
    console: &mut Console,
) -> Result<Preview, Failure> {
    let preview = Box::pin(copy.look_ahead(goal, console)).await?;
    for (path, reason) in &preview.left_out {
        console.note(format_args!("left out: {path}: {reason}"));
    }
    let reference = &goal.source.reference;
    let mut doubts: Vec<_> =
        preview.plan.doubts.iter().map(|(path, doubt)| doubt.describe(path, reference.text())).collect();
    doubts.dedup();
    let Some(paths) = show_conflicts(&preview.plan, console).await? else {
        for doubt in doubts {
            console.say(&format_args!(
                "warning: {}: all files are kept, so delete those that you do not want",
                Plain(&doubt)
            ));
        }
        return Ok(preview);
    };
    let keyed =
        Vec::from_iter(preview.plan.row_conflicts.values().filter(|file| !file.rows.key_columns.is_empty()));
    let way_out = match (goal.prefer, goal.operation) {
        _ if preview.plan.conflicts.iter().any(|path| is_of_git(path)) => {
            "No option deletes a Git repository: move it away"
        }
        _ if !preview.plan.own_in_the_way.is_empty() => {
            "No option deletes a data folder, another working copy or Braid's other files: move them away"
        }
        _ if !preview.plan.ignored_in_the_way.is_empty() => {
            "A file that is ignored or held back here is in the way: move it away first"
        }
        _ if !preview.plan.overruled.is_empty() => {
            "One side has a file where the other has a folder, so --take cannot be followed there: move yours away first"
        }
        (Prefer::Neither, "select") => {
            "Your files there would enter or leave the selection: --keep keeps them as your changes, and --force gives them up"
        }
        (Prefer::Neither, "checkout") => {
            "Commit your changes first, or discard them with `braid checkout --force`"
        }
        _ if preview.plan.row_conflicts.values().any(|file| file.is_missed) => {
            "With --key, neither --keep nor --force takes a file of rows whole. Give a key that matches it, or take a whole one: \
             `--take ours:FILE` drops the branch's changes to it, and `--take theirs:FILE` drops yours"
        }
        _ if keyed.iter().any(|file| file.rows.total == 0) => {
            "Your file is the destination of the merge, and the branch's is the source. Where rows cannot be merged, mend your file, \
             or take a whole one: `--take ours:FILE` drops the branch's changes to it, and `--take theirs:FILE` drops yours"
        }
        _ if !keyed.is_empty() => {
            "For --take-row, `ours` is your file and `theirs` is the branch's. In all other conflicts, `braid pull` with the same \
             options keeps yours with --keep, and takes the branch's with --force"
        }
        _ if preview.plan.conflicts.iter().eq(preview.plan.doubts.keys()) => {
            "`braid pull --keep` fetches these files; then delete those that you do not want"
        }
        _ => "`braid pull --keep` keeps yours there, `braid pull --force` takes the branch's",
    };
    let count = Count(preview.plan.conflicts.len() as u64, "path");
    let doubts = doubts.iter().take(NAMED).fold(String::new(), |all, doubt| format!("{all}; {doubt}"));
    let is_only_here = goal.operation == "select" && goal.commit == copy.link.commit;
    let also = if is_only_here { String::new() } else { format!(" and on '{reference}'") };
    Err(Failure::Unfit(format!(
        "{count} changed here{also}, so nothing was done: {paths}{doubts}. {way_out}"
    )))
}

/// Updates the working copy to `goal` and reports the result. A dry run shows the steps instead.
///
/// # Errors
/// Those of [`look_ahead`].
pub(crate) async fn update(
    copy: &mut WorkingCopy,
    goal: &Goal,
    parallel: Parallel,
    dry_run: bool,
    console: &mut Console,
) -> Result<Exit, Failure> {
    let preview = look_ahead(copy, goal, console).await?;
    if dry_run {
        return show_plan(copy, &preview, console).await;
    }
    let exit = bring(copy, goal, &preview, parallel, console).await?;
    if preview.scan.files.is_empty() && !preview.plan.kept.is_empty() {
        let folder = copy.folder.display();
        console.note(format_args!("all files were deleted here: `braid reset {folder}` puts them back"));
    }
    Ok(exit)
}

/// Like [`update`], but goes to the newest commit if that of `goal` has expired.
pub(crate) async fn update_or_pull(
    copy: &mut WorkingCopy,
    mut goal: Goal,
    parallel: Parallel,
    dry_run: bool,
    console: &mut Console,
) -> Result<Exit, Failure> {
    match Box::pin(update(copy, &goal, parallel, dry_run, console)).await {
        Err(Failure::Service(error)) if is_gone(&error) => {
            goal.commit = copy.newest().await?;
            Box::pin(update(copy, &goal, parallel, dry_run, console)).await
        }
        ended => ended,
    }
}

/// Carries out a preview and reports the result.
pub(crate) async fn bring(
    copy: &mut WorkingCopy,
    goal: &Goal,
    preview: &Preview,
    parallel: Parallel,
    console: &mut Console,
) -> Result<Exit, Failure> {
    let mut tally = Tally::new("downloaded");
    let brought = Box::pin(copy.bring(goal, preview, parallel, &mut tally, console)).await;
    if brought.is_err() {
        tally.break_off(console);
    }
    brought?;
    let exit = if tally.is_empty() { Exit::Done } else { tally.finish(console).await? };
    if exit == Exit::Done {
        preview.plan.merge.keys().for_each(|path| note_merged_rows(path, console));
        console.report(&BroughtView::new(copy, &preview.plan)).await?;
    } else {
        let source = &copy.link.source;
        console
            .note(format_args!("`braid pull` goes on, to whichever commit is the newest then in {source}"));
    }
    Ok(exit)
}

/// Shows the steps of a plan as a dry run.
pub(crate) async fn show_plan(
    copy: &WorkingCopy,
    preview: &Preview,
    console: &mut Console,
) -> Result<Exit, Failure> {
    let (plan, reused) = (&preview.plan, Box::pin(copy.foresee_reuse(preview)).await);
    let mut tally = Tally::new("downloaded").dry_run(true);
    for (path, file) in &plan.merge {
        let size = Some(file.size());
        tally.take(Outcome::Planned { action: "merge", path: path.clone(), size }, console).await?;
    }
    for path in &plan.delete {
        tally.take(Outcome::Deleted { path: path.clone() }, console).await?;
    }
    for (path, version) in &plan.fetch {
        let (path, size) = (path.clone(), version.size);
        let outcome = if reused.contains(&path) {
            Outcome::Reused { path, size }
        } else {
            Outcome::Done { path, size }
        };
        tally.take(outcome, console).await?;
    }
    tally.finish(console).await
}

/// Names the files whose rows a plan would merge.
pub(crate) fn note_planned_merges(plan: &Plan, console: &mut Console) {
    for path in plan.merge.keys() {
        console.note(format_args!("would combine the rows of both sides in '{path}'"));
    }
}

/// Prints the conflicts of a plan. If there are any, returns the first few, for a message.
pub(crate) async fn show_conflicts(plan: &Plan, console: &mut Console) -> Result<Option<String>, Failure> {
    for path in &plan.conflicts {
        console.show(&FileChangeView::conflict(path, plan)).await?;
    }
    Ok(few(&plan.conflicts))
}

/// Returns the first few of `paths`, for a message, if there are any.
pub(crate) fn few(paths: &BTreeSet<String>) -> Option<String> {
    let named: Vec<&String> = paths.iter().take(NAMED).collect();
    (!named.is_empty()).then(|| Few(&named, paths.len() as u64).to_string())
}

/// Returns the files that a commit of `changes` would upload although a `.gitignore` names them.
pub(crate) fn git_ignored(copy: &WorkingCopy, changes: &Changes) -> Option<GitIgnored> {
    let uploaded = changes.iter().filter(|(_, change)| change.stamp().is_some());
    let found = GitIgnored::among(&copy.folder, uploaded.map(|(path, _)| path.as_str()))?;
    let committed = changes.iter().filter(|(_, change)| matches!(change, Change::Modified(_)));
    let has_committed = GitIgnored::among(&copy.folder, committed.map(|(path, _)| path.as_str())).is_some();
    Some(found.with_committed(has_committed))
}

/// Warns of the files that the next commit would upload although a `.gitignore` names them.
pub(crate) fn note_git_ignored(copy: &WorkingCopy, changes: &Changes, console: &mut Console) {
    if let Some(found) = git_ignored(copy, changes) {
        console.warn(&found.to_string());
    }
}

/// Prints a note on the folder's files that cannot be committed.
pub(crate) fn note_unfit(scan: &Scan, console: &mut Console) {
    for (path, reason) in &scan.unfit {
        console.note(format_args!("left out: {path}: {reason}"));
    }
    for (list, paths) in &scan.held {
        console.warn(&describe_held(list, paths));
    }
    if let Some((path, reason)) = &scan.faulty_ignore_file {
        console.note(format_args!("{path}: {reason}"));
    }
}
