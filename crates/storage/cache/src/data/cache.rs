//! A worker's read-through cache of objects' data.

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::Stores;
use braid_types::{Clock, Code, Error, Random};
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use parking_lot::RwLock;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::block_files;
use super::disk::Disk;
use super::fetch::{Fetcher, Flight, Route, count_block};
use super::lease::Lease;
use super::object::{BLOCK_BYTES, BlockId, DataObject, EXTENT_BLOCKS, Identified, PIECE_BLOCKS};
use super::peers::Peers;
use super::read_ahead::ReadAhead;
use super::tombstone_pages::TombstonePage;
use super::worker::{Block, Blocks, DataWorker, WarmedBlocks};

/// The most fetched blocks that wait in memory for all readers together. Beyond it, each reader gets one block at a time.
const AHEAD_BLOCKS: usize = 256;

/// Place and size of the cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataCacheOptions {
    /// A folder on a local disk that no other process uses.
    pub folder: PathBuf,
    /// Its size limit in bytes.
    pub limit_bytes: u64,
}

/// A client's read of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reading {
    /// The bytes, within the object.
    pub span: Range<u64>,
    /// Whether the client may want far less than that.
    pub may_hang_up: bool,
    /// The extent for which a node chose this worker.
    pub extent: u64,
}

/// How far a worker is with a node's tombstones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SyncProgress {
    /// It has all of them, none of their data is on its disk, and its lease is renewed.
    pub is_confirmed: bool,
    /// The index of a page that it lacks.
    pub missing_page: Option<usize>,
    /// What the node must hand back with its next call.
    pub mark: u64,
}

/// The cache. Clones share it.
#[derive(Clone)]
pub struct DataCache(Arc<Core>);

struct Core {
    limit_bytes: u64,
    disk: Arc<Disk>,
    lease: Lease,
    fetcher: Arc<Fetcher>,
    peers: RwLock<Peers>,
    ahead: Arc<Semaphore>,
    clock: Arc<dyn Clock>,
}

impl DataCache {
    /// Opens the cache, with what an earlier process left on the disk. Misses are read from `stores`.
    ///
    /// # Errors
    /// If the folder cannot be used.
    #[boxed]
    pub async fn open(
        options: DataCacheOptions,
        stores: Arc<dyn Stores>,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Result<Self, Error> {
        let DataCacheOptions { folder, limit_bytes } = options;
        let failed = |error: std::io::Error| Error::new(Code::Internal, "data cache", error.to_string());
        let opened = tokio::task::spawn_blocking(move || Disk::open(folder, limit_bytes)).await;
        let disk = Arc::new(opened.map_err(|error| failed(error.into()))?.map_err(failed)?);
        let lease = Lease::new(u64::from_be_bytes(random.bytes()));
        let fetcher = Arc::new(Fetcher::new(stores, Arc::clone(&disk), random));
        let (peers, ahead) = (RwLock::new(Peers::none()), Arc::new(Semaphore::new(AHEAD_BLOCKS)));
        Ok(Self(Arc::new(Core { limit_bytes, disk, lease, fetcher, peers, ahead, clock })))
    }

    /// Deletes the blocks in the folder of a cache that is no longer opened, since no erasure would reach them. Blocks the thread.
    ///
    /// # Errors
    /// If any may be left.
    pub fn discard(folder: &Path) -> std::io::Result<()> {
        block_files::retain(folder, |_| false)
    }

    /// Adds a page of a node's tombstones. Once it has the pages of all `digests`, it deletes their data and renews its lease.
    ///
    /// # Errors
    /// If erased data may be left on the disk.
    #[boxed]
    pub async fn sync_tombstones(
        &self,
        digests: &[[u8; 16]],
        page: &TombstonePage,
        mark: Option<u64>,
    ) -> Result<SyncProgress, Error> {
        let Core { disk, lease, .. } = &*self.0;
        disk.tombstones.add(page);
        let missing_page = disk.tombstones.missing(digests);
        if missing_page.is_none() {
            disk.purge().await.map_err(|error| {
                let message = format!("erased data cannot be deleted from the worker's --cache-dir: {error}");
                Error::new(Code::Internal, "data cache", message)
            })?;
        }
        let is_confirmed = missing_page.is_none() && mark.is_some_and(|mark| lease.renew(mark));
        Ok(SyncProgress { is_confirmed, missing_page, mark: lease.mark() })
    }

    /// Decides whether a read may begin. Without a lease, it first waits a few seconds for a node.
    ///
    /// # Errors
    /// If the data is erased, or is imported and may be erased.
    #[boxed]
    pub async fn admit(&self, object: &DataObject) -> Result<(), Error> {
        if object.is_own {
            self.0.lease.wait().await;
        }
        self.0.check(&Identified::new(object.clone())).await
    }

    /// Returns the size limit.
    pub fn limit_bytes(&self) -> u64 {
        self.0.limit_bytes
    }

    /// Sets the names of all workers that cache data, and which of them this one is.
    pub fn set_peers(
        &self,
        own_name: &str,
        names: &[String],
        connect: impl Fn(&str) -> Option<Arc<dyn DataWorker>>,
    ) {
        let mut peers = self.0.peers.write();
        *peers = peers.changed(own_name, names, connect);
    }

    /// Returns the number of other workers that it knows.
    pub fn peers(&self) -> usize {
        self.0.peers.read().count()
    }

    /// Streams bytes to a client. What is not on the disk comes from its first owner, else from the object store.
    pub fn read(&self, object: DataObject, reading: Reading) -> BoxStream<'static, Result<Bytes, Error>> {
        let Reading { span, may_hang_up, extent } = reading;
        if span.is_empty() {
            return stream::empty().boxed();
        }
        let blocks = span.start / BLOCK_BYTES..span.end.div_ceil(BLOCK_BYTES);
        let mut at = blocks.start * BLOCK_BYTES;
        let cut = move |Block { content, .. }| {
            let part = span.start.saturating_sub(at) as usize..content.len().min((span.end - at) as usize);
            at += BLOCK_BYTES;
            content.slice(part)
        };
        self.blocks(object, ReadAhead::new(blocks, may_hang_up), Some(extent)).map_ok(cut).boxed()
    }

    /// Streams a piece of an object to another worker, from the disk or the object store.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if the blocks are too many, or beyond the object.
    pub fn read_piece(&self, object: DataObject, blocks: Range<u64>) -> Result<Blocks, Error> {
        check_piece(&object, &blocks)?;
        Ok(self.blocks(object, ReadAhead::new(blocks, false), None))
    }

    /// Loads a piece of an object from the object store, as far as it is not on the disk.
    ///
    /// # Errors
    /// Those of [`read_piece`](Self::read_piece), of [`admit`](Self::admit), and of the object store.
    #[boxed]
    pub async fn warm(&self, object: DataObject, blocks: Range<u64>) -> Result<WarmedBlocks, Error> {
        check_piece(&object, &blocks)?;
        self.admit(&object).await?;
        let route = if self.0.lease.is_held() { Route::STORE } else { Route::PAST_DISK };
        let mut warmed = WarmedBlocks { fetched_bytes: 0, are_kept: true };
        for (block, flight) in self.0.fetcher.begin(&Arc::new(Identified::new(object)), blocks, &route) {
            match flight {
                Some(flight) => warmed.fetched_bytes += flight.arrival().await?.content.len() as u64,
                None => self.0.disk.refresh(block),
            }
            warmed.are_kept &= self.0.disk.contains(block);
        }
        Ok(warmed)
    }

    fn blocks(&self, object: DataObject, plan: ReadAhead, chosen_for: Option<u64>) -> Blocks {
        let (cache, object) = (Arc::clone(&self.0), Arc::new(Identified::new(object)));
        let reader = Reader { cache, object, chosen_for, plan, begun: VecDeque::new() };
        stream::try_unfold(reader, |mut reader| async move {
            Ok(reader.next().await?.map(|block| (block, reader)))
        })
        .boxed()
    }
}

impl Core {
    /// Refuses erased data. Without a lease the object store decides, but it keeps an imported original after its erasure.
    async fn check(&self, Identified { object, data, .. }: &Identified) -> Result<(), Error> {
        let can_tell = object.is_own || self.lease.wait().await;
        match self.disk.tombstones.get(*data) {
            Some(tombstone) => Err(tombstone.error(&object.address)),
            None if can_tell => Ok(()),
            None => {
                let message = "no node has told this worker lately what is erased: ask for a new URL";
                Err(Error::new(Code::Unavailable, "data cache", message))
            }
        }
    }
}

impl fmt::Debug for DataCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DataCache").finish_non_exhaustive()
    }
}

fn check_piece(object: &DataObject, blocks: &Range<u64>) -> Result<(), Error> {
    if !blocks.is_empty() && blocks.end <= object.blocks() && blocks.end - blocks.start <= PIECE_BLOCKS {
        return Ok(());
    }
    let message = format!("blocks {blocks:?} are no piece of an object of {} bytes", object.size);
    Err(Error::new(Code::InvalidArgument, &object.address, message))
}

/// One read, block by block.
struct Reader {
    cache: Arc<Core>,
    object: Arc<Identified>,
    /// The extent for which a node chose this worker; `None` if another worker reads.
    chosen_for: Option<u64>,
    plan: ReadAhead,
    /// The next blocks, each with its flight and its share of the memory, unless it is on the disk.
    begun: VecDeque<(BlockId, Option<Flight>, Option<OwnedSemaphorePermit>)>,
}

impl Reader {
    async fn next(&mut self) -> Result<Option<Block>, Error> {
        self.cache.check(&self.object).await?;
        let block = self.next_block().await;
        // An erasure during a fetch overrules both its data and its error.
        self.cache.check(&self.object).await?;
        block
    }

    async fn next_block(&mut self) -> Result<Option<Block>, Error> {
        self.read_ahead();
        let Some((id, mut flight, _memory)) = self.begun.pop_front() else { return Ok(None) };
        let block = loop {
            if let Some(flight) = flight {
                break flight.arrival().await?;
            }
            if self.cache.lease.is_held()
                && let Some(content) = self.cache.disk.read(id).await
            {
                count_block("disk");
                break Block { content, may_keep: true };
            }
            flight = self.begin(id.number..id.number + 1).remove(0).1;
        };
        self.cache.disk.note_read(id, self.cache.clock.now());
        self.plan.take();
        Ok(Some(block))
    }

    fn read_ahead(&mut self) {
        while let Some(mut piece) = self.plan.piece() {
            let blocks = (piece.end - piece.start) as u32;
            let mut memory = Arc::clone(&self.cache.ahead).try_acquire_many_owned(blocks).ok();
            match memory {
                None if !self.begun.is_empty() => return,
                None => piece.end = piece.start + 1,
                Some(_) => {}
            }
            self.plan.begin(piece.end - piece.start);
            for (block, flight) in self.begin(piece) {
                let share = memory.as_mut().filter(|_| flight.is_some()).and_then(|memory| memory.split(1));
                self.begun.push_back((block, flight, share));
            }
        }
    }

    fn begin(&self, piece: Range<u64>) -> Vec<(BlockId, Option<Flight>)> {
        let route = self.route(piece.start / EXTENT_BLOCKS);
        self.cache.fetcher.begin(&self.object, piece, &route)
    }

    /// Another worker's extent passes through here and is not kept, unless a node chose this worker for it.
    fn route(&self, extent: u64) -> Route {
        if !self.cache.lease.is_held() {
            return Route::PAST_DISK;
        }
        let Some(chosen_for) = self.chosen_for else { return Route::STORE };
        let peer = self.cache.peers.read().owner(self.object.id, extent);
        Route { keeps: peer.is_none() || extent == chosen_for, peer, reads_disk: true }
    }
}
