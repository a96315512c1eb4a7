//! The file cache: the files that updates have taken out of a user's working copies, so that a switch back downloads nothing.
//!
//! Each update fills one *batch*, a folder with the files that it has deleted or replaced. They are renamed into it and out of it, so
//! a file is never in the cache and in a working copy at once. Only the working copy that has filled a batch takes from it, but any
//! command may delete from it. Nothing is synced, and commands do not wait for each other: a file that is gone, or does not have the
//! CRC in its name, is downloaded.

mod batch;
mod erased;
mod intake;

use std::fs::{self, DirBuilder, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use braid_ignores::CACHED_FILES_FOLDER;
use braid_types::Time;
use rustix::process::geteuid;

use self::batch::{CacheBatch, CachedFile};
pub(crate) use self::intake::Intake;

/// The least that a file counts for. It bounds the number of files, which each update lists.
const MIN_FILE_BYTES: u64 = 16 << 10;

const MAX_BATCHES: usize = 1_000;

/// A batch that nobody asks the server about any more may have erased data, so none stays for ever.
const MAX_AGE_SECONDS: i64 = 30 * 24 * 60 * 60;

/// All batches with their files, newest first.
type CacheListing = Vec<(CacheBatch, Vec<CachedFile>)>;

/// The file cache of a user. Its methods that are not `async` block the thread.
#[derive(Debug, Clone)]
pub(crate) struct FileCache {
    pub(crate) folder: PathBuf,
    pub(crate) max_bytes: u64,
    /// The endpoints of the server that this command calls.
    server: String,
}

/// A number of cached files, and their size.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CacheUsage {
    pub(crate) files: u64,
    pub(crate) bytes: u64,
}

impl CacheUsage {
    fn of(listing: &CacheListing) -> Self {
        let files = listing.iter().flat_map(|(_, files)| files);
        files.fold(Self::default(), |sum, file| Self {
            files: sum.files + 1,
            bytes: sum.bytes.saturating_add(file.size),
        })
    }
}

impl FileCache {
    /// Describes the cache in the user's cache folder.
    pub(crate) fn new(cache_folder: &Path, max_bytes: u64, server: String) -> Self {
        Self { folder: cache_folder.join(CACHED_FILES_FOLDER), max_bytes, server }
    }

    pub(crate) fn measure(&self) -> io::Result<CacheUsage> {
        Ok(CacheUsage::of(&self.list_files()?))
    }

    /// Deletes all files, and returns what they were.
    pub(crate) fn clear(&self) -> io::Result<CacheUsage> {
        let listing = self.list_files()?;
        listing.iter().try_for_each(|(batch, _)| batch.remove())?;
        Ok(CacheUsage::of(&listing))
    }

    /// Deletes the oldest files until the others are within the bounds.
    pub(crate) fn trim(&self, now: Time) -> io::Result<()> {
        let listing = self.list_files()?;
        let limit = self.compute_limit(read_free_bytes(&self.folder), CacheUsage::of(&listing), 0);
        evict(&listing, limit, now, |_, _| false);
        Ok(())
    }

    /// Returns the bound, given that the folder is about to take `needed` bytes of the disk. The cache leaves as much free as it takes.
    fn compute_limit(&self, free: u64, usage: CacheUsage, needed: u64) -> u64 {
        self.max_bytes.min(free.saturating_add(usage.bytes).saturating_sub(needed) / 2)
    }

    fn create_folder(&self) -> io::Result<()> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.folder)
    }

    /// Returns the batches, newest first. Makes the folder private, and fails if it is another user's.
    fn list_batches(&self) -> io::Result<Vec<CacheBatch>> {
        let found = match fs::metadata(&self.folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            found => found?,
        };
        if found.uid() != geteuid().as_raw() {
            return Err(io::Error::other("it belongs to another user"));
        }
        if found.mode() & 0o077 != 0 {
            fs::set_permissions(&self.folder, Permissions::from_mode(0o700))?;
        }
        let mut folders: Vec<PathBuf> =
            fs::read_dir(&self.folder)?.flatten().map(|entry| entry.path()).collect();
        folders.sort();
        Ok(folders.into_iter().rev().filter_map(CacheBatch::parse).collect())
    }

    fn list_files(&self) -> io::Result<CacheListing> {
        let with_files = |batch: CacheBatch| {
            let files = batch.list_files();
            (batch, files)
        };
        Ok(self.list_batches()?.into_iter().map(with_files).collect())
    }
}

/// Takes the space of a file out of `room`, and returns whether it fits.
fn reserve_room(room: &mut u64, size: u64) -> bool {
    let Some(left) = room.checked_sub(size.max(MIN_FILE_BYTES)) else { return false };
    *room = left;
    true
}

/// Deletes all files but the newest that fit into `room`. One that `is_wanted` is about to leave, and takes no room.
fn evict(
    listing: &CacheListing,
    mut room: u64,
    now: Time,
    is_wanted: impl Fn(&CacheBatch, &CachedFile) -> bool,
) {
    for (index, (batch, files)) in listing.iter().enumerate() {
        let may_stay = index < MAX_BATCHES && now.seconds - batch.made <= MAX_AGE_SECONDS;
        let mut is_empty = true;
        for file in files {
            if is_wanted(batch, file) || (may_stay && reserve_room(&mut room, file.size)) {
                is_empty = false;
            } else {
                batch.remove_file(file);
            }
        }
        if is_empty && !batch.is_being_filled() {
            let _ = batch.remove();
        }
    }
}

/// Returns the space that the user has left on the disk of `folder`, or 0 if that is unknown.
pub(super) fn read_free_bytes(folder: &Path) -> u64 {
    rustix::fs::statvfs(folder).map_or(0, |found| found.f_bavail.saturating_mul(found.f_frsize))
}

#[cfg(test)]
mod tests {
    use braid_types::SeededRandom;

    use super::batch::{BatchOwner, FillingBatch};
    use super::*;
    use crate::working_copy::version::ContentKey;

    /// Starts a batch at this second, with files of one byte.
    fn fill(cache: &FileCache, second: i64, files: usize) -> FillingBatch {
        cache.create_folder().unwrap();
        let owner = BatchOwner { repository: 1, copy: 2 };
        let filling =
            FillingBatch::create(&cache.folder, owner, Time::from_seconds(second), &SeededRandom::new(1))
                .unwrap();
        for number in 0..files {
            let file = CachedFile { key: ContentKey(1), size: 1, crc: 2, number };
            fs::write(filling.batch.locate(&file), "1").unwrap();
        }
        filling
    }

    /// Trims at this second. Returns the second and the number of files of each batch that is left.
    fn trim(cache: &FileCache, second: i64) -> Vec<(i64, usize)> {
        cache.trim(Time::from_seconds(second)).unwrap();
        cache.list_files().unwrap().iter().map(|(batch, files)| (batch.made, files.len())).collect()
    }

    #[test]
    fn the_oldest_files_go_first_and_none_stays_for_ever() {
        let folder = tempfile::tempdir().unwrap();
        let cache = FileCache::new(folder.path(), 3 * MIN_FILE_BYTES, String::new());
        for second in [2, 3, 1] {
            fill(&cache, second, 2);
        }
        assert_eq!(trim(&cache, 3), [(3, 2), (2, 1)]);
        assert_eq!(trim(&cache, 3 + MAX_AGE_SECONDS), [(3, 2)]);
        assert_eq!(cache.clear().unwrap(), CacheUsage { files: 2, bytes: 2 });
        assert_eq!(fs::read_dir(&cache.folder).unwrap().count(), 0);
    }

    #[test]
    fn the_number_of_batches_is_bounded() {
        let folder = tempfile::tempdir().unwrap();
        let cache = FileCache::new(folder.path(), u64::MAX, String::new());
        for second in 0..=MAX_BATCHES as i64 {
            fill(&cache, second, 1);
        }
        assert_eq!(trim(&cache, 0).last(), Some(&(1, 1)));
    }

    #[test]
    fn a_batch_that_another_command_is_filling_stays_although_it_is_empty() {
        let folder = tempfile::tempdir().unwrap();
        let cache = FileCache::new(folder.path(), u64::MAX, String::new());
        let filling = fill(&cache, 1, 0);
        assert_eq!(trim(&cache, 1), [(1, 0)]);
        drop(filling);
        assert!(trim(&cache, 1).is_empty());
    }

    #[test]
    fn the_cache_takes_at_most_half_of_what_the_folder_leaves_of_the_disk() {
        let (cache, usage) =
            (FileCache::new(Path::new("/"), 100, String::new()), CacheUsage { files: 1, bytes: 40 });
        let limits = [(1_000, 0), (60, 0), (60, 80), (0, 50)]
            .map(|(free, needed)| cache.compute_limit(free, usage, needed));
        assert_eq!(limits, [100, 50, 10, 0]);
    }

    #[test]
    fn the_folder_is_made_private() {
        let folder = tempfile::tempdir().unwrap();
        let cache = FileCache::new(folder.path(), 1, String::new());
        let read_mode = || cache.folder.metadata().unwrap().mode() & 0o777;
        cache.create_folder().unwrap();
        assert_eq!(read_mode(), 0o700);
        fs::set_permissions(&cache.folder, Permissions::from_mode(0o777)).unwrap();
        cache.measure().unwrap();
        assert_eq!(read_mode(), 0o700);
    }
}
