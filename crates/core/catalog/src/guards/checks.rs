//! What operations do for checks: reading and editing a repository's settings, storing runs, and checking the changes of refs.

use std::sync::Arc;
use std::time::Duration;

use braid_kv::Mode;
use braid_types::{CommitId, Error, RepositoryName, Result, Time};
use parking_lot::Mutex;

use crate::context::{Context, Settings};
use crate::jobs::lease::{JobRow, build_taken_over_error};
use crate::model::request_context::RequestContext;
use crate::ports::checker::{
    ChangeKind, CheckSettings, CheckedChange, ProposedChange, Rows, build_run_rows, write_rows,
};
use crate::record::check::{self, CheckedRepository};
use crate::record::lease::LeaseHolder;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::StoredRequestResult;
use crate::record::setting::{self, Setting};
use crate::record::{self, CheckState, HookMode, RepositoryRecord, Row};
use crate::scope::Scope;
use crate::transaction::attempt::{Attempt, build_lost_race_error, finish, repeat_if_unknown, retry};
use crate::transaction::load::{load_feed_head, load_repository, load_row, reload_repository};
use crate::transaction::write::{RequestTransaction, WriteRequest};
use crate::view::Reads;

/// Returns the checks of a repository that was read from `reads`. That takes no read if it has none, or they are cached.
pub async fn load_checks(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
) -> Result<Option<Arc<CheckSettings>>> {
    let version = (repository.id, repository.checks.revision);
    if repository.checks.revision == 0 {
        return Ok(None);
    }
    if let Some(settings) = context.check_settings.get(&version) {
        return Ok(Some(settings));
    }
    let required = load_row(reads, &setting::key(&repository.id, Setting::Checks)).await?.unwrap_or_default();
    let settings = Arc::new(CheckSettings { hooks: repository.checks.hooks, required });
    context.check_settings.insert(version, Arc::clone(&settings));
    Ok(Some(settings))
}

/// Stores the runs of a change that is not made with them.
pub(crate) async fn store_runs(context: &Context, checked: &[CheckedChange]) -> Result<()> {
    for CheckedChange { change, verdict } in checked {
        let Some(run) = &verdict.run else { continue };
        store_check_rows(context, &change.repository, &build_run_rows(&change.repository.id, run.clone()))
            .await?;
    }
    Ok(())
}

/// Writes and deletes rows of checks in one transaction, unless the repository is gone.
pub async fn store_check_rows(context: &Context, repository: &RepositoryRecord, rows: &Rows) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        reload_repository(&txn, repository).await?;
        write_rows(&mut *txn, rows);
        repeat_if_unknown(finish(txn, repository.name.as_str()).await)
    })
    .await
}

/// Time for which a run holds the lease after it last renewed it.
pub const LEASE: Duration = Duration::from_secs(9);

impl JobRow for CheckedRepository {
    fn lifetime(_: &[u8], _: &Settings) -> Duration {
        LEASE
    }

    fn fence(&self) -> u64 {
        self.holder
    }

    fn begin_run(&mut self, _: LeaseHolder, unique: u64) {
        self.holder = unique;
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.leased_until = until.seconds;
    }

    fn lost(_: &[u8]) -> Error {
        build_taken_over_error("run of hooks")
    }
}

// Checks of the creation or deletion of a branch or a tag. They run between two attempts, when nothing is held.

/// The checks of one request.
pub(crate) struct RefGate<'a> {
    context: &'a Context,
    pub scope: &'a dyn Scope,
    kind: ChangeKind,
    name: &'a str,
    source: &'a str,
    by: &'a RequestContext,
    unchecked: Mutex<Option<Box<ProposedChange>>>,
    passed: Mutex<Option<Box<CheckedChange>>>,
}

impl<'a> RefGate<'a> {
    pub(crate) fn new(
        context: &'a Context,
        scope: &'a dyn Scope,
        kind: ChangeKind,
        [name, source]: [&'a str; 2],
        by: &'a RequestContext,
    ) -> Self {
        Self { context, scope, kind, name, source, by, unchecked: Mutex::default(), passed: Mutex::default() }
    }

    /// Makes attempts, and runs the checks that they [ask for](Self::admit).
    pub(crate) async fn retry<T, F>(&self, attempt: impl Fn() -> F) -> Result<T>
    where
        F: Future<Output = Result<Attempt<T>>>,
    {
        let made = retry(self.context, || async {
            let unchecked = self.unchecked.lock().take();
            if let Some(change) = unchecked {
                Box::pin(self.check(*change)).await?;
            }
            attempt().await
        })
        .await?;
        self.passed
            .lock()
            .iter()
            .for_each(|passed| passed.wake(self.context.choose_checker(self.scope).as_deref()));
        Ok(made)
    }

    async fn check(&self, change: ProposedChange) -> Result<()> {
        let checked = change.check(self.context.choose_checker(self.scope).as_deref()).await?;
        if let Some(refusal) = checked.refusal() {
            store_runs(self.context, &[checked]).await?;
            return Err(refusal);
        }
        *self.passed.lock() = Some(Box::new(checked));
        Ok(())
    }

    /// Returns the commit that has passed for a new ref. The ref gets that one, even if its source has moved since.
    pub(crate) fn passed_commit(&self) -> Option<CommitId> {
        self.passed.lock().as_ref()?.change.after
    }

    /// Adds the verdict on a ref's commits before and after to a transaction. If there is none yet, the attempt must end as lost.
    pub(crate) async fn admit(
        &self,
        txn: &mut RequestTransaction,
        repository: &RepositoryRecord,
        commits: [Option<CommitId>; 2],
    ) -> Result<Attempt<()>> {
        let settings = load_checks(self.context, txn, repository).await?;
        let Some(settings) = settings.filter(|settings| settings.covers(self.kind, self.name)) else {
            return Ok(Attempt::Done(()));
        };
        if let Some(passed) = &*self.passed.lock()
            && let ProposedChange { repository: checked, before, after, .. } = &passed.change
            && (checked.id, checked.checks, [*before, *after]) == (repository.id, repository.checks, commits)
        {
            write_rows(&mut **txn, &passed.rows());
            return Ok(Attempt::Done(()));
        }
        let change = ProposedChange::new(self.kind, (repository, settings), self.by, self.name, commits);
        // A restored branch has no source but its commit.
        let source = match change.after {
            Some(commit) if self.source.is_empty() => commit.to_hex(),
            _ => self.source.to_owned(),
        };
        *self.unchecked.lock() = Some(Box::new(ProposedChange { source, ..change }));
        Ok(Attempt::LostRace(build_lost_race_error(self.name)))
    }
}

// The transaction that changes a repository's checks. A commit needs it for the repository's first hook.

/// Changes settings, and returns whether they are to be stored.
pub(crate) type Edit<'a> = dyn Fn(&mut CheckSettings) -> Result<bool> + Send + Sync + 'a;

/// Turns on the hooks of a repository that gets its first, on behalf of the request that brings it.
pub(crate) async fn turn_hooks_on(
    context: &Context,
    repository: &RepositoryRecord,
    by: &RequestContext,
) -> Result<()> {
    let request = by.of("turn hooks on", &[]);
    let edit = |settings: &mut CheckSettings| {
        let is_new = settings.hooks == HookMode::Auto;
        settings.hooks = HookMode::On;
        Ok(is_new)
    };
    let attempt = || async {
        repeat_if_unknown(Box::pin(try_edit_checks(context, &repository.name, &edit, &request, false)).await)
    };
    // No other change has hook files, so none needs to be stopped.
    retry(context, attempt).await.map(drop)
}

/// Makes one attempt to apply `edit` to a repository's checks, and returns the repository as it then is.
///
/// With `has_result`, a request that has already completed changes nothing.
pub async fn try_edit_checks(
    context: &Context,
    name: &RepositoryName,
    edit: &Edit<'_>,
    request: &WriteRequest<'_>,
    has_result: bool,
) -> Result<Attempt<RepositoryRecord>> {
    let (mut txn, key, wait) = (
        context.begin_write(Mode::Pessimistic).await?,
        record::repository::key(name),
        context.settings.lock_wait,
    );
    txn.lock_for_update(&key, wait).await?;
    let mut repository = load_repository(&txn, name).await?;
    // This stops the creations of branches and tags that are under way.
    repository.fence().exclusive(&mut *txn, wait).await?.keep_open(&mut *txn);
    let (checked_key, setting_key) =
        (check::checked_key(&repository.id), setting::key(&repository.id, Setting::Checks));
    let checked = txn
        .lock_for_update(&checked_key, wait)
        .await?
        .map(|row| CheckedRepository::from_row(&row))
        .transpose()?;
    let required = load_row(&txn, &setting_key).await?.unwrap_or_default();
    let mut settings = CheckSettings { hooks: repository.checks.hooks, required };
    if (has_result && request.replay(context, &txn).await?.is_some()) || !edit(&mut settings)? {
        return Ok(Attempt::Done(repository));
    }
    let runs_hooks = settings.hooks == HookMode::On;
    let has_checks = runs_hooks || !settings.required.branches.is_empty();
    let revision = if has_checks { u64::from_be_bytes(context.random().bytes()).max(1) } else { 0 };
    repository.checks = CheckState { revision, hooks: settings.hooks };
    if has_checks || checked.is_some() {
        let mut checked = CheckedRepository { name: name.to_string(), ..checked.unwrap_or_default() };
        if runs_hooks && !checked.runs_hooks {
            checked.offset = load_feed_head(&txn, &repository.id).await?.end;
        }
        txn.put(checked_key, CheckedRepository { runs_hooks, ..checked }.to_row());
    }
    txn.put(setting_key, settings.required.to_row());
    txn.put(key, repository.encode());
    request.log(
        context,
        &mut txn,
        &repository.id,
        RefMove::new(RefEvent::RepositoryChanged, name.as_str(), None, None),
    );
    if has_result {
        request.record(context, &mut txn, StoredRequestResult::Done);
    }
    Ok(txn.finish(name.as_str()).await?.map(|()| {
        context.hints().forget(name);
        repository
    }))
}
