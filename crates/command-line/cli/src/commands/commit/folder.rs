//! Committing the changes of a working copy.

use std::path::{Path, PathBuf};

use braid_types::{BranchName, Code, CommitId};

use super::Commit;
use crate::arguments::map;
use crate::commands::combining::with_tables;
use crate::commands::select::describe_unselected;
use crate::commands::working::{bring, few, git_ignored, look_ahead, note_planned_merges, note_unfit};
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{Outcome, Tally, describe_held};
use crate::view::CommitLine;
use crate::working_copy::{
    Access, Change, Changes, Copies, Decisions, Goal, Link, Paths, Prefer, Scan, Text, WorkingCopy,
    folder_around, is_gone,
};

impl Commit {
    /// Commits the working copy around `folder`, or else around the first path or the current folder.
    pub(super) async fn commit_folder(
        self,
        folder: Option<&Path>,
        mut session: Session<'_>,
    ) -> Result<Exit, Failure> {
        self.refuse_for_a_folder()?;
        if let Some(file) = folder.filter(|folder| folder.is_file()).map(Path::display) {
            let message =
                format!("'{file}' is not a working copy: to commit only this file, write `-- {file}`");
            return Err(Failure::Usage(message));
        }
        let paths: Vec<PathBuf> =
            self.paths.iter().map(|path| folder.unwrap_or(Path::new("")).join(path)).collect();
        // Paths choose the working copy only outside of one. Otherwise one below it would get the commit.
        let choosing = paths.first().filter(|_| !matches!(Link::around(Path::new(".")), Ok(Some(_))));
        let around = folder.or_else(|| choosing.map(|path| folder_around(path))).unwrap_or(Path::new("."));
        let mut copy = WorkingCopy::open(around, Access::unless_dry(self.dry_run), &mut session).await?;
        let paths = (!paths.is_empty()).then(|| Paths::new(&copy.folder, paths)).transpose()?;
        let (branch, console) = (copy.branch().await?, &mut *session.console);
        let decisions = self.pull.to_decisions(&copy, folder.unwrap_or(Path::new(".")))?;
        let Some(scan) = Box::pin(self.catch_up(&mut copy, paths.as_ref(), decisions, console)).await? else {
            return Ok(Exit::Partial);
        };
        let changes =
            paths.as_ref().map_or_else(|| scan.changes.clone(), |paths| paths.select(&scan.changes));
        if changes.is_empty() {
            if !self.dry_run && scan.changes.is_empty() {
                copy.drop_upload().await;
            }
            let what = if paths.is_some() { " at these paths" } else { "" };
            let (folder, source) = (copy.folder.display(), &copy.link.source);
            return Err(Failure::Unfit(format!("nothing to commit: '{folder}' matches {source}{what}")));
        }
        if let Some(unselected) = describe_unselected(&copy, &changes) {
            return Err(Failure::Unfit(format!("nothing was committed: {unselected}")));
        }
        if paths.is_none()
            && let Some(inner) = folder.filter(|inner| inner.canonicalize().is_ok_and(|at| at != copy.folder))
        {
            let inner = inner.display();
            console.note(format_args!("this commits the whole working copy; `-- {inner}` is for one folder"));
        }
        let uploaded = Box::pin(check_branch(&copy, &branch, &changes, console)).await?;
        if let Some(found) = git_ignored(&copy, &changes) {
            found.confirm(self.dry_run, &mut session).await?;
        }
        let console = session.console;
        if self.dry_run {
            let copies = Box::pin(foresee_copies(&copy, &changes, &scan.changes, console)).await?;
            console.note(format_args!("this would be committed to {}", copy.link.source));
            return show_changes(&changes, &copies, console).await;
        }
        let carried = Box::pin(copy.carry_attributes(&changes, &scan.changes)).await?;
        // If the branch moves during the upload, the server decides about its changes.
        let metadata = with_tables(map(self.metadata.clone()), self.pull.tables);
        let text = Text { message: self.message.clone(), metadata };
        let (mut tally, parallel) = (Tally::new("uploaded"), self.parallel);
        let commit = match uploaded {
            Some(digest) => Box::pin(copy.commit_uploaded(&branch, digest, text)).await?,
            None => {
                let copies = Box::pin(copy.plan_copies(&changes, &carried, console)).await?;
                Box::pin(copy.publish(
                    &branch,
                    (&changes, &carried, &copies),
                    text,
                    parallel,
                    (&mut tally, console),
                ))
                .await?
            }
        };
        let followed = match copy.take_commit(&commit, &changes).await {
            Ok(false) => Box::pin(self.follow(&mut copy, commit.id, console)).await,
            taken => taken,
        };
        tally.add_deleted(changes.values().filter(|change| **change == Change::Removed).count() as u64);
        if !tally.is_empty() {
            tally.finish(console).await?;
        }
        if let Some(paths) = few(&carried.dropped) {
            console.note(format_args!("attributes were deleted with their objects: {paths}"));
        }
        if !followed.is_ok_and(|is_there| is_there) {
            console.note("the commit succeeded, but the folder was not updated to it: run `braid pull`");
        }
        console.report(&CommitLine::from(commit).on(&copy.link.source.repository, &branch)).await?;
        Ok(Exit::Done)
    }

    fn refuse_for_a_folder(&self) -> Result<(), Failure> {
        let given = [
            ("--tree", self.tree.is_some()),
            ("--date", self.date.is_some()),
            ("--allow-empty", self.allow_empty),
            ("--expect-head", self.expect_head.is_some()),
            ("--expect-changes", self.expect_changes.is_some()),
        ];
        match given.into_iter().find(|(_, given)| *given) {
            None => Ok(()),
            Some((option, _)) => Err(Failure::Usage(format!(
                "{option} needs the address of a branch: braid://repository/branch"
            ))),
        }
    }

    /// Pulls, unless this is a dry run, and returns the folder's changes then; `None` if files failed.
    async fn catch_up(
        &self,
        copy: &mut WorkingCopy,
        paths: Option<&Paths>,
        decisions: Decisions,
        console: &mut Console,
    ) -> Result<Option<Scan>, Failure> {
        let commit = copy.newest().await?;
        let goal = Goal { decisions: Some(decisions), ..pull_to(copy, commit) };
        let mut preview = look_ahead(copy, &goal, console).await?;
        check(copy, &preview.scan, paths)?;
        let is_behind =
            goal.commit != copy.link.commit || copy.is_unfinished() || !preview.targets.is_empty();
        let scan = if is_behind && !self.dry_run {
            if bring(copy, &goal, &preview, self.parallel, console).await? != Exit::Done {
                return Ok(None);
            }
            copy.scan(console).await?
        } else {
            note_planned_merges(&preview.plan, console);
            preview.scan.changes.retain(|path, _| preview.plan.kept.contains(path));
            preview
                .scan
                .changes
                .extend(preview.plan.merge.iter().map(|(path, file)| (path.clone(), file.to_change())));
            preview.scan
        };
        note_unfit(&scan, console);
        Ok(Some(scan))
    }

    /// Updates the folder to its own commit, which follows commits of others. Returns whether it got there.
    async fn follow(
        &self,
        copy: &mut WorkingCopy,
        commit: CommitId,
        console: &mut Console,
    ) -> Result<bool, Failure> {
        let (goal, mut tally) = (pull_to(copy, commit), Tally::new("downloaded"));
        let preview = copy.look_ahead(&goal, console).await?;
        if preview.plan.conflicts.is_empty() {
            copy.bring(&goal, &preview, self.parallel, &mut tally, console).await?;
        }
        Ok(!copy.is_unfinished())
    }
}

fn pull_to(copy: &WorkingCopy, commit: CommitId) -> Goal {
    Goal {
        source: copy.link.source.clone(),
        commit,
        prefer: Prefer::Neither,
        decisions: None,
        operation: "pull",
    }
}

/// Fails if the branch cannot take the commit. If it has these very changes uncommitted, returns their digest.
async fn check_branch(
    copy: &WorkingCopy,
    branch: &BranchName,
    changes: &Changes,
    console: &mut Console,
) -> Result<Option<String>, Failure> {
    match copy.check_branch(branch).await {
        Err(Failure::Service(error)) if error.code() == Code::DirtyBranch => {
            let digest = copy.uploaded(branch, changes, console).await?.ok_or(error)?;
            console.note(format_args!("'{branch}' has these changes uncommitted, so they need no upload"));
            Ok(Some(digest))
        }
        checked => checked.map(|()| None),
    }
}

/// Refuses a commit that may contain other files than the user meant.
fn check(copy: &WorkingCopy, scan: &Scan, paths: Option<&Paths>) -> Result<(), Failure> {
    if let Some((path, reason)) = &scan.faulty_ignore_file {
        return Err(Failure::Unfit(format!("nothing was committed: mend '{path}' first: {reason}")));
    }
    let mut unfit = scan.uncommittable().filter(|(path, _)| paths.is_none_or(|paths| paths.overlaps(path)));
    if let Some((path, reason)) = unfit.next() {
        let others = match unfit.count() {
            0 => String::new(),
            count => format!(" (`braid status` lists {count} more)"),
        };
        return Err(Failure::Unfit(format!(
            "nothing was committed: '{path}' cannot be uploaded, because {reason}{others}: replace it, or name it in .braidignore"
        )));
    }
    let Some(paths) = paths else { return Ok(()) };
    let Some(path) = paths.unmatched(scan.files.keys().chain(copy.index.rows.keys())) else { return Ok(()) };
    let reason =
        match scan.held.iter().find(|(_, held)| held.iter().any(|file| Path::new(file).starts_with(path))) {
            Some((list, held)) => describe_held(list, held),
            None => format!("the working copy has no file at '{path}', or ignores it"),
        };
    Err(Failure::Unfit(format!("nothing was committed: {reason}")))
}

/// Returns the copies of a commit. A dry run has not pulled, so the server may no longer have what the files came from.
async fn foresee_copies(
    copy: &WorkingCopy,
    changes: &Changes,
    all: &Changes,
    console: &mut Console,
) -> Result<Copies, Failure> {
    let is_outdated = |code| matches!(code, Code::ObjectNotFound | Code::PermissionDenied);
    match Box::pin(copy.carry_attributes(changes, all)).await {
        Err(Failure::Service(error)) if is_gone(&error) || is_outdated(error.code()) => Ok(Copies::default()),
        carried => Box::pin(copy.plan_copies(changes, &carried?, console)).await,
    }
}

async fn show_changes(changes: &Changes, copies: &Copies, console: &mut Console) -> Result<Exit, Failure> {
    let mut tally = Tally::new("uploaded").dry_run(true);
    for (path, change) in changes {
        let outcome = match (path.clone(), change.stamp()) {
            (path, Some(stamp)) if copies.contains(&path) => Outcome::Copied { path, size: stamp.size },
            (path, Some(stamp)) => Outcome::Done { path, size: stamp.size },
            (path, None) => Outcome::Deleted { path },
        };
        tally.take(outcome, console).await?;
    }
    tally.finish(console).await
}
