//! [Group commit](crate::transaction::group_queue) of directory moves and deletions.
//!
//! A change that finds its branch full of layers leaves the queue, so that it delays no other, and returns after the fold.
//! If that takes long, it [joins](crate::operation::layers::join) some layers.

use std::sync::Arc;
use std::time::Duration;

use braid_resources::memory_cache::Cache;
use braid_types::{LayerId, Result, limits};
use futures::future::BoxFuture;
use tokio::time::Instant;

use super::change::{BranchSnapshot, StructuralChange};
use super::draft::lacked_room;
use super::forwarded;
use super::restructure::Member;
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::forwarding::message::{Restructure, Work};
use crate::operation::forwarding::{Route, build_declined_error, run_at_owner};
use crate::operation::layers::join::{has_room, make_room};
use crate::operation::structure::restructure::{read_newest_branch, restructure_all};
use crate::record::branch_owner::Term;
use crate::transaction::group_queue::{GroupQueues, Grouped};
use crate::transaction::write::WriteRequest;

/// Pause before each read of a full branch.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The queues of all branches.
pub(crate) struct StructureQueues {
    context: Context,
    changes: GroupQueues<QueuedChange>,
    polls: GroupQueues<Poll>,
    /// The time at which this process first found a branch full, by the branch's oldest and newest layer.
    full_since: Cache<LayerId, Instant>,
}

#[derive(Clone)]
struct QueuedChange {
    change: Arc<dyn StructuralChange>,
    by: RequestContext,
    fingerprint: [u8; 32],
    route: Route,
}

/// Asks whether a branch is still full. All waiting changes share one read, and one join.
struct Poll {
    makes_room: bool,
}

/// The layers at both ends of a full branch.
#[derive(Clone, Copy)]
struct Full {
    /// It stays until a fold ends.
    oldest: LayerId,
    /// It stays until a change finds room.
    newest: LayerId,
}

impl StructureQueues {
    pub(crate) fn new(context: Context) -> Self {
        Self {
            context,
            changes: GroupQueues::new(),
            polls: GroupQueues::new(),
            full_since: Cache::new(1_000),
        }
    }

    /// Applies a change with the next group of its branch, at the branch's owner if it has one. Returns whether anything changed.
    pub(crate) async fn run(
        &self,
        at: &BranchAddress,
        request: &WriteRequest<'_>,
        change: Arc<dyn StructuralChange>,
    ) -> Result<bool> {
        let (by, fingerprint) = (request.by(), request.fingerprint());
        let work = || {
            let change = Some(change.forwarded()?);
            Some(Work::Restructure(Box::new(Restructure { fingerprint: fingerprint.to_vec(), change })))
        };
        let here = |route| {
            self.run_here(
                at,
                QueuedChange { change: Arc::clone(&change), by: by.clone(), fingerprint, route },
            )
        };
        run_at_owner(&self.context, at, by, work, here).await
    }

    /// Applies a change for another process.
    pub(crate) async fn run_forwarded(
        &self,
        at: &BranchAddress,
        Restructure { fingerprint, change }: Restructure,
        by: &RequestContext,
        term: Term,
    ) -> Result<bool> {
        let queued = QueuedChange {
            change: forwarded::read(change.ok_or_else(build_declined_error)?, &at.branch)?,
            by: by.clone(),
            fingerprint: fingerprint.try_into().map_err(|_| build_declined_error())?,
            route: Route::Forwarded(term),
        };
        self.run_here(at, queued).await
    }

    async fn run_here(&self, at: &BranchAddress, queued: QueuedChange) -> Result<bool> {
        let mut retries = 0..self.context.settings.attempts;
        loop {
            let result = self.changes.run(&self.context, at, queued.clone()).await;
            if !lacked_room(&result) || retries.next().is_none() || !self.wait_for_room(at).await? {
                return result;
            }
        }
    }

    /// Waits for the fold of a full branch, or makes room. Returns `false` once the branch has been full for too long.
    async fn wait_for_room(&self, at: &BranchAddress) -> Result<bool> {
        let full_for = |layer| self.full_since.get_with(&layer, Instant::now).elapsed();
        let longest = self.context.settings.fold_wait;
        let mut makes_room = false;
        while let Some(full) = self.polls.run(&self.context, at, Poll { makes_room }).await? {
            if full_for(full.newest) >= longest && makes_room {
                self.context.hints().fold_queue().note(at);
                return Ok(false);
            }
            makes_room = full_for(full.oldest) >= longest / 5;
        }
        Ok(true)
    }
}

impl Grouped for QueuedChange {
    type Answer = bool;

    const GROUP_OPERATIONS: usize = limits::LAYERS;
    // Groups run one after another, so the branch's throughput depends on their size.
    const LINGER: Duration = Duration::from_millis(20);

    fn run<'a>(
        context: &'a Context,
        at: &'a BranchAddress,
        jobs: &'a [&'a Self],
    ) -> BoxFuture<'a, Vec<Result<bool>>> {
        Box::pin(async move {
            let requests: Vec<_> = jobs.iter().map(|job| job.by.with_fingerprint(job.fingerprint)).collect();
            let members: Vec<_> = requests
                .iter()
                .zip(jobs)
                .map(|(request, job)| Member { request, change: &*job.change, route: &job.route })
                .collect();
            restructure_all(context, at, &members).await
        })
    }
}

impl Grouped for Poll {
    type Answer = Option<Full>;

    const GROUP_OPERATIONS: usize = usize::MAX;
    const LINGER: Duration = POLL_INTERVAL;

    fn run<'a>(
        context: &'a Context,
        at: &'a BranchAddress,
        jobs: &'a [&'a Self],
    ) -> BoxFuture<'a, Vec<Result<Option<Full>>>> {
        Box::pin(async move {
            if !(jobs.iter().any(|poll| poll.makes_room) && make_room(context, at).await) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            vec![full(context, at).await; jobs.len()]
        })
    }
}

async fn full(context: &Context, at: &BranchAddress) -> Result<Option<Full>> {
    let BranchSnapshot { repository, branch, snapshot, .. } =
        read_newest_branch(context, &at.repository, &at.branch).await?;
    // A change needs room for its own layer, and for the open one that it seals.
    let has_room = has_room(&snapshot, &repository, &at.branch, &branch, 2).await?;
    Ok(match &branch.sealed[..] {
        [oldest, .., newest] if !has_room => Some(Full { oldest: oldest.id, newest: newest.id }),
        _ => None,
    })
}
