//! Gives each key a number, and finds the key of each row.
//!
//! Keys are numbered in the order in which they first occur in the base, the destination and the source. A pass takes as many new keys
//! as fit into the memory, and finds all their rows. So the numbers are the same with any memory.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::key_table::{KeyTable, RowHashes};
use super::keys::KeyHasher;
use super::links::{Links, NumberSet};
use super::versions::Versions;
use super::{BASE, VERSIONS, spare_memory, too_large};
use crate::job::MergeJob;
use crate::rows::{FileEnd, Result, VerbatimRow};

const BATCH_ROWS: usize = 1024;
const MAX_ROWS: u32 = i32::MAX as u32;

#[derive(Default)]
pub(super) struct Index {
    pub(super) row_counts: [u32; 3],
    pub(super) key_count: u32,
    keys_of_rows: [Links; 3],
    /// The keys that each version has.
    pub(super) keys: [NumberSet; 3],
    /// For each side, the keys whose row has the bytes and the columns that it has in the base.
    pub(super) untouched: [NumberSet; 3],
    pub(super) repeated: NumberSet,
    pub(super) ends: [FileEnd; 3],
    /// For each side, the members that all lines of JSON have in the base, and none of its own.
    pub(super) deleted_members: [Vec<String>; 3],
}

impl Index {
    pub(super) fn build(job: &MergeJob, versions: &Versions) -> Result<Self> {
        let mut index = Self::default();
        let mut hashers = VERSIONS.map(|version| KeyHasher::new(job, &versions.all[version]));
        let mut rows_left = [u32::MAX; 3];
        for passes_left in (0..job.max_passes.max(1)).rev() {
            let table = KeyTable::new(spare_memory(job, index.memory())?);
            let mut pass =
                Pass { job, versions, index: &mut index, table, rows: Vec::new(), hashes: Vec::new() };
            for version in VERSIONS {
                if version != BASE && rows_left[version] == u32::MAX {
                    let members = hashers[BASE].watched_members().to_vec();
                    hashers[version].watch_for_members(members);
                }
                if rows_left[version] > 0 {
                    rows_left[version] = pass.scan(version, &mut hashers[version])?;
                }
            }
            let found = pass.table.len;
            index.key_count += found;
            if rows_left == [0; 3] {
                index.deleted_members = hashers.map(|hasher| hasher.watched_members().to_vec());
                return Ok(index);
            }
            if rows_left.iter().any(|left| u64::from(*left) > u64::from(found) * u64::from(passes_left)) {
                break;
            }
        }
        Err(too_large(job))
    }

    pub(super) fn key_at(&self, version: usize, row: u32) -> u32 {
        self.keys_of_rows[version].get(row).expect("each row has a key")
    }

    pub(super) fn memory(&self) -> usize {
        let sets = self.keys.iter().chain(&self.untouched).chain([&self.repeated]);
        sets.map(NumberSet::memory).chain(self.keys_of_rows.iter().map(Links::memory)).sum()
    }
}

struct Pass<'a> {
    job: &'a MergeJob,
    versions: &'a Versions<'a>,
    index: &'a mut Index,
    table: KeyTable,
    /// The rows of the current batch, and their hashes.
    rows: Vec<u32>,
    hashes: Vec<RowHashes>,
}

impl Pass<'_> {
    /// Returns the number of rows that it leaves to later passes.
    fn scan(&mut self, version: usize, hasher: &mut KeyHasher) -> Result<u32> {
        let file = &self.versions.all[version];
        let Some(mut reader) = file.open()? else { return Ok(0) };
        let mut row = VerbatimRow::default();
        let (mut count, mut left) = (0, 0);
        while reader.read(&mut row).map_err(|cause| file.blame(&cause))? {
            if count == MAX_ROWS {
                return Err(too_large(self.job));
            }
            if self.index.keys_of_rows[version].get(count).is_none() {
                let key = hasher
                    .hash(&row)
                    .map_err(|flaw| file.blame(&format!("line {} {flaw}", reader.line_number())))?;
                self.rows.push(count);
                self.hashes.push(RowHashes::new(key, xxh3_64_with_seed(&row.bytes, self.job.seed)));
            }
            count += 1;
            if self.rows.len() == BATCH_ROWS {
                left += self.link_batch(version)?;
            }
        }
        self.index.row_counts[version] = count;
        self.index.ends[version] = reader.finish(row).map_err(|cause| file.blame(&cause))?;
        Ok(left + self.link_batch(version)?)
    }

    /// Empties the batch, and returns the number of its rows whose key has no room.
    fn link_batch(&mut self, version: usize) -> Result<u32> {
        let index = &mut *self.index;
        self.table.prefetch(&self.hashes);
        let can_be_untouched = version != BASE && self.versions.is_laid_out_as_base(version);
        let mut left = 0;
        for (row, hashes) in self.rows.drain(..).zip(self.hashes.drain(..)) {
            let Some((place, has_same_bytes)) = self.table.find_or_add(&hashes) else {
                left += 1;
                continue;
            };
            let key = index.key_count + place;
            index.keys_of_rows[version].insert(row, key);
            if !index.keys[version].insert(key) {
                index.repeated.insert(key);
            }
            if has_same_bytes && can_be_untouched && index.keys[BASE].contains(key) {
                index.untouched[version].insert(key);
            }
        }
        spare_memory(self.job, index.memory()).map(|_| left)
    }
}
