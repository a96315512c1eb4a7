//! Carrying out a plan.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_auth::ProvisionalAccounts;
use braid_boxed::boxed;
use braid_catalog::{Migration as Record, RepositoryState, set_read_only};
use braid_feature_exchange::{discard_copy, finish_copy};
use braid_types::{Error, RepositoryName, Result};
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use serde::Serialize;

use crate::access::Wanted;
use crate::copy::{Copied, Copier, Update};
use crate::database::State;
use crate::lakefs::absent;
use crate::plan::{Plan, PlannedRepository};
use crate::repository::Reading;
use crate::{AT_ONCE, CHEAP_AT_ONCE, Migration, Step, refusal, rehearsal};

/// A step that is done for a repository.
#[derive(Debug, Clone, Copy)]
pub struct Progress<'a> {
    /// The number of repositories that have passed this part of the pass.
    pub done: usize,
    /// The number of all.
    pub total: usize,
    /// The repository's name.
    pub repository: &'a str,
    /// What was done.
    pub step: &'a str,
}

/// Takes the progress of a pass.
type Observer<'a> = &'a (dyn Fn(Progress<'_>) + Sync);

/// What a last pass has moved, and what the passes have verified.
#[derive(Debug, Default, Serialize)]
pub struct Summary {
    repositories: usize,
    /// Those of them that the last pass had to read in full.
    read: usize,
    /// Those that it had to copy.
    copied: usize,
    refs: usize,
    uncommitted_changes: u64,
    sampled_objects: u64,
    left_out_commits: u64,
    keys: usize,
    /// The ids of the keys that lakeFS no longer accepts.
    left_out_keys: Vec<String>,
}

#[boxed]
impl Migration {
    /// Makes or updates the copies while lakeFS may change, and opens them if the plan is one for a rehearsal. Returns how many it had
    /// to copy.
    ///
    /// # Errors
    /// One error lists all repositories that were refused or have failed. The others are done.
    pub async fn first_pass(&self, plan: &Plan, observer: Observer<'_>) -> Result<usize> {
        self.close_rehearsal(plan).await?;
        self.destination.keys.withdraw_provisional_accounts().await?;
        let is_rehearsal = plan.step == Step::Rehearsal;
        let each =
            for_each(plan, observer, |planned| Box::pin(self.copy_while_live(planned, is_rehearsal))).await;
        if let Some(wanted) = plan.access.as_ref().filter(|_| is_rehearsal) {
            wanted.create(&self.destination.keys).await?;
        }
        let copied = each.finish("these repositories have no usable copy, and the others are done")?;
        Ok(copied.into_iter().filter(|was_copied| *was_copied).count())
    }

    /// Returns whether it had to copy, and what it did in words.
    async fn copy_while_live(
        &self,
        planned: &PlannedRepository,
        is_rehearsal: bool,
    ) -> Result<(bool, String)> {
        let Copied { name, record, update, mut step, .. } = match self.copier(planned, true).run().await {
            Err(error) if self.reader(&planned.listed).is_deleted(&error).await => {
                return Ok((false, "it was deleted".to_owned()));
            }
            copied => copied?,
        };
        if is_rehearsal && !record.is_finished && !planned.listed.read_only {
            rehearsal::open(self.catalog(), &name, &record).await?;
            step.push_str("; it takes writes until the next pass");
        }
        Ok((update == Update::Copied, step))
    }

    /// Updates and verifies the copies, makes sure that lakeFS has not changed since the plan, moves the users, and opens the repositories.
    ///
    /// # Errors
    /// One error lists all repositories that have failed. None is opened then, because clients know all by one address.
    pub async fn last_pass(&self, plan: &Plan, observer: Observer<'_>) -> Result<Summary> {
        self.check_list(plan).await?;
        self.close_rehearsal(plan).await?;
        let copies = for_each(plan, observer, |planned| {
            Box::pin(async move {
                let copied = self.copier(planned, false).run().await?;
                let step = copied.step.clone();
                Ok((copied, step))
            })
        });
        let copies = copies.await.finish(NOTHING_OPENED)?;
        self.check_all_unchanged(plan, &copies, observer).await?;
        self.check_list(plan).await?;
        self.move_access(plan).await?;
        for (planned, copied) in plan.repositories.iter().zip(&copies) {
            self.destination.bind_variables(&copied.name, &planned.variables).await?;
        }
        self.open_all(plan, &copies).await?;
        Ok(Summary::of(plan, &copies))
    }

    async fn check_list(&self, plan: &Plan) -> Result<()> {
        let all = self.list_repositories().await?;
        let chosen = all.iter().filter(|listed| self.is_chosen(&listed.name));
        match chosen.eq(plan.repositories.iter().map(|planned| &planned.listed)) {
            true => Ok(()),
            false => Err(refuse_change("the list of repositories")),
        }
    }

    async fn close_rehearsal(&self, plan: &Plan) -> Result<()> {
        // All are closed first, so that one more run is enough however many were written to.
        for name in plan.rehearsed.keys() {
            set_read_only(self.catalog(), &name.parse()?, true, &self.destination.new_request()).await?;
        }
        for (name, named) in &plan.rehearsed {
            let name: RepositoryName = name.parse()?;
            let began = self.destination.load_record(&name).await?.and_then(|record| record.rehearsal);
            if let Some(began) = began
                && rehearsal::name_writes(self.catalog(), &name, &began).await? != *named
            {
                return Err(refusal(format!(
                    "{name}: the rehearsal has written more than the plan names, so nothing was discarded; it takes no more writes now: run this again"
                )));
            }
        }
        for name in &plan.abandoned {
            discard_copy(self.catalog(), name, &self.destination.new_request()).await?;
        }
        Ok(())
    }

    async fn check_all_unchanged(
        &self,
        plan: &Plan,
        copies: &[Copied],
        observer: Observer<'_>,
    ) -> Result<()> {
        let has_states = plan.repositories.iter().any(|planned| planned.state.is_some());
        let states = &match self.database().filter(|_| has_states) {
            Some(database) => database.read_states().await?,
            None => BTreeMap::new(),
        };
        let by_name: &BTreeMap<_, _> = &copies.iter().map(|copied| (copied.name.as_str(), copied)).collect();
        let checks = for_each(plan, observer, |planned| {
            Box::pin(async move {
                match self.is_unchanged(planned, by_name[&*planned.name], states.get(&planned.name)).await? {
                    true => Ok(((), "it has not changed".to_owned())),
                    false => Err(refuse_change("it")),
                }
            })
        });
        checks.await.finish(NOTHING_OPENED).map(drop)
    }

    async fn is_unchanged(
        &self,
        planned: &PlannedRepository,
        copied: &Copied,
        now: Option<&State>,
    ) -> Result<bool> {
        let reader = self.reader(&planned.listed);
        let is_stamped = copied.record.verified.as_ref().is_some_and(|copy| !copy.stamp.is_empty());
        match (&planned.state, copied.manifest) {
            (Some(before), _) if now != Some(before) => Ok(false),
            (state, Some(manifest)) if state.is_none() || !is_stamped || copied.record.is_finished => {
                let again =
                    absent(reader.contents(&planned.storage_namespace, Reading::Again(manifest)).await)?;
                Ok(again.is_some_and(|again| again.digest == copied.record.digest))
            }
            // lakeFS keeps these rules in the bucket, and all else in its database.
            _ => Ok(reader.read_retention().await? == planned.retention),
        }
    }

    async fn move_access(&self, plan: &Plan) -> Result<()> {
        let keys = &self.destination.keys;
        keys.withdraw_provisional_accounts().await?;
        if let Some(wanted) = &plan.access {
            wanted.create(keys).await?;
        }
        Ok(keys.set_provisional_accounts(&ProvisionalAccounts::default()).await?)
    }

    /// Opens the verified copies, and deletes those of repositories that lakeFS has deleted since.
    async fn open_all(&self, plan: &Plan, copies: &[Copied]) -> Result<()> {
        for name in &plan.discarded {
            discard_copy(self.catalog(), name, &self.destination.new_request()).await?;
        }
        let mut openings = Vec::new();
        for (planned, Copied { name, record, .. }) in plan.repositories.iter().zip(copies) {
            let state =
                if planned.listed.read_only { RepositoryState::ReadOnly } else { RepositoryState::Active };
            let finished = Record { is_finished: true, has_moved_users: plan.moves_users, ..record.clone() };
            openings.push(async move {
                finish_copy(self.catalog(), name, &finished, state, planned.is_held_by_braid).await
            });
        }
        // A take-over waits for seconds, and does little else.
        stream::iter(openings).buffer_unordered(CHEAP_AT_ONCE).try_collect().await
    }
}

impl Migration {
    fn copier<'a>(&'a self, planned: &'a PlannedRepository, is_live: bool) -> Copier<'a> {
        let reader = self.reader(&planned.listed);
        Copier { reader, into: &self.destination, planned, database: self.database(), is_live }
    }
}

const NOTHING_OPENED: &str = "no repository was opened, because these have failed; --skip leaves one behind";

/// The results of one step for all repositories, in the order of the plan.
struct Results<T> {
    done: Vec<T>,
    failures: Vec<String>,
}

impl<T> Results<T> {
    fn finish(self, consequence: &str) -> Result<Vec<T>> {
        match self.failures.is_empty() {
            true => Ok(self.done),
            false => Err(refusal(format!("{consequence}:\n  {}", self.failures.join("\n  ")))),
        }
    }
}

/// Runs a step for each repository that a plan has not refused, whatever becomes of the others, and reports it.
async fn for_each<'a, T: Send>(
    plan: &'a Plan,
    observer: Observer<'_>,
    step: impl Fn(&'a PlannedRepository) -> BoxFuture<'a, Result<(T, String)>>,
) -> Results<T> {
    let (done, total) = (&AtomicUsize::new(0), plan.repositories.len());
    let mut steps = Vec::new();
    for (index, planned) in plan.repositories.iter().enumerate() {
        let running = match planned.refusals.is_empty() {
            true => step(planned),
            false => Box::pin(async move { Err(refusal(planned.refusals.join("; "))) }),
        };
        steps.push(running.map(move |result| {
            let (done, repository) = (done.fetch_add(1, Ordering::Relaxed) + 1, &planned.name);
            let step = result.as_ref().map_or("it has failed", |(_, step)| step);
            observer(Progress { done, total, repository, step });
            (
                index,
                result.map(|(value, _)| value).map_err(|error| format!("{repository}: {}", error.message())),
            )
        }));
    }
    let ended: BTreeMap<usize, _> = stream::iter(steps).buffer_unordered(AT_ONCE).collect().await;
    let mut results = Results { done: Vec::new(), failures: Vec::new() };
    for result in ended.into_values() {
        match result {
            Ok(value) => results.done.push(value),
            Err(failure) => results.failures.push(failure),
        }
    }
    results
}

pub(crate) fn refuse_change(what: &str) -> Error {
    refusal(format!(
        "{what} has changed in lakeFS during the last pass: stop lakeFS's writes, and run the last pass again"
    ))
}

impl Summary {
    fn of(plan: &Plan, copies: &[Copied]) -> Self {
        let mut summary = Self {
            repositories: copies.len(),
            keys: plan.access.as_ref().map_or(0, Wanted::count_keys),
            left_out_keys: plan.access.iter().flat_map(|wanted| &wanted.left_out_keys).cloned().collect(),
            ..Self::default()
        };
        for (planned, Copied { record, update, manifest, .. }) in plan.repositories.iter().zip(copies) {
            summary.read += usize::from(manifest.is_some());
            summary.copied += usize::from(*update == Update::Copied);
            if let Some(verified) = record.verified.as_ref().filter(|_| *update != Update::MigratedBefore) {
                summary.refs += planned.branches + planned.tags;
                summary.uncommitted_changes += verified.changes;
                summary.sampled_objects += verified.samples;
                summary.left_out_commits += record.left_out_commits;
            }
        }
        summary
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { repositories, read, copied, refs, uncommitted_changes, sampled_objects, keys, .. } = self;
        writeln!(f, "Braid has taken over from lakeFS.")?;
        writeln!(
            f,
            "repositories:        {repositories}, of which the last pass read {read} and copied {copied}"
        )?;
        writeln!(f, "branches and tags:   {refs}, all verified")?;
        writeln!(f, "uncommitted changes: {uncommitted_changes}, all verified")?;
        writeln!(f, "contents compared:   {sampled_objects}")?;
        if self.left_out_commits > 0 {
            writeln!(
                f,
                "commits left out:    {}, which are damaged and which no ref reaches",
                self.left_out_commits
            )?;
        }
        if !self.left_out_keys.is_empty() {
            writeln!(f, "keys left out:       {:?}, which lakeFS no longer accepts", self.left_out_keys)?;
        }
        write!(f, "keys:                {keys}, all tried")
    }
}
