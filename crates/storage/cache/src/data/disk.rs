//! Blocks on a local disk, one in each file.
//!
//! A file is named by its block, so the index is rebuilt from names alone. It holds the content, a checksum that also covers the
//! name, and a format byte. Nothing is synced: what a crash tears fails its checksum, and is fetched again.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_types::Time;
use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use tokio::task::spawn_blocking;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::block_files::{name, retain, shard};
use super::eviction::Eviction;
use super::object::BlockId;
use super::tombstones::Tombstones;

const FORMAT: u8 = 1;
const TRAILER_BYTES: usize = 9;

/// The blocks in a folder.
#[derive(Debug)]
pub(super) struct Disk {
    folder: PathBuf,
    index: Mutex<Eviction>,
    is_failing: AtomicBool,
    /// What may not be written.
    pub(super) tombstones: Tombstones,
    /// Shared by each write, from its look at the tombstones to its end.
    writing: RwLock<()>,
    /// The number of tombstones at the start of the last purge that succeeded. It is locked during a purge.
    purged: Arc<tokio::sync::Mutex<usize>>,
}

impl Disk {
    /// Opens a folder with what an earlier process left in it. Blocks the thread.
    pub(super) fn open(folder: PathBuf, limit: u64) -> io::Result<Self> {
        let disk = Self {
            folder,
            index: Mutex::new(Eviction::new(limit)),
            is_failing: AtomicBool::new(false),
            tombstones: Tombstones::default(),
            writing: RwLock::new(()),
            purged: Arc::default(),
        };
        (0..=u8::MAX).try_for_each(|number| create_folder(&shard(&disk.folder, number)))?;
        retain(&disk.folder, |block| {
            disk.add(block);
            true
        })?;
        metrics::gauge!("braid_data_cache_limit_bytes").set(limit as f64);
        show_size(&disk.index.lock());
        Ok(disk)
    }

    pub(super) fn contains(&self, block: BlockId) -> bool {
        self.index.lock().contains(block)
    }

    /// Records that a reader took a block.
    pub(super) fn note_read(&self, block: BlockId, now: Time) {
        self.index.lock().read(block, now);
    }

    /// Delays the eviction of a block.
    pub(super) fn refresh(&self, block: BlockId) {
        self.index.lock().refresh(block);
    }

    /// Returns a block's content. One that is gone or damaged is forgotten.
    pub(super) async fn read(self: &Arc<Self>, block: BlockId) -> Option<Bytes> {
        let disk = Arc::clone(self);
        spawn_blocking(move || disk.read_or_forget(block)).await.ok()?
    }

    /// Keeps a block, if the disk takes it and its data is not erased.
    pub(super) async fn keep(self: &Arc<Self>, block: BlockId, content: Bytes) {
        let disk = Arc::clone(self);
        // It fails only while the process ends.
        let _ = spawn_blocking(move || disk.write_and_add(block, &content)).await;
    }

    /// Deletes the files of all erased data. It goes on when its caller is gone.
    pub(super) async fn purge(self: &Arc<Self>) -> io::Result<()> {
        let mut purged = Arc::clone(&self.purged).lock_owned().await;
        let count = self.tombstones.count();
        if *purged == count {
            return Ok(());
        }
        let disk = Arc::clone(self);
        spawn_blocking(move || disk.delete_erased().map(|()| *purged = count)).await?
    }

    /// Goes by the folder, because the index forgets a file that could not be deleted.
    fn delete_erased(&self) -> io::Result<()> {
        // Wait for the writes that have not seen the newest tombstones.
        drop(self.writing.write());
        retain(&self.folder, |block| {
            let is_erased = self.tombstones.get(block.data).is_some();
            if is_erased {
                self.forget(block);
            }
            !is_erased
        })
    }

    fn read_or_forget(&self, block: BlockId) -> Option<Bytes> {
        let path = self.path(block);
        let error = match read_file(&path, block) {
            Ok(content) => return Some(content),
            Err(error) => error,
        };
        // A block can be evicted between a look at the index and the read.
        if error.kind() != ErrorKind::NotFound {
            metrics::counter!("braid_data_cache_faults_total", "kind" => "damaged").increment(1);
            tracing::warn!(file = %path.display(), %error, "a cached block cannot be used, and is fetched again");
        }
        self.forget(block);
        self.delete(block);
        None
    }

    fn forget(&self, block: BlockId) {
        let mut index = self.index.lock();
        index.remove(block);
        show_size(&index);
    }

    fn write_and_add(&self, block: BlockId, content: &[u8]) {
        let _writing = self.writing.read();
        if self.tombstones.get(block.data).is_some() {
            return;
        }
        let path = self.path(block);
        // The folder may have been removed, to empty the cache.
        let again =
            |_| create_folder(path.parent().unwrap_or(&self.folder)).and_then(|()| File::create(&path));
        let written = File::create(&path).or_else(again).and_then(|mut file| {
            file.write_all(content)?;
            file.write_all(&trailer(block, content))
        });
        let was_failing = self.is_failing.swap(written.is_err(), Ordering::Relaxed);
        let Err(error) = written else { return self.add(block) };
        metrics::counter!("braid_data_cache_faults_total", "kind" => "unwritten").increment(1);
        if !was_failing {
            tracing::warn!(
                folder = %self.folder.display(), %error,
                "data cannot be cached, and is passed on from the object store: free some space, or lower --data-cache-bytes"
            );
        }
        self.delete(block);
    }

    fn add(&self, block: BlockId) {
        let mut index = self.index.lock();
        let evicted = index.insert(block);
        show_size(&index);
        drop(index);
        metrics::counter!("braid_data_cache_evictions_total").increment(evicted.len() as u64);
        evicted.into_iter().for_each(|block| self.delete(block));
    }

    fn delete(&self, block: BlockId) {
        // A file that stays is found at the next start.
        let _ = fs::remove_file(self.path(block));
    }

    fn path(&self, block: BlockId) -> PathBuf {
        shard(&self.folder, block.object.0[0] ^ block.number as u8).join(name(block))
    }
}

fn create_folder(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

fn show_size(index: &Eviction) {
    metrics::gauge!("braid_data_cache_bytes").set(index.bytes() as f64);
}

fn trailer(block: BlockId, content: &[u8]) -> [u8; TRAILER_BYTES] {
    let mut trailer = [FORMAT; TRAILER_BYTES];
    trailer[..8].copy_from_slice(&xxh3_64_with_seed(content, xxh3_64(name(block).as_bytes())).to_be_bytes());
    trailer
}

fn read_file(path: &Path, block: BlockId) -> io::Result<Bytes> {
    let file = Bytes::from(fs::read(path)?);
    match file.split_last_chunk::<TRAILER_BYTES>() {
        Some((content, found))
            if content.len() as u64 == block.bytes && *found == trailer(block, content) =>
        {
            Ok(file.slice(..content.len()))
        }
        _ => Err(io::Error::new(ErrorKind::InvalidData, "its checksum or its format is wrong")),
    }
}
