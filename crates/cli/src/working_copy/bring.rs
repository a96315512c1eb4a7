//! Updating a working copy to a commit. Used by clone, pull and checkout, and after a commit.

use std::collections::{BTreeMap, BTreeSet};

use braid_client::Client;
use braid_types::{Clock, CommitId, Random, Time};

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{Meter, Tally};
use crate::working_copy::WorkingCopy;
use crate::working_copy::carry_out::PlanExecutor;
use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::decide::Prefer;
use crate::working_copy::index::{Row, Seen, Tree};
use crate::working_copy::link::{Link, Source};
use crate::working_copy::names::leave_out;
use crate::working_copy::plan::{Plan, plan};
use crate::working_copy::remote::{self, Targets};
use crate::working_copy::stamp::Stamp;

/// Dependencies of an update.
pub(crate) struct UpdateContext<'a> {
    pub(crate) client: &'a Client,
    pub(crate) clock: &'a dyn Clock,
    pub(crate) random: &'a dyn Random,
    /// Number of concurrent downloads.
    pub(crate) parallel: usize,
}

/// Target of an update.
#[derive(Debug, Clone)]
pub(crate) struct Goal {
    /// The source that the folder follows afterwards.
    pub(crate) source: Source,
    pub(crate) commit: CommitId,
    /// The side that wins where both changed a path.
    pub(crate) prefer: Prefer,
    /// The operation recorded in the link until the update is done.
    pub(crate) operation: &'static str,
}

/// Result of an update.
#[derive(Debug, Default)]
pub(crate) struct UpdateResult {
    /// Paths at which the folder and the commit both have changes. If there are any, nothing was done.
    pub(crate) conflicts: BTreeSet<String>,
    /// Number of deleted files.
    pub(crate) deleted: u64,
    /// Number of local changes that were preserved.
    pub(crate) kept: u64,
}

/// The work needed to update a folder to a commit.
#[derive(Debug)]
pub(crate) struct UpdatePreview {
    pub(crate) plan: Plan,
    /// Differences between the recorded commit and the target commit.
    targets: Targets,
    /// Stamps of changed files that already have the target commit's data.
    stamps: BTreeMap<String, Stamp>,
    /// Paths that a folder cannot hold, with the reason.
    left_out: Vec<(String, String)>,
}

impl WorkingCopy {
    /// Updates the folder to a commit. Local changes are preserved unless the update is forced.
    ///
    /// An interrupt leaves only complete files, some from the new commit, and a link that records the
    /// unfinished update; running it again resumes it. The same holds after failed downloads, which `tally`
    /// counts.
    ///
    /// # Errors
    /// An error that affects all files.
    pub(crate) async fn bring(
        &mut self,
        goal: &Goal,
        means: &UpdateContext<'_>,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<UpdateResult, Failure> {
        let now = means.clock.now();
        let changes = self.scan(now).await?.changes;
        let (source, commit) = (&goal.source, &goal.commit);
        let outlook = self.look_ahead(source, commit, goal.prefer, &changes, means.client, now).await?;
        let UpdatePreview { plan, targets, mut stamps, left_out } = outlook;
        for (path, reason) in left_out {
            console.note(format_args!("left out: {path}: {reason}"));
        }
        if !plan.conflicts.is_empty() {
            return Ok(UpdateResult { conflicts: plan.conflicts, ..UpdateResult::default() });
        }
        let (deleted, kept) = (plan.delete.len() as u64, plan.kept.len() as u64);
        let failed = tally.failed();
        if !plan.is_empty() {
            self.begin(goal)?;
            stamps.extend(self.carry_out(&plan, goal, means, tally, console).await?);
        }
        if tally.failed() == failed {
            self.arrive(goal, targets, &stamps, now)?;
        }
        Ok(UpdateResult { deleted, kept, ..UpdateResult::default() })
    }

    /// Computes the work needed to update the folder, which has these changes, to a commit.
    pub(crate) async fn look_ahead(
        &self,
        source: &Source,
        commit: &CommitId,
        prefer: Prefer,
        changes: &Changes,
        client: &Client,
        now: Time,
    ) -> Result<UpdatePreview, Failure> {
        let mut targets = match self.is_cloning() {
            true => remote::files(client, source, commit).await?,
            false => remote::changes(client, source, &self.link.commit, commit).await?,
        };
        let left_out = leave_out(&self.index.rows, &mut targets);
        let alike = self.alike(changes, &targets, now).await?;
        let plan = plan(&self.index.rows, changes, &targets, &alike, prefer);
        Ok(UpdatePreview { plan, stamps: stamps_of(changes, &alike), targets, left_out })
    }

    fn begin(&mut self, goal: &Goal) -> Result<(), Failure> {
        self.index.toward = Some(goal.commit.to_hex());
        self.save_index();
        if !self.is_cloning() {
            self.link.unfinished = goal.operation.to_owned();
        }
        self.link.source = goal.source.clone();
        self.link.write(&self.folder)
    }

    async fn carry_out(
        &self,
        plan: &Plan,
        goal: &Goal,
        means: &UpdateContext<'_>,
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<BTreeMap<String, Stamp>, Failure> {
        let bytes = plan.fetch.values().map(|version| version.size).sum();
        let carrying = PlanExecutor {
            client: means.client,
            folder: &self.folder,
            source: &goal.source,
            commit: goal.commit,
            rows: &self.index.rows,
            is_forced: matches!(goal.prefer, Prefer::Target | Prefer::TargetEverywhere),
            clock: means.clock,
            random: means.random,
            meter: Meter::start(console, Some(bytes)),
            parallel: means.parallel,
        };
        let carried = Box::pin(carrying.carry_out(plan, tally, console)).await;
        console.bar.finish_and_clear();
        carried
    }

    /// Records that the update is complete.
    fn arrive(
        &mut self,
        goal: &Goal,
        targets: Targets,
        stamps: &BTreeMap<String, Stamp>,
        now: Time,
    ) -> Result<(), Failure> {
        for (path, target) in targets {
            match target {
                None => drop(self.index.rows.remove(&path)),
                Some(version) => drop(self.index.rows.insert(path, Row { version, seen: None })),
            }
        }
        for (path, stamp) in stamps.iter().filter(|(_, stamp)| stamp.is_settled(now)) {
            if let Some(row) = self.index.rows.get_mut(path) {
                row.seen = Some(Seen { stamp: *stamp, is_same: true });
            }
        }
        let Goal { source, commit, .. } = goal.clone();
        self.index.tree = Tree::new(&source.repository, &commit, &source.prefix);
        self.index.toward = None;
        self.sent.clear();
        self.link = Link { source, commit, unfinished: String::new() };
        self.link.write(&self.folder)?;
        self.save_index();
        Ok(())
    }
}

/// Returns the stamps of files that already have the target's data.
fn stamps_of(changes: &Changes, alike: &BTreeSet<String>) -> BTreeMap<String, Stamp> {
    let stamps = changes.iter().filter_map(|(path, change)| match change {
        Change::Added(stamp) | Change::Modified(stamp) if alike.contains(path) => {
            Some((path.clone(), *stamp))
        }
        _ => None,
    });
    stamps.collect()
}
