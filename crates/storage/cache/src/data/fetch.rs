//! Fetching the blocks that are not on the disk. Concurrent readers of a block share one fetch, and adjacent blocks one request.

use std::collections::{HashMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_objects::Stores;
use braid_retry::Retries;
use braid_types::{Code, Error, Random, Reason, RetryPolicy};
use futures::channel::oneshot::{self, Receiver, Sender};
use futures::future::Shared;
use futures::{FutureExt, TryStreamExt};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::disk::Disk;
use super::object::{BlockId, Identified};
use super::peers::Peer;
use super::store::read_blocks;
use super::worker::{Block, Blocks};

/// The most fetches from the object store at a time.
const STORE_REQUESTS: usize = 64;

const STORE_RETRIES: RetryPolicy = RetryPolicy {
    attempts: 7,
    first_delay: Duration::from_millis(32),
    longest_delay: Duration::from_secs(1),
};

/// Where missing blocks come from, and whether they stay.
#[derive(Debug, Clone)]
pub(super) struct Route {
    /// The worker to ask before the object store.
    pub(super) peer: Option<Arc<Peer>>,
    pub(super) keeps: bool,
    /// Whether a block on the disk counts.
    pub(super) reads_disk: bool,
}

/// A block that is being fetched.
#[derive(Clone)]
pub(super) struct Flight(Shared<Receiver<Result<Block, Error>>>);

/// A block, and whether another worker is asked for it. What workers ask of each other joins only fetches from the object store,
/// so two that take each other for the owner do not wait for each other.
type FlightKey = (BlockId, bool);

pub(super) struct Fetcher {
    stores: Arc<dyn Stores>,
    disk: Arc<Disk>,
    random: Arc<dyn Random>,
    flights: Mutex<HashMap<FlightKey, Flight>>,
    store_requests: Semaphore,
}

/// Adjacent blocks that one task fetches. It goes on when their readers are gone.
struct Run {
    fetcher: Arc<Fetcher>,
    object: Arc<Identified>,
    route: Route,
    missing: VecDeque<(BlockId, Sender<Result<Block, Error>>)>,
}

/// Counts a block by where it was found.
pub(super) fn count_block(from: &'static str) {
    metrics::counter!("braid_data_cache_blocks_total", "from" => from).increment(1);
}

impl Route {
    /// The route of an owner.
    pub(super) const STORE: Self = Self { peer: None, keeps: true, reads_disk: true };

    /// The route of a worker that may have missed an erasure.
    pub(super) const PAST_DISK: Self = Self { peer: None, keeps: false, reads_disk: false };

    fn key(&self, block: BlockId) -> FlightKey {
        (block, self.peer.is_some())
    }
}

impl Flight {
    pub(super) async fn arrival(self) -> Result<Block, Error> {
        let interrupted = |_| Error::new(Code::Unavailable, "data cache", "a fetch was interrupted");
        self.0.await.map_err(interrupted)?
    }
}

impl Fetcher {
    pub(super) fn new(stores: Arc<dyn Stores>, disk: Arc<Disk>, random: Arc<dyn Random>) -> Self {
        Self {
            stores,
            disk,
            random,
            flights: Mutex::default(),
            store_requests: Semaphore::new(STORE_REQUESTS),
        }
    }

    /// Begins to fetch those of `blocks` that are neither on the disk nor under way. Returns each block with its flight, or with
    /// none if it is on the disk.
    pub(super) fn begin(
        self: &Arc<Self>,
        object: &Arc<Identified>,
        blocks: Range<u64>,
        route: &Route,
    ) -> Vec<(BlockId, Option<Flight>)> {
        let (mut found, mut runs) = (Vec::new(), Vec::<VecDeque<(BlockId, _)>>::new());
        // A block is on the disk before its flight ends, so under this lock it is in one of them or must be fetched.
        let mut flights = self.flights.lock();
        for block in blocks.map(|number| object.block(number)) {
            let flight = flights.get(&route.key(block)).cloned().inspect(|_| count_block("shared"));
            if flight.is_some() || (route.reads_disk && self.disk.contains(block)) {
                found.push((block, flight));
                continue;
            }
            let (sender, receiver) = oneshot::channel();
            let flight = Flight(receiver.shared());
            flights.insert(route.key(block), flight.clone());
            found.push((block, Some(flight)));
            match runs.last_mut() {
                Some(run) if run.back().is_some_and(|(last, _)| last.number + 1 == block.number) => {
                    run.push_back((block, sender));
                }
                _ => runs.push(VecDeque::from([(block, sender)])),
            }
        }
        drop(flights);
        for missing in runs {
            let (fetcher, object, route) = (Arc::clone(self), Arc::clone(object), route.clone());
            tokio::spawn(Run { fetcher, object, route, missing }.fetch());
        }
        found
    }
}

impl Run {
    async fn fetch(mut self) {
        if let Some(peer) = self.route.peer.clone().filter(|peer| peer.health.is_good()) {
            let Err(error) = self.fetch_from(&peer).await else { return peer.health.succeeded() };
            // The store may still have an imported original.
            if error.reason() == Some(Reason::Erased) {
                return self.fail(&error);
            }
            metrics::counter!("braid_data_cache_faults_total", "kind" => "worker").increment(1);
            tracing::debug!(worker = peer.name, %error, "a worker did not send blocks");
            if error.is_retryable() {
                peer.health.failed();
            }
        }
        let mut retries = Retries::new(STORE_RETRIES, Arc::clone(&self.fetcher.random));
        while let Err(error) = self.fetch_from_store().await {
            if let Err(error) = retries.after(error).await {
                return self.fail(&error);
            }
        }
    }

    fn fail(&mut self, error: &Error) {
        while !self.missing.is_empty() {
            self.deliver(Err(error.clone()));
        }
    }

    async fn fetch_from(&mut self, peer: &Peer) -> Result<(), Error> {
        let blocks = peer.worker.read(&self.object.object, self.numbers()).await?;
        self.receive(blocks, "worker").await
    }

    async fn fetch_from_store(&mut self) -> Result<(), Error> {
        let fetcher = Arc::clone(&self.fetcher);
        let _turn = fetcher.store_requests.acquire().await;
        let blocks = read_blocks(&*fetcher.stores, &self.object.object, &self.numbers()).await?;
        self.receive(blocks, "store").await
    }

    async fn receive(&mut self, mut blocks: Blocks, from: &'static str) -> Result<(), Error> {
        while let Some(&(id, _)) = self.missing.front() {
            let block = blocks.try_next().await?.filter(|block| block.content.len() as u64 == id.bytes);
            let cut = || Error::new(Code::Unavailable, &self.object.object.address, "a block was cut short");
            let block = block.ok_or_else(cut)?;
            count_block(from);
            if self.route.keeps && block.may_keep {
                self.fetcher.disk.keep(id, block.content.clone()).await;
            }
            self.deliver(Ok(block));
        }
        // A stream that is dropped before its end counts as a cancelled request.
        let _ = blocks.try_next().await;
        Ok(())
    }

    fn numbers(&self) -> Range<u64> {
        let first = self.missing.front().map_or(0, |(block, _)| block.number);
        first..first + self.missing.len() as u64
    }

    /// Ends the flight of the first missing block.
    fn deliver(&mut self, result: Result<Block, Error>) {
        if let Some((block, readers)) = self.missing.pop_front() {
            self.fetcher.flights.lock().remove(&self.route.key(block));
            // They may be gone.
            let _ = readers.send(result);
        }
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        let mut flights = self.fetcher.flights.lock();
        for (block, _) in &self.missing {
            flights.remove(&self.route.key(*block));
        }
    }
}
