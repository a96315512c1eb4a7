//! The tails of change feeds, cached per process and shared by its readers.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use braid_kv::Timestamp;
use braid_resources::memory_cache::Cache;
use braid_types::{Event, RepositoryId, Result};
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

/// The newest events that this process has cached.
#[derive(Debug, Default)]
pub struct NewestEvents {
    /// The offset after them.
    pub end: u64,
    /// The events in the order of their offsets, of which the last is at `end - 1`.
    pub events: Vec<Event>,
}

/// What the follower of a feed last saw: its newest events, or the error of reading them.
pub type FollowedEvents = Result<Arc<NewestEvents>>;

/// The end of one feed, which a task follows as long as there are readers.
pub struct FeedTail {
    /// Tells the waiting readers what the follower last saw.
    pub newest: watch::Sender<FollowedEvents>,
    /// Wakes the follower when this process changes the repository.
    pub written: Notify,
}

/// The ends of the feeds that this process follows, by repository. Cheap to clone.
#[derive(Clone)]
pub struct FeedTails {
    followed: Arc<Mutex<HashMap<RepositoryId, Arc<FeedTail>>>>,
    /// Where scans of each feed's queues begin. TiKV keeps deleted rows for a day, and each slows down a scan that passes it.
    pub floors: Cache<RepositoryId, Timestamp>,
    /// The repositories that this process has changed, and has not marked for the background tasks yet.
    pub(crate) changed: Arc<Mutex<HashSet<RepositoryId>>>,
}

impl Default for FeedTails {
    fn default() -> Self {
        Self { followed: Arc::default(), floors: Cache::new(100_000), changed: Arc::default() }
    }
}

impl FeedTails {
    /// Signals that a change was committed, or is about to be.
    pub(crate) fn wake(&self, id: &RepositoryId) {
        self.changed.lock().insert(*id);
        if let Some(tail) = self.followed.lock().get(id) {
            tail.written.notify_one();
        }
    }

    /// Adds a reader. For the first, `start` starts the task.
    pub fn subscribe(
        &self,
        id: RepositoryId,
        start: impl FnOnce(Arc<FeedTail>),
    ) -> watch::Receiver<FollowedEvents> {
        let create = || {
            let tail =
                Arc::new(FeedTail { newest: watch::Sender::new(Ok(Arc::default())), written: Notify::new() });
            start(Arc::clone(&tail));
            tail
        };
        self.followed.lock().entry(id).or_insert_with(create).newest.subscribe()
    }

    /// Removes a tail that has failed or has no readers; returns whether it did.
    pub fn retire(&self, id: &RepositoryId, tail: &FeedTail) -> bool {
        let mut followed = self.followed.lock();
        (tail.newest.is_closed() || tail.newest.borrow().is_err()) && followed.remove(id).is_some()
    }
}
