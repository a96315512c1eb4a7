//! Putting single files back as a commit has them. The folder stays at its own commit.

use braid_types::CommitId;

use crate::console::Console;
use crate::failure::Failure;
use crate::text::ShortId;
use crate::transfer::{Meter, Parallel, Tally};
use crate::working_copy::bring::Preview;
use crate::working_copy::carry_out::{Done, PlanExecutor};
use crate::working_copy::changes::Change;
use crate::working_copy::compare::{Likeness, Pair};
use crate::working_copy::decide::Prefer;
use crate::working_copy::disk::Entry;
use crate::working_copy::names::leave_out;
use crate::working_copy::remote::{self, named};
use crate::working_copy::{Paths, WorkingCopy};

impl WorkingCopy {
    /// Works out how to give the files at `paths` the data that they have in `commit`. Nothing is deleted:
    /// what is in the way of a file is a conflict.
    ///
    /// # Errors
    /// [`Failure::Unfit`] if the commit has no file at or below one of the paths.
    pub(crate) async fn look_back(
        &mut self,
        commit: &CommitId,
        paths: &Paths,
        console: &mut Console,
    ) -> Result<Preview, Failure> {
        let mut preview = Preview { scan: self.scan(console).await?, ..Preview::default() };
        let mut files = match *commit == self.link.commit {
            true => self.index.files(),
            false => remote::files(&self.client, &self.link.source, commit).await?,
        };
        leave_out(&mut files, &self.folder, self.ignores_case);
        if let Some(path) = paths.unmatched(files.keys()) {
            self.refuse_erased(commit, path).await?;
            let file = if self.link.source.selection.is_partial() { "selected file" } else { "file" };
            return Err(Failure::Unfit(format!(
                "commit {} has no {file} at '{path}', so nothing was put back",
                ShortId(commit)
            )));
        }
        let Preview { scan, plan, .. } = &mut preview;
        let (mut disk, mut pairs) = (self.disk(), Vec::new());
        for (path, version) in files.into_iter().filter(|(path, _)| paths.contains(path)) {
            let is_row = self.index.rows.get(&path).is_some_and(|row| row.version.is_same_data(&version));
            match (disk.find(&path)?, scan.changes.get(&path)) {
                (Entry::File(_), None) if is_row => {}
                (Entry::File(stamp), change) => {
                    scan.files.entry(path.clone()).or_insert(stamp);
                    match is_row && matches!(change, Some(Change::Modified(_))) {
                        true => drop(plan.fetch.insert(path, version)),
                        false => pairs.push(Pair { path, stamp, version }),
                    }
                }
                _ => drop(plan.fetch.insert(path, version)),
            }
        }
        let take = |pair: Pair, likeness| {
            plan.fetch.extend((likeness != Likeness::Same).then_some((pair.path, pair.version)));
        };
        let meter = |bytes| Meter::start(console, Some(bytes));
        self.comparer(named(commit)?).compare_all(pairs, meter, take).await?;
        plan.make_way(disk.obstacles(plan.fetch.keys())?, Prefer::Neither);
        Ok(preview)
    }

    /// Carries out a preview of [`Self::look_back`] that has no conflicts.
    pub(crate) async fn put_back(
        &mut self,
        commit: CommitId,
        preview: &Preview,
        parallel: Parallel,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<(), Failure> {
        if preview.plan.is_empty() {
            return Ok(());
        }
        let reuse = self.prepare_reuse(commit, preview).await?;
        let executor = PlanExecutor::new(self, commit, &preview.scan.files, parallel)?;
        let record = |done| {
            let Done::Fetched(path, stamp) = done else { return };
            self.unsynced.add(&path);
            if self
                .index
                .rows
                .get(&path)
                .is_some_and(|row| row.version.is_same_data(&preview.plan.fetch[&path]))
            {
                self.written.push((path, stamp));
                self.is_unsaved = true;
            }
        };
        let ended = Box::pin(executor.carry_out(&preview.plan, reuse, record, tally, console)).await;
        executor.report_held(&self.index.rows, console);
        ended?;
        self.tidy_cache(true).await;
        self.settle().await;
        self.sync_files()
    }
}
