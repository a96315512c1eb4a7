//! Updating a working copy to a commit. Used by clone, pull and checkout, and after a commit.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::sync::Arc;

use braid_types::{Code, CommitId};

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{Meter, Parallel, Tally};
use crate::working_copy::WorkingCopy;
use crate::working_copy::carry_out::{Done, PlanExecutor};
use crate::working_copy::changes::Change;
use crate::working_copy::compare::{Likeness, Pair};
use crate::working_copy::decide::Prefer;
use crate::working_copy::decisions::Decisions;
use crate::working_copy::disk::Entry;
use crate::working_copy::index::Tree;
use crate::working_copy::link::{Link, Source};
use crate::working_copy::plan::{Plan, plan};
use crate::working_copy::remote::{self, Files, Targets, is_gone, named};
use crate::working_copy::scan::Scan;
use crate::working_copy::stamp::{FINE_STEP, Stamp};

/// Target of an update.
#[derive(Debug, Clone)]
pub(crate) struct Goal {
    /// The source that the folder follows afterwards.
    pub(crate) source: Source,
    pub(crate) commit: CommitId,
    /// The side that wins where both changed a path.
    pub(crate) prefer: Prefer,
    /// What a pull was told about such paths. No other update merges rows.
    pub(crate) decisions: Option<Decisions>,
    /// The operation recorded in the link until the update is done.
    pub(crate) operation: &'static str,
}

/// The work needed to update a folder to a commit.
#[derive(Debug, Default)]
pub(crate) struct Preview {
    pub(crate) plan: Plan,
    /// The folder as the plan found it.
    pub(crate) scan: Scan,
    /// Objects that the folder cannot hold or that are erased, with the reason.
    pub(crate) left_out: Vec<(String, String)>,
    /// Differences between the rows and the commit.
    pub(crate) targets: Targets,
    /// Changed files that already have the commit's data, with stamps that prove it.
    pub(super) alike: Vec<(String, Stamp)>,
    /// A temporary file with the data of all merged files, one after another.
    pub(super) merged_data: Option<Arc<File>>,
}

impl WorkingCopy {
    /// Works out how to update the folder to a commit. Changes nothing.
    pub(crate) async fn look_ahead(
        &mut self,
        goal: &Goal,
        console: &mut Console,
    ) -> Result<Preview, Failure> {
        let (mut targets, mut left_out) = (Targets::new(), Vec::new());
        if self.may_differ_from(goal) {
            let mut files = self.files_at(goal).await?;
            left_out = self.leave_out(&mut files);
            targets = self.index.differences(files);
            self.forget_unknown_commit(&mut targets, console).await?;
        }
        let mut scan = self.scan(console).await?;
        if goal.prefer == Prefer::TargetEverywhere {
            scan.miss_what_is_hidden();
        }
        // A missing file that leaves the selection is no deletion, so it raises no doubt.
        scan.changes
            .retain(|path, change| *change != Change::Removed || goal.source.selection.contains(path));
        let mut preview = Preview { scan, targets, left_out, ..Preview::default() };
        Box::pin(self.make_plan(&mut preview, goal, console)).await?;
        Box::pin(self.merge_rows(&mut preview, goal, console)).await?;
        Ok(preview)
    }

    /// Returns whether the rows may not be the files of `goal`.
    fn may_differ_from(&self, goal: &Goal) -> bool {
        goal.commit != self.link.commit || !self.has_all_rows_for(&goal.source)
    }

    /// Returns whether the rows are all files that `source` selects of the link's commit. An object that was left out may have room by now.
    fn has_all_rows_for(&self, source: &Source) -> bool {
        self.index.is_complete && self.index.toward.is_none() && self.index.selection == source.selection
    }

    /// A repository that was restored from an earlier dump, or made anew, may not know the folder's commit. The
    /// folder then has the only copy of the files that `targets` would replace, so they count as new.
    async fn forget_unknown_commit(
        &mut self,
        targets: &mut Targets,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let replaces = targets.keys().any(|path| self.index.rows.contains_key(path));
        if !replaces || remote::is_known(&self.client, &self.link.source, &self.link.commit).await? {
            return Ok(());
        }
        console.note("the repository does not know the folder's commit: files that differ count as yours");
        self.index.toward.get_or_insert(self.link.commit);
        targets.retain(|path, target| {
            self.index.set(path.clone(), None);
            target.is_some()
        });
        Ok(())
    }

    /// Returns the files of a commit. A diff is enough if the rows are all files of a commit that still exists.
    async fn files_at(&self, Goal { source, commit, .. }: &Goal) -> Result<Files, Failure> {
        if self.has_all_rows_for(source) {
            match remote::changes(&self.client, source, &self.link.commit, commit).await {
                // A user who is limited to a ref is refused a commit that has left the ref's history.
                Err(error) if is_gone(&error) || error.code() == Code::PermissionDenied => {}
                changes => {
                    let mut files = self.index.files();
                    for (path, target) in changes? {
                        match target {
                            Some(version) => drop(files.insert(path, version)),
                            None => drop(files.remove(&path)),
                        }
                    }
                    return Ok(files);
                }
            }
        }
        Ok(remote::files(&self.client, source, commit).await?)
    }

    /// Completes a preview that has its scan and its targets, which are of the goal's commit.
    async fn make_plan(
        &self,
        preview: &mut Preview,
        goal: &Goal,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let (commit, prefer) = (&goal.commit, goal.prefer);
        let Preview { scan, targets, .. } = preview;
        let (mut disk, now, mut pairs) = (self.disk(), self.clock.now(), Vec::new());
        let mut ignored = BTreeSet::new();
        for (path, version) in targets.iter().filter_map(|(path, target)| Some((path, target.as_ref()?))) {
            // An ignored file is compared like a new one where the commit has its path.
            if !scan.files.contains_key(path)
                && let Entry::File(stamp) = disk.find(path)?
            {
                scan.files.insert(path.clone(), stamp);
                scan.changes.insert(path.clone(), Change::Added(stamp));
                ignored.insert(path.clone());
            }
            let stamp = scan.changes.get(path).and_then(Change::stamp);
            pairs.extend(stamp.map(|stamp| Pair { path: path.clone(), stamp, version: version.clone() }));
        }
        let mut alike = BTreeMap::new();
        let take = |pair: Pair, likeness| {
            alike.extend((likeness == Likeness::Same).then_some((pair.path, pair.stamp)));
        };
        let meter = |bytes| Meter::start(console, Some(bytes));
        self.comparer(named(commit)?).compare_all(pairs, meter, take).await?;
        let are_alike: BTreeSet<String> = alike.keys().cloned().collect();
        let mut plan = plan(&self.index.rows, &scan.changes, targets, &are_alike, prefer);
        plan.keep_out(ignored);
        let taken = match &goal.decisions {
            Some(decisions) => decisions.take_whole_files(&mut plan, targets, &goal.source.prefix, console),
            None => Vec::new(),
        };
        for path in std::mem::take(&mut plan.delete) {
            // A symlink that took the place of a file is the user's.
            if matches!(disk.find(&path)?, Entry::File(_)) {
                plan.delete.insert(path);
            }
        }
        plan.make_way(disk.obstacles(plan.fetch.keys())?, prefer);
        plan.refuse_overruled(taken);
        plan.spare_held(scan.held.values().flatten());
        for path in &plan.delete {
            if !scan.files.contains_key(path)
                && let Ok(found) = self.folder.join(path).symlink_metadata()
            {
                scan.files.insert(path.clone(), Stamp::of(&found));
            }
        }
        preview.alike = alike.into_iter().filter(|(_, stamp)| stamp.is_settled(now)).collect();
        preview.plan = plan;
        Ok(())
    }

    /// Carries out a preview without conflicts.
    ///
    /// An interrupt leaves only complete files, some from the new commit, and a link that records the
    /// unfinished update. The same holds after failed downloads, which `tally` counts.
    ///
    /// # Errors
    /// An error that affects all files.
    pub(crate) async fn bring(
        &mut self,
        goal: &Goal,
        preview: &Preview,
        parallel: Parallel,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<(), Failure> {
        assert!(preview.plan.conflicts.is_empty(), "a plan with conflicts is never carried out");
        let resumable = preview.plan.list_resumable();
        self.remove_leftovers(preview.scan.leftovers.iter().filter(|path| !resumable.contains(*path)));
        let (failed, mut refused) = (tally.failed(), BTreeSet::new());
        if !preview.plan.is_empty() {
            self.begin(goal, &preview.plan)?;
            let reuse = self.prepare_reuse(goal.commit, preview).await?;
            let executor =
                PlanExecutor::new(self, goal.commit, &preview.scan.files, parallel)?.leaving_out_erased();
            let record = |done| match done {
                Done::Deleted(path) => {
                    self.unsynced.add(&path);
                    self.index.set(path, None);
                }
                Done::Fetched(path, stamp) => {
                    self.unsynced.add(&path);
                    self.index.set(path.clone(), Some(preview.plan.fetch[&path].clone()));
                    self.written.push((path, stamp));
                }
                Done::Refused(path) => {
                    self.index.is_complete = false;
                    refused.insert(path);
                }
            };
            let ended = Box::pin(executor.carry_out(&preview.plan, reuse, record, tally, console)).await;
            executor.report_held(&self.index.rows, console);
            ended?;
        }
        self.tidy_cache(!preview.plan.is_empty()).await;
        if tally.failed() > failed {
            return Ok(());
        }
        self.remove_leftovers(preview.scan.leftovers.iter().filter(|path| resumable.contains(*path)));
        if self.may_differ_from(goal) {
            self.index.is_complete = preview.left_out.is_empty() && refused.is_empty();
        }
        self.settle().await;
        Box::pin(self.replace_merged(preview, tally, console)).await?;
        if tally.failed() > failed {
            return Ok(());
        }
        for (path, target) in preview.targets.iter().filter(|(path, _)| !refused.contains(*path)) {
            self.index.set(path.clone(), target.clone());
        }
        self.written.extend(preview.alike.iter().cloned());
        self.arrive(goal.source.clone(), goal.commit)
    }

    fn remove_leftovers<'a>(&self, paths: impl Iterator<Item = &'a String>) {
        for path in paths {
            // One that stays is still no change.
            let _ = std::fs::remove_file(self.folder.join(path));
        }
    }

    /// Records the steps to come. Only the file keeps them: a process that lives to save the index again has
    /// moved the rows on itself.
    fn begin(&mut self, goal: &Goal, plan: &Plan) -> Result<(), Failure> {
        let deleted = plan.delete.iter().map(|path| (path.clone(), None));
        let fetched = plan.fetch.iter().map(|(path, version)| (path.clone(), Some(version.clone())));
        let toward = self.index.toward.replace(goal.commit);
        self.index.pending = deleted.chain(fetched).collect();
        let saved = self.require_saved_index();
        self.index.pending.clear();
        saved.inspect_err(|_| self.index.toward = toward)?;
        self.is_unsaved = true;
        if !self.is_cloning() {
            self.link.unfinished = goal.operation.to_owned();
        }
        self.link.source = goal.source.clone();
        self.write_link()
    }

    /// Lets the stamps of the last files settle, so that the next scan need not read them.
    pub(super) async fn settle(&self) {
        let now = self.clock.now();
        if self.written.iter().any(|(_, stamp)| !stamp.is_settled(now)) {
            tokio::time::sleep(FINE_STEP).await;
        }
    }

    /// Records that the rows are those of `commit`.
    pub(super) fn arrive(&mut self, source: Source, commit: CommitId) -> Result<(), Failure> {
        // If the link cannot be written, the rows must not pass for those of its commit.
        (self.index.toward, self.is_unsaved) = (Some(commit), true);
        self.sync_files()?;
        let source = Source { selection: source.selection.into_fetched(), ..source };
        let link = Link { source, commit, unfinished: String::new() };
        if link != self.link {
            link.write(&self.folder, &*self.random)?;
        }
        self.index.selection = link.source.selection.clone();
        (self.index.tree, self.index.toward, self.link) = (Tree::of(&link), None, link);
        self.save_index();
        Ok(())
    }
}
