//! Which shared files are needed, in bounded memory.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hasher};

use braid_objects::ObjectStore;
use braid_types::{Code, Error, Result};
use futures::future::try_join_all;

use crate::files::{DELETING, INDEX, SHARED, writer_of};
use crate::index::Index;
use crate::listing::{folders, has_manifest};
use crate::manifest::failed;

/// Number of indexes that are read concurrently.
const READ_AT_ONCE: usize = 16;
/// Number of listings after which an update gives way to other deletions.
const LISTINGS: usize = 100;

/// The hashes of the names of needed files, from `from` to `until`. A collision only keeps a file for longer.
pub(super) struct Marks {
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
    pub(super) fn new(from: u64, most: usize) -> Self {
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
    pub(super) fn next_pass(self) -> Option<Self> {
        self.until.map(|from| Self::new(from, self.most))
    }

    pub(super) fn is_garbage(&self, key: &str) -> bool {
        let hash = hash(key);
        self.covers(hash)
            && !self.hashes.contains(&hash)
            && writer_of(key).is_some_and(|writer| !self.unfinished.contains(writer))
    }

    /// Reads new indexes, until two listings in a row show that none was deleted. A deleted index may have passed its files on
    /// to one that only the next listing has.
    pub(super) async fn update(&mut self, place: &dyn ObjectStore) -> Result<()> {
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
