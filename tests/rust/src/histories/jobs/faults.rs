//! The way to the bucket, on which requests fail, are lost or arrive late, and the history of a run.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_types::{Clock, Time};
use bytes::Bytes;
use http::{Request, Response};
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

use super::bucket::{Buckets, deleted_by, error, target_of};
use crate::histories::world::PausedClock;

const LATENCY: Duration = Duration::from_millis(5);
/// How late a request can arrive. Braid allows for half the lifetime of a lease.
pub(super) const LATEST: Duration = Duration::from_secs(25);

/// What has happened in a run, and the number of faults by kind.
pub(super) struct Log {
    begun: Instant,
    pub(super) lines: Mutex<Vec<String>>,
    pub(super) faults: Mutex<BTreeMap<&'static str, u64>>,
    /// Each request that has reached the bucket, with its time.
    pub(super) requests: Mutex<BTreeSet<(Duration, String)>>,
}

impl Log {
    pub(super) fn new() -> Self {
        Self {
            begun: Instant::now(),
            lines: Mutex::default(),
            faults: Mutex::default(),
            requests: Mutex::default(),
        }
    }

    pub(super) fn note(&self, what: impl std::fmt::Display) {
        self.lines.lock().push(format!("{:5} s  {what}", self.begun.elapsed().as_secs()));
    }

    pub(super) fn count(&self, fault: &'static str) {
        *self.faults.lock().entry(fault).or_default() += 1;
    }
}

pub(super) struct Store {
    pub(super) buckets: Mutex<Buckets>,
    pub(super) log: Arc<Log>,
    clock: PausedClock,
    /// The time that has passed in jumps.
    pub(super) skipped: Mutex<Duration>,
    pub(super) has_faults: AtomicBool,
    seed: u64,
    /// The folder whose first deleted object gets stuck, and the status of its answers.
    pub(super) sticks: Mutex<Option<(&'static str, u16)>>,
    /// If it is set, the store is so overloaded that each run of GC can delete one upload. It says whether this run has.
    pub(super) has_spent_ration: Mutex<Option<bool>>,
    /// Until when the source of imports is overloaded.
    pub(super) source_is_busy: Mutex<Instant>,
    /// When the last late request arrives.
    last_arrival: Mutex<Instant>,
    /// Is told of each request that deletes files of trees.
    pub(super) deleting: Notify,
}

impl std::fmt::Debug for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Store")
    }
}

/// The right time, which the store and all machines but PD's have.
impl Clock for Store {
    fn now(&self) -> Time {
        self.clock.now().plus(*self.skipped.lock())
    }
}

impl Store {
    pub(super) fn new(seed: u64, log: Arc<Log>) -> Self {
        let now = Instant::now();
        let sticks = [None, None, Some(("/data/", 500)), Some(("/_lakefs/", 403)), Some(("/data/", 403))]
            [seed as usize % 5];
        Self {
            buckets: Mutex::default(),
            log,
            clock: PausedClock { begun: now },
            skipped: Mutex::default(),
            has_faults: AtomicBool::new(false),
            seed,
            sticks: Mutex::new(sticks),
            has_spent_ration: Mutex::default(),
            source_is_busy: Mutex::new(now),
            last_arrival: Mutex::new(now),
            deleting: Notify::new(),
        }
    }

    /// Waits until no late request is on its way.
    pub(super) async fn drain(&self) {
        let pending = || Some(*self.last_arrival.lock()).filter(|last| *last >= Instant::now());
        while let Some(last) = pending() {
            sleep_until(last + LATENCY).await;
        }
    }

    /// Each run of GC begins with a look at the clock of its repository's store.
    fn exceeds_ration(&self, request: &Request<Bytes>) -> bool {
        let mut ration = self.has_spent_ration.lock();
        let Some(is_spent) = ration.as_mut() else { return false };
        *is_spent &= !target_of(request).starts_with("lake/sales/_braid/clock-");
        let uploads = deleted_by(request).iter().filter(|name| name.contains("/data/")).count();
        uploads > 1 || (uploads == 1 && std::mem::replace(is_spent, true))
    }

    fn serve(&self, request: &Request<Bytes>) -> Response<Bytes> {
        let described = format!("{} {} {:?}", request.method(), request.uri(), deleted_by(request));
        self.log.requests.lock().insert((self.log.begun.elapsed(), described));
        if self.exceeds_ration(request) {
            self.log.count("overload");
            // After a refused batch, each object gets a request of its own.
            return error(if request.method() == "POST" { 403 } else { 503 });
        }
        let mut buckets = self.buckets.lock();
        for name in deleted_by(request) {
            if let Some((_, status)) = self
                .sticks
                .lock()
                .take_if(|(folder, _)| name.contains(*folder) && buckets.objects.contains_key(&name))
            {
                self.log.note(format_args!("{name} cannot be deleted, with status {status}"));
                self.log.count("stuck object");
                buckets.stuck = Some((name, status));
            }
        }
        buckets.serve(request, self.now())
    }

    pub(super) async fn send(self: Arc<Self>, request: Request<Bytes>) -> io::Result<Response<Bytes>> {
        let deletes_trees = deleted_by(&request).iter().any(|name| name.contains("/_lakefs/"));
        if deletes_trees {
            self.deleting.notify_waiters();
        }
        sleep(LATENCY).await;
        if target_of(&request).starts_with("source") && Instant::now() < *self.source_is_busy.lock() {
            self.log.count("overload");
            return Ok(error(503));
        }
        let (is_struck, kind, delay, _pause) = {
            // Requests of one moment come in any order, for example that of a hash table, so none draws after another.
            let mut hasher = DefaultHasher::new();
            (self.seed, self.log.begun.elapsed(), request.method(), request.uri()).hash(&mut hasher);
            let mut random = StdRng::seed_from_u64(hasher.finish());
            (
                random.random_bool(if deletes_trees { 0.4 } else { 0.04 }),
                random.random_range(0..6),
                LATEST.mul_f64(random.random()),
                RetryPause(random.random()),
            )
        };
        if !is_struck || !self.has_faults.load(Ordering::Relaxed) {
            return Ok(self.serve(&request));
        }
        self.log.count(["overload", "lost request", "lost reply", "late request"][kind.min(3)]);
        match kind {
            0 => Ok(error(503)),
            1 => Ok(error(500)),
            2 => Err(io::Error::other(format!("the reply {} was lost", self.serve(&request).status()))),
            _ => {
                if deletes_trees {
                    self.log.note(format_args!("a deletion of trees will arrive in {} s", delay.as_secs()));
                }
                self.last_arrival.lock().clone_from(&(Instant::now() + LATEST));
                tokio::spawn(async move {
                    sleep(delay).await;
                    self.serve(&request);
                });
                if kind == 3 { std::future::pending().await } else { Ok(error(504)) }
            }
        }
    }
}

/// Decides the pause before the SDK retries a request. The SDK draws that from a generator of the thread as soon as the attempt has
/// ended, so it would otherwise depend on all that has drawn from there before, and in which order.
struct RetryPause(u64);

impl Drop for RetryPause {
    fn drop(&mut self) {
        fastrand::seed(self.0);
    }
}
