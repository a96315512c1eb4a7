//! Deleting a backup, and *sweeping* the shared files that no backup needs.
//!
//! A shared file is needed while an index in any folder names it, or while the backup that wrote it is unfinished. Once it is
//! not needed, it never is again: its name belongs to one writer, and a writer relies on a reused file only if the base still
//! has its manifest after the new index was written. So a sweep needs no lock and no clock, and may be paused for any time.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hasher};

use braid_boxed::boxed;
use braid_objects::{MAX_PAGE, ObjectMeta, ObjectStore};
use braid_types::{Code, Error, Result, Time};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::files::{DELETING, INDEX, PROGRESS, SHARED, put, writer_of};
use crate::index::Index;
use crate::listing::{folders, has_manifest};
use crate::manifest::{self, failed};
use crate::part;

/// The memory to reserve for a sweep.
pub const SWEEP_BYTES: u64 = 28 << 20;
/// Number of needed files that one pass of a sweep remembers.
const MARKS: usize = 1 << 20;
/// Number of unneeded files that are collected before the marks are brought up to date.
const CANDIDATES: usize = 20_000;
/// A running backup writes to its folder far more often than once in this many seconds.
const ABANDONED_SECONDS: i64 = 7 * 24 * 3600;

/// Deletes files for this crate, which only decides about them.
#[boxed]
pub trait Deleter: Send + Sync {
    /// Deletes up to [`MAX_PAGE`] files in any order, or refuses. Missing ones are ignored.
    async fn delete(&self, keys: &[String]) -> Result<()>;
}

/// Deletes the backup `name`, whole or not, and all shared files of `place` that no other backup needs. After an error, the
/// backup is still listed and the call can be repeated.
#[boxed]
pub async fn delete(place: &dyn ObjectStore, name: &str, deleter: &dyn Deleter) -> Result<()> {
    let folder = format!("{name}/");
    let mark = format!("{folder}{DELETING}");
    deleter.delete(&[format!("{folder}{}", manifest::KEY)]).await?;
    let mut keys = own_files(place, &folder).await?;
    // Only a full backup has this file, and it shares none.
    if keys.contains(&format!("{folder}{}", part::key(0))) {
        return delete_all(&keys, deleter).await;
    }
    if !keys.is_empty() {
        put(place, &mark, Bytes::new()).await?;
    }
    keys.retain(|key| *key != mark);
    delete_all(&keys, deleter).await?;
    sweep(place, deleter, MARKS).await?;
    deleter.delete(&[mark]).await
}

/// Deletes a copy of a backup under another name, which is at the top of `store`. Such a copy keeps no shared files.
#[boxed]
pub async fn delete_copy(store: &dyn ObjectStore, deleter: &dyn Deleter) -> Result<()> {
    deleter.delete(&[manifest::KEY.to_owned()]).await?;
    delete_all(&own_files(store, "").await?, deleter).await
}

/// Returns the names of the incremental backups that have no manifest, and that nothing has written to for a week.
#[boxed]
pub async fn abandoned(place: &dyn ObjectStore, now: Time) -> Result<Vec<String>> {
    let is_incremental =
        |file: &ObjectMeta| [INDEX, PROGRESS, DELETING].iter().any(|kind| file.key.contains(kind));
    let is_old = |file: &ObjectMeta| file.last_modified < now.seconds - ABANDONED_SECONDS;
    let mut folders = folders(place).await.map_err(|error| failed(&error, "backups"))?;
    folders.retain(|_, files| {
        !has_manifest(files) && files.iter().any(is_incremental) && files.iter().all(is_old)
    });
    Ok(folders.into_keys().collect())
}

/// Deletes the shared files that are not needed, in one pass for each `most` that are.
pub(crate) async fn sweep(place: &dyn ObjectStore, deleter: &dyn Deleter, most: usize) -> Result<()> {
    let mut pass = Some(Marks::new(0, most));
    while let Some(mut marks) = pass {
        marks.update(place).await?;
        let mut candidates = Vec::new();
        let mut after = None::<String>;
        loop {
            let page = place
                .list(SHARED, after.as_deref(), MAX_PAGE)
                .await
                .map_err(|error| failed(&error, SHARED))?;
            candidates
                .extend(page.items.into_iter().map(|file| file.key).filter(|key| marks.is_garbage(key)));
            after = page.next;
            if candidates.len() >= CANDIDATES || (after.is_none() && !candidates.is_empty()) {
                // Marks only judge files that existed before their last update.
                marks.update(place).await?;
                candidates.retain(|key| marks.is_garbage(key));
                delete_all(&std::mem::take(&mut candidates), deleter).await?;
            }
            if after.is_none() {
                break;
            }
        }
        pass = marks.next_pass();
    }
    Ok(())
}

async fn own_files(store: &dyn ObjectStore, folder: &str) -> Result<Vec<String>> {
    let prefix = format!("{folder}{}", part::FOLDER);
    let files = store.list_all(&prefix).await.map_err(|error| failed(&error, &prefix))?;
    Ok(files.into_iter().map(|file| file.key).collect())
}

async fn delete_all(keys: &[String], deleter: &dyn Deleter) -> Result<()> {
    for batch in keys.chunks(MAX_PAGE) {
        deleter.delete(batch).await?;
    }
    Ok(())
}

// Which shared files are needed, in bounded memory.

/// Number of indexes that are read concurrently.
const READ_AT_ONCE: usize = 16;
/// Number of listings after which an update gives way to other deletions.
const LISTINGS: usize = 100;

/// The hashes of the names of needed files, from `from` to `until`. A collision only keeps a file for longer.
struct Marks {
    from: u64,
    /// It is lowered whenever there are more than `most` hashes.
    until: Option<u64>,
    most: usize,
    hashes: BTreeSet<u64>,
    /// The keys of the indexes that were read.
    read: BTreeSet<String>,
    /// The backups that may have written files which those indexes do not name.
    unfinished: BTreeSet<String>,
}

/// The backups of a place, by a listing that is not atomic.
#[derive(Default)]
struct Listing {
    indexes: BTreeSet<String>,
    backups: BTreeSet<String>,
    finished: BTreeSet<String>,
}

impl Marks {
    fn new(from: u64, most: usize) -> Self {
        Self {
            from,
            until: None,
            most,
            hashes: BTreeSet::new(),
            read: BTreeSet::new(),
            unfinished: BTreeSet::new(),
        }
    }

    /// Returns empty marks for the hashes that these have left out.
    fn next_pass(self) -> Option<Self> {
        self.until.map(|from| Self::new(from, self.most))
    }

    fn is_garbage(&self, key: &str) -> bool {
        let hash = hash(key);
        self.covers(hash)
            && !self.hashes.contains(&hash)
            && writer_of(key).is_some_and(|writer| !self.unfinished.contains(writer))
    }

    /// Reads new indexes, until two listings in a row show that none was deleted. A deleted index may have passed its files on
    /// to one that only the next listing has.
    async fn update(&mut self, place: &dyn ObjectStore) -> Result<()> {
        let mut earlier = Listing::read(place).await?;
        for _ in 0..LISTINGS {
            let later = Listing::read(place).await?;
            if self.mark_all(place, &later.indexes).await? && earlier.indexes.is_subset(&later.indexes) {
                // Only a listing that began after a manifest was seen has all of its indexes.
                self.unfinished = &later.backups - &earlier.finished;
                return Ok(());
            }
            earlier = later;
        }
        Err(Error::new(Code::Busy, SHARED, "other backups are being deleted: repeat this once they are gone"))
    }

    /// Returns whether all indexes still existed.
    async fn mark_all(&mut self, place: &dyn ObjectStore, indexes: &BTreeSet<String>) -> Result<bool> {
        let unread: Vec<String> = indexes.difference(&self.read).cloned().collect();
        for keys in unread.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = keys.iter().map(|key| Index::read(place, key)).collect();
            let found = match try_join_all(reads).await {
                Err(error) if error.code() == Code::DataNotFound => return Ok(false),
                found => found.map_err(|error| unreadable(&error))?,
            };
            for file in found.iter().flat_map(|index| &index.parts).flat_map(|part| &part.files) {
                self.mark(hash(&file.key()));
            }
            self.read.extend(keys.iter().cloned());
        }
        Ok(true)
    }

    fn mark(&mut self, hash: u64) {
        if self.covers(hash) && self.hashes.insert(hash) && self.hashes.len() > self.most {
            self.until = self.hashes.pop_last();
        }
    }

    fn covers(&self, hash: u64) -> bool {
        self.from <= hash && self.until.is_none_or(|until| hash < until)
    }
}

impl Listing {
    async fn read(place: &dyn ObjectStore) -> Result<Self> {
        let mut listing = Self::default();
        for (name, files) in folders(place).await.map_err(|error| failed(&error, "backups"))? {
            if has_manifest(&files) {
                listing.finished.insert(name.clone());
            }
            if files.iter().any(|file| !file.key.ends_with(DELETING)) {
                listing.backups.insert(name);
            }
            listing.indexes.extend(files.into_iter().map(|file| file.key).filter(|key| key.contains(INDEX)));
        }
        Ok(listing)
    }
}

fn hash(key: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(key.as_bytes());
    hasher.finish()
}

fn unreadable(error: &Error) -> Error {
    let remedy =
        if error.code() == Code::Corrupt { "; repair or delete that backup, and repeat this" } else { "" };
    Error::new(error.code(), SHARED, format!("cannot tell which files another backup needs: {error}{remedy}"))
}
