//! The tails of change feeds, cached per process and shared by its readers.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::Timestamp;
use braid_types::{Event, RepositoryId, Result, Time};
use moka::sync::Cache;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

/// Upper bound on the time from a transaction's stamp to its commit, unless its process is paused.
const SETTLED: Duration = Duration::from_secs(120);
/// Interval between full scans of the queues, which find the transactions of paused processes.
const FULL_SCAN: Duration = Duration::from_secs(3600);

/// The newest events that this process has cached.
#[derive(Debug, Default)]
pub(crate) struct Newest {
    /// The offset after them.
    pub(crate) end: u64,
    pub(crate) events: Vec<Event>,
}

pub(crate) type Followed = Result<Arc<Newest>>;

/// The end of one feed, which a task follows as long as there are readers.
pub(crate) struct Tail {
    pub(crate) newest: watch::Sender<Followed>,
    pub(crate) written: Notify,
}

/// The start of scans of a feed's queues. TiKV keeps deleted rows for a day, and each one slows down a scan
/// that passes it.
#[derive(Clone, Copy)]
struct Watermark {
    floor: Timestamp,
    next: Timestamp,
    next_since: Time,
    scanned: Time,
}

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Tails {
    followed: Arc<Mutex<HashMap<RepositoryId, Arc<Tail>>>>,
    watermarks: Cache<RepositoryId, Watermark>,
}

impl Default for Tails {
    fn default() -> Self {
        Self { followed: Arc::default(), watermarks: Cache::new(100_000) }
    }
}

impl Tails {
    /// Signals that a change was committed, or is about to be.
    pub(crate) fn wake(&self, id: &RepositoryId) {
        if let Some(tail) = self.followed.lock().get(id) {
            tail.written.notify_one();
        }
    }

    /// Adds a reader. For the first, `start` starts the task.
    pub(crate) fn subscribe(
        &self,
        id: RepositoryId,
        start: impl FnOnce(Arc<Tail>),
    ) -> watch::Receiver<Followed> {
        let create = || {
            let tail =
                Arc::new(Tail { newest: watch::Sender::new(Ok(Arc::default())), written: Notify::new() });
            start(Arc::clone(&tail));
            tail
        };
        self.followed.lock().entry(id).or_insert_with(create).newest.subscribe()
    }

    /// Removes a tail that has failed or has no readers; returns whether it did.
    pub(crate) fn retire(&self, id: &RepositoryId, tail: &Tail) -> bool {
        let mut followed = self.followed.lock();
        (tail.newest.is_closed() || tail.newest.borrow().is_err()) && followed.remove(id).is_some()
    }

    /// Returns the stamp at which a scan begins.
    pub(crate) fn floor(&self, id: &RepositoryId, now: Time) -> Timestamp {
        self.watermarks
            .get(id)
            .filter(|mark| now.since(mark.scanned) < FULL_SCAN)
            .map(|mark| mark.floor)
            .unwrap_or_default()
    }

    /// Records that a scan from `floor` has drained everything queued at the timestamp `state`.
    pub(crate) fn drained(&self, id: &RepositoryId, floor: Timestamp, state: Timestamp, now: Time) {
        let mut mark = self.watermarks.get(id).unwrap_or(Watermark {
            floor,
            next: state,
            next_since: now,
            scanned: now,
        });
        if floor == Timestamp::default() {
            mark.scanned = now;
        }
        if now.since(mark.next_since) >= SETTLED {
            mark = Watermark { floor: mark.next, next: state, next_since: now, ..mark };
        }
        self.watermarks.insert(*id, mark);
    }
}
