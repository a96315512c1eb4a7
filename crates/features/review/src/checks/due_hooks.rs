//! Hooks after changes. The holder of a repository's lease reads the feed, and runs them for each event that has some due.
//!
//! The record of what is due is written with the change, and deleted with the run. So hooks run at least once.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    ChangeKind, CheckPhase, CheckSettings, CheckedRepository, Context, DueHooks, JobRow, LEASE, Lease,
    ProposedChange, Row, build_run_rows, check, is_standby, load_checks, load_repository, load_row,
    store_check_rows, take_next_checked,
};
use braid_catalog::{Checker, RepositoryRecord, RequestContext};
use braid_feature_feed::{catch_up_feed, find_earliest_offset, read_events};
use braid_types::{Code, Error, Event, EventKind, RepositoryName, RequestId, Result};
use bytes::Bytes;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};

/// Number of events whose hooks run at once.
const AT_ONCE: usize = 32;

struct Follower<'a> {
    context: &'a Context,
    repository: RepositoryRecord,
    settings: Arc<CheckSettings>,
    checker: &'a dyn Checker,
    lease: Lease<CheckedRepository>,
}

/// Returns the next few repositories whose hooks are on, and run nowhere now. Calls go round all of them.
#[boxed]
pub(crate) async fn find_repositories_with_hooks(context: &Context) -> Result<Vec<RepositoryName>> {
    let all = take_next_checked(context, "hooks").await?;
    let idle = all.into_iter().filter(|(key, checked)| checked.runs_hooks && checked.is_free(key, context));
    idle.map(|(_, checked)| RepositoryName::new(checked.name)).collect()
}

/// Runs the hooks that are due after the changes so far. Returns `false` if another process is running them.
#[boxed]
pub(crate) async fn run_due_hooks(
    context: &Context,
    name: &RepositoryName,
    checker: &dyn Checker,
) -> Result<bool> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let key = check::checked_key(&repository.id);
    let checked = load_row::<CheckedRepository>(&snapshot, &key).await?;
    let (Some(checked), Some(settings)) = (checked, load_checks(context, &snapshot, &repository).await?)
    else {
        return Ok(true);
    };
    if !checked.is_free(&key, context) {
        return Ok(false);
    }
    let end = catch_up_feed(context, &repository).await?;
    // The original of a restored installation may still run them.
    if !checked.runs_hooks || end <= checked.offset || is_standby(context).await? {
        return Ok(true);
    }
    let Some((lease, checked)) = Lease::<CheckedRepository>::take(context, key).await? else {
        return Ok(false);
    };
    let follower = Follower { context, repository, settings, checker, lease };
    let lease = &follower.lease;
    let work = Box::pin(follower.follow(checked.offset, end));
    let done = lease.while_held(LEASE / 3, work, || lease.save(context, &|_| {})).await;
    // The hooks stay due whatever has failed, so the scheduler begins another run.
    let was_held = lease.release(context, Duration::ZERO, &|_| {}).await?;
    if was_held { done.map(|done| done.is_some()) } else { Ok(false) }
}

impl Follower<'_> {
    async fn follow(&self, mut offset: u64, end: u64) -> Result<()> {
        let (context, id) = (self.context, &self.repository.id);
        while offset < end {
            let mut events = match read_events(context, &self.repository, offset).await {
                Err(expired) if expired.code() == Code::SnapshotExpired => {
                    tracing::warn!(repository = %self.repository.name, "events have expired before their hooks ran");
                    offset = find_earliest_offset(&context.snapshot().await?, id).await?;
                    continue;
                }
                events => events?,
            };
            offset += events.len() as u64;
            events.retain(|event| changes_ref(event.kind));
            let key = |event: &Event| {
                check::due_key(
                    id,
                    [&event.user, &event.request_id, &event.reference],
                    [event.old_commit, event.commit],
                )
            };
            let keys: Vec<_> = events.iter().map(key).collect();
            let rows = context.snapshot().await?.get_many(&keys).await?;
            let due = events.into_iter().zip(keys).zip(rows);
            let runs: Vec<_> =
                due.filter_map(|((event, key), row)| Some(self.run(event, key, row?).boxed())).collect();
            stream::iter(runs).buffer_unordered(AT_ONCE).try_collect::<()>().await?;
            if !self.lease.save(context, &|checked| checked.offset = checked.offset.max(offset)).await? {
                return Err(self.lease.lost());
            }
        }
        Ok(())
    }

    async fn run(&self, event: Event, key: Bytes, row: Bytes) -> Result<()> {
        let DueHooks { kind, source, user } = DueHooks::from_row(&row)?;
        let unknown = || {
            Error::new(
                Code::UnsupportedFormat,
                &kind,
                format!("hooks are due after an unknown change, '{kind}'"),
            )
        };
        let by = RequestContext {
            principal: event.user,
            request: RequestId::new(event.request_id)?,
            user_id: None,
            id_use: None,
        };
        let (kind, place) = (
            ChangeKind::from_name(&kind).ok_or_else(unknown)?,
            (&self.repository, Arc::clone(&self.settings)),
        );
        let change =
            ProposedChange::new(kind, place, &by, &event.reference, [event.old_commit, event.commit]);
        let verdict = self
            .checker
            .check(&ProposedChange { phase: CheckPhase::After(user.unwrap_or_default()), source, ..change })
            .await?;
        let mut rows = verdict.run.map(|run| build_run_rows(&self.repository.id, run)).unwrap_or_default();
        rows.push((key, None));
        store_check_rows(self.context, &self.repository, &rows).await
    }
}

fn changes_ref(kind: EventKind) -> bool {
    use EventKind::*;
    matches!(
        kind,
        BranchCreated
            | BranchCommitted
            | BranchMerged
            | BranchMoved
            | BranchDeleted
            | TagCreated
            | TagDeleted
    )
}
