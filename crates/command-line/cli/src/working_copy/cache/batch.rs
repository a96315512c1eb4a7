//! A batch of the file cache on the disk. Its name and the names of its files say all that a listing needs.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use braid_types::{CommitId, IdentityHasher, Random, RepositoryName, Time};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::working_copy::version::ContentKey;

/// The note with the commit that the files are of, and the full paths of their objects.
const ORIGINS_NOTE: &str = "origins";

const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// The working copy that has filled a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BatchOwner {
    /// A hash of the server and the repository.
    pub(super) repository: u64,
    /// A hash of the folder's path.
    pub(super) copy: u64,
}

impl BatchOwner {
    pub(super) fn new(server: &str, repository: &RepositoryName, folder: &Path) -> Self {
        let copy = shorten(IdentityHasher::new().bytes(folder.as_os_str().as_bytes()));
        Self { repository: hash_repository(server, repository), copy }
    }
}

pub(super) fn hash_repository(server: &str, repository: &RepositoryName) -> u64 {
    shorten(IdentityHasher::new().string(server).string(repository.as_str()))
}

fn shorten(hasher: IdentityHasher) -> u64 {
    u64::from_be_bytes(*hasher.finish().first_chunk().expect("a hash has 32 bytes"))
}

/// The files that one update has taken out of its folder.
#[derive(Debug)]
pub(super) struct CacheBatch {
    pub(super) folder: PathBuf,
    /// In Unix seconds.
    pub(super) made: i64,
    pub(super) owner: BatchOwner,
}

/// A file of a batch.
#[derive(Debug, Clone, Copy)]
pub(super) struct CachedFile {
    pub(super) key: ContentKey,
    pub(super) size: u64,
    /// The CRC that it had when it left the folder.
    pub(super) crc: u64,
    /// Its place among the paths of the batch's origins.
    pub(super) number: usize,
}

impl CachedFile {
    fn parse(name: &str) -> Option<Self> {
        let mut parts = name.splitn(4, '-');
        Some(Self {
            key: ContentKey(u128::from_str_radix(parts.next()?, 16).ok()?),
            size: parts.next()?.parse().ok()?,
            crc: u64::from_str_radix(parts.next()?, 16).ok()?,
            number: parts.next()?.parse().ok()?,
        })
    }
}

impl CacheBatch {
    /// Returns `None` if `folder` does not have the name of a batch.
    pub(super) fn parse(folder: PathBuf) -> Option<Self> {
        let name = folder.file_name()?.to_str().filter(|name| name.len() == 64)?;
        let read = |index: usize| u64::from_str_radix(name.get(index * 16..(index + 1) * 16)?, 16).ok();
        let (made, owner) =
            (read(0)? / NANOS_PER_SECOND, BatchOwner { repository: read(1)?, copy: read(2)? });
        Some(Self { folder, made: made.cast_signed(), owner })
    }

    pub(super) fn list_files(&self) -> Vec<CachedFile> {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        entries.filter_map(|entry| CachedFile::parse(entry.file_name().to_str()?)).collect()
    }

    pub(super) fn locate(&self, CachedFile { key, size, crc, number }: &CachedFile) -> PathBuf {
        self.folder.join(format!("{:032x}-{size}-{crc:016x}-{number}", key.0))
    }

    /// Deletes a file, unless another command was faster.
    pub(super) fn remove_file(&self, file: &CachedFile) {
        let _ = fs::remove_file(self.locate(file));
    }

    pub(super) fn remove(&self) -> io::Result<()> {
        match fs::remove_dir_all(&self.folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }

    pub(super) fn is_being_filled(&self) -> bool {
        File::open(&self.folder)
            .is_ok_and(|folder| matches!(folder.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }

    /// Returns the commit that the files are of, and the full paths of their objects.
    pub(super) fn read_origins(&self) -> Option<(CommitId, Vec<String>)> {
        let (commit, paths): (String, Vec<String>) = self.read_note(ORIGINS_NOTE)?;
        Some((commit.parse().ok()?, paths))
    }

    pub(super) fn write_origins(&self, commit: &CommitId, paths: &[String]) -> io::Result<()> {
        self.write_note(ORIGINS_NOTE, &(commit.to_hex(), paths))
    }

    /// Reads a JSON file beside the cached ones. Returns `None` if it is missing or damaged.
    pub(super) fn read_note<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        serde_json::from_slice(&fs::read(self.folder.join(name)).ok()?).ok()
    }

    pub(super) fn write_note(&self, name: &str, note: &impl Serialize) -> io::Result<()> {
        fs::write(self.folder.join(name), serde_json::to_vec(note)?)
    }
}

/// A new batch. Its lock tells other commands that more files will come.
pub(super) struct FillingBatch {
    pub(super) batch: CacheBatch,
    lock: File,
}

impl FillingBatch {
    /// Creates a batch in the folder of the cache.
    pub(super) fn create(
        cache: &Path,
        owner: BatchOwner,
        now: Time,
        random: &dyn Random,
    ) -> io::Result<Self> {
        let nanos =
            now.seconds.unsigned_abs().saturating_mul(NANOS_PER_SECOND).saturating_add(now.nanos.into());
        let unique = hex::encode(random.bytes::<8>());
        let folder = cache.join(format!("{nanos:016x}{:016x}{:016x}{unique}", owner.repository, owner.copy));
        fs::create_dir(&folder)?;
        let lock = File::open(&folder)?;
        // On a file system without locks, another command may remove the batch while it is empty.
        let _ = lock.lock();
        Ok(Self { batch: CacheBatch { folder, made: now.seconds, owner }, lock })
    }
}

impl Drop for FillingBatch {
    fn drop(&mut self) {
        // A child process that is being started would keep the lock for a moment.
        let _ = self.lock.unlock();
    }
}
