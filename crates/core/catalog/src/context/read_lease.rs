//! What a process last found at each ref, and the lease under which its readers rely on that without asking the store.
//!
//! A read of the newest state grants the lease, which counts from before its snapshot was taken. The lease covers three facts:
//! that the name belongs to this repository, that a tag has its commit, and that the commit has not expired. Whoever ends one of them first
//! writes a row that prevents new leases, and then waits until the granted ones have ended.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::{Snapshot, Timestamp};
use braid_resources::memory_budget::budget;
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_tree::TreeId;
use braid_types::{CommitId, RefExpression, RefKind, RepositoryName, Result, Time};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::context::Context;
use crate::context::opened_refs::OpenedRef;
use crate::context::shared_reads::{Arrival, BegunReads, SharedReads};
use crate::record::RepositoryRecord;

/// Limits of the cache: the number of refs, and the time since last use.
const REFS: u64 = 50_000;
const IDLE: Duration = Duration::from_secs(3600);

/// Time after which a suspension of leases counts as left behind by an interrupted deletion.
const ABANDONED: Duration = Duration::from_secs(60);

/// What a ref expression has resolved to.
#[derive(Clone)]
pub(crate) struct RefTarget {
    pub(crate) repository: Arc<RepositoryRecord>,
    /// The kind of the expression's base.
    pub(crate) kind: RefKind,
    /// The commit and its tree; `None` for a branch with its uncommitted changes.
    pub(crate) commit: Option<(CommitId, TreeId)>,
    /// Whether the lease covers that the expression names this commit.
    pub(crate) is_fixed: bool,
}

/// The shared reads of a branch. Each returns a state and the branch in it, unless that is gone.
pub(crate) type BranchReads = SharedReads<Result<Option<(Arc<dyn Snapshot>, OpenedRef)>>>;

/// A moment by both clocks, because the monotonic one may stand still while a machine is suspended.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    pub(crate) monotonic: Instant,
    pub(crate) wall: Time,
}

impl Moment {
    fn since(self, earlier: Self) -> Duration {
        self.monotonic.duration_since(earlier.monotonic).max(self.wall.since(earlier.wall))
    }
}

impl Context {
    pub(crate) fn moment(&self) -> Moment {
        Moment { monotonic: Instant::now(), wall: self.now() }
    }

    /// Returns the present moment, for [`ListRequest::arrival`](crate::ListRequest::arrival).
    pub fn note_arrival(&self) -> Arrival {
        self.read_leases.begun.note_arrival()
    }
}

/// What a reader is told about a ref.
pub(crate) struct KnownRef {
    pub(crate) target: RefTarget,
    /// The first and the last state in which the target was found.
    pub(crate) found_in: RangeInclusive<Timestamp>,
    /// The state that granted the lease, if this reader may rely on it.
    pub(crate) leased: Option<Arc<dyn Snapshot>>,
    pub(crate) reads: Arc<BranchReads>,
}

struct LeasedRef {
    target: RefTarget,
    found_in: RangeInclusive<Timestamp>,
    lease: Option<Lease>,
    reads: Arc<BranchReads>,
    /// The repository's suspension of leases, and when it was first seen.
    suspension: Option<(u64, Instant)>,
}

struct Lease {
    snapshot: Arc<dyn Snapshot>,
    began: Moment,
    is_renewing: bool,
}

/// The refs that one process has read.
#[derive(Clone)]
pub struct ReadLeases {
    entries: Cache<String, Arc<Mutex<LeasedRef>>>,
    lifetime: Duration,
    begun: BegunReads,
}

impl ReadLeases {
    /// With a `lifetime` of zero, no leases are granted.
    pub(crate) fn new(lifetime: Duration) -> Self {
        let entries = CacheBuilder::new(budget().scale_cache(REFS)).time_to_idle(IDLE).build();
        Self { entries, lifetime, begun: BegunReads::default() }
    }

    /// Returns the key of a ref.
    pub(crate) fn key(repository: &RepositoryName, reference: &RefExpression) -> String {
        [repository.as_str(), "/", reference.text()].concat()
    }

    pub(crate) fn are_granted(&self) -> bool {
        !self.lifetime.is_zero()
    }

    /// Returns whether a lease that was granted by a read from `began` on has not ended.
    pub(crate) fn lasts(&self, began: Moment, now: Moment) -> bool {
        now.since(began) < self.lifetime
    }

    /// Waits until all leases that any process holds now have ended. The margin is for clocks that run at different rates.
    pub async fn wait_out(&self) {
        if self.are_granted() {
            tokio::time::sleep(self.lifetime * 11 / 10).await;
        }
    }

    /// Returns what is known of a ref. A reader of an earlier state passes no `now`, and gets no lease.
    pub(crate) fn get(&self, key: &str, now: Option<Moment>) -> Option<KnownRef> {
        let entry = self.entries.get(key)?;
        let mut entry = entry.lock();
        let leased = entry.lease.as_mut().zip(now).and_then(|(lease, now)| lease.lend(now, self.lifetime));
        Some(KnownRef {
            target: entry.target.clone(),
            found_in: entry.found_in.clone(),
            leased,
            reads: Arc::clone(&entry.reads),
        })
    }

    /// Notes what was read in a snapshot. If that was the newest when the read `began`, this grants a lease.
    ///
    /// Returns whether the caller should end the repository's suspension of leases.
    pub(crate) fn note(
        &self,
        key: &str,
        target: RefTarget,
        snapshot: Arc<dyn Snapshot>,
        began: Option<Moment>,
    ) -> bool {
        let at = snapshot.timestamp();
        let new = || LeasedRef {
            target: target.clone(),
            found_in: at..=at,
            lease: None,
            reads: Arc::new(SharedReads::new(self.begun.clone())),
            suspension: None,
        };
        let entry = self.entries.get_with(key, || Arc::new(Mutex::new(new())));
        let mut entry = entry.lock();
        if entry.target.is_same(&target) {
            entry.found_in = at.min(*entry.found_in.start())..=at.max(*entry.found_in.end());
        } else if began.is_some() {
            *entry = new();
        }
        let Some(began) = began else { return false };
        let suspension = target.repository.lease_suspension;
        let is_granted = self.are_granted() && suspension.is_none();
        entry.lease = is_granted.then_some(Lease { snapshot, began, is_renewing: false });
        entry.target = target;
        if entry.suspension.map(|(id, _)| id) != suspension {
            entry.suspension = suspension.map(|id| (id, began.monotonic));
        }
        entry.suspension.take_if(|(_, since)| began.monotonic.duration_since(*since) >= ABANDONED).is_some()
    }

    pub(crate) fn forget(&self, key: &str) {
        self.entries.invalidate(key);
    }
}

impl RefTarget {
    fn is_same(&self, other: &Self) -> bool {
        self.repository.id == other.repository.id && self.kind == other.kind && self.commit == other.commit
    }
}

impl Lease {
    /// Returns its snapshot while it lasts. The first reader in its second half gets none, and so renews it for the others.
    fn lend(&mut self, now: Moment, lifetime: Duration) -> Option<Arc<dyn Snapshot>> {
        let age = now.since(self.began);
        let renews = age >= lifetime / 2 && !std::mem::replace(&mut self.is_renewing, true);
        (age < lifetime && !renews).then(|| Arc::clone(&self.snapshot))
    }
}
