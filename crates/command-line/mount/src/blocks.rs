//! The data of files, a block at a time: from memory, from the disk, or from the store.

use std::ops::Range;
use std::sync::{Arc, Once};

use braid_client::Object;
use braid_resources::memory_cache::{AsyncCache, CacheBuilder};
use braid_types::{CommitId, Error, IdentityHasher, Result};
use bytes::Bytes;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

use crate::disk_cache::{DiskCache, Key};
use crate::source::Source;

pub(crate) const BLOCK_BYTES: u64 = 4 << 20;
/// Size of the blocks that are kept in memory.
const MEMORY_BYTES: u64 = 128 << 20;
/// Number of blocks that are fetched at once for reads, and ahead of them.
const AT_ONCE: usize = 64;
const AHEAD_AT_ONCE: usize = 32;

pub(crate) struct Blocks {
    source: Source,
    memory: AsyncCache<Key, Bytes, Error>,
    pub(crate) disk: Arc<DiskCache>,
    fetching: Semaphore,
    ahead: Arc<Semaphore>,
    disk_failed: Once,
}

/// Copies of an object share their blocks.
fn key(Object { entry, .. }: &Object, block: u64) -> Key {
    let hasher = IdentityHasher::new()
        .strings(&[&entry.address, &entry.checksum])
        .int64(entry.size as i64)
        .int64(block as i64);
    *hasher.finish().first_chunk().expect("a hash is longer than a key")
}

impl Blocks {
    pub(crate) fn new(source: Source, disk: DiskCache) -> Self {
        let memory = CacheBuilder::new(MEMORY_BYTES).lru();
        Self {
            source,
            memory: memory.weigher(|_, data: &Bytes| 256 + data.len()).build_async(),
            disk: Arc::new(disk),
            fetching: Semaphore::new(AT_ONCE),
            ahead: Arc::new(Semaphore::new(AHEAD_AT_ONCE)),
            disk_failed: Once::new(),
        }
    }

    /// Returns a range within an object.
    pub(crate) async fn read(&self, commit: CommitId, object: &Object, range: Range<u64>) -> Result<Bytes> {
        let mut pieces = Vec::new();
        for block in range.start / BLOCK_BYTES..range.end.div_ceil(BLOCK_BYTES) {
            let first = block * BLOCK_BYTES;
            let within = range.start.saturating_sub(first)..(range.end - first).min(BLOCK_BYTES);
            pieces.push(self.piece(commit, object, block, within).await?);
        }
        Ok(if pieces.len() == 1 { pieces.remove(0) } else { pieces.concat().into() })
    }

    async fn piece(
        &self,
        commit: CommitId,
        object: &Object,
        block: u64,
        within: Range<u64>,
    ) -> Result<Bytes> {
        let (key, slice) = (key(object, block), within.start as usize..within.end as usize);
        if let Some(data) = self.memory.get(&key).await {
            return Ok(data.slice(slice));
        }
        let disk = Arc::clone(&self.disk);
        match spawn_blocking(move || disk.read(&key, within)).await {
            Ok(Some(data)) => Ok(data),
            _ => Ok(self.fetch(commit, object, block).await?.slice(slice)),
        }
    }

    /// Fetches a block once, however many ask for it.
    async fn fetch(&self, commit: CommitId, object: &Object, block: u64) -> Result<Bytes> {
        let (key, first) = (key(object, block), block * BLOCK_BYTES);
        let load = async {
            let _fetching = self.fetching.acquire().await;
            let data =
                self.source.read(commit, object, first..object.entry.size.min(first + BLOCK_BYTES)).await?;
            let (disk, kept) = (Arc::clone(&self.disk), data.clone());
            if let Ok(Err(error)) = spawn_blocking(move || disk.write(key, &kept)).await {
                self.disk_failed.call_once(
                    || tracing::warn!(%error, "the cache cannot be written, so data is fetched again"),
                );
            }
            Ok(data)
        };
        self.memory.try_get_with(&key, Box::pin(load)).await
    }

    /// Fetches a block in the background, if there is room. A failure is left to the read that needs the block.
    pub(crate) fn fetch_ahead(self: &Arc<Self>, commit: CommitId, object: &Arc<Object>, block: u64) {
        let key = key(object, block);
        if object.entry.size == 0 || self.memory.contains_key(&key) || self.disk.has(&key) {
            return;
        }
        let Ok(room) = Arc::clone(&self.ahead).try_acquire_owned() else { return };
        let (blocks, object) = (Arc::clone(self), Arc::clone(object));
        tokio::spawn(async move { drop((blocks.fetch(commit, &object, block).await, room)) });
    }
}
