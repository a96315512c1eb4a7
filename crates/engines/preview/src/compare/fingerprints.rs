//! Reduces the rows of a side to hashes.

use super::Comparison;
use super::statistics::Statistics;
use crate::rows::{Result, Selection};

/// The most fingerprints that are sent at once.
pub(super) const BATCH_ROWS: usize = 1 << 14;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Fingerprint {
    /// A hash of the key, or of the whole row if there is none.
    pub(super) key: u64,
    /// An independent hash of the whole row.
    row: u64,
}

impl Comparison<'_> {
    /// Gives the fingerprints of rows in their order. Returns the statistics of each column, which are empty unless it `measures`.
    pub(super) fn fingerprints(
        &self,
        side: usize,
        selection: Selection,
        measures: bool,
        on_batch: &mut dyn FnMut(&[Fingerprint]) -> Result<()>,
    ) -> Result<Vec<Statistics>> {
        let rows = &self.sides[side];
        let has_type = |field: usize| !rows.fields[field].kind.is_empty();
        let mut statistics: Vec<_> = self
            .columns
            .iter()
            .map(|column| Statistics::new(column.fields[side].is_some_and(has_type)))
            .collect();
        rows.scan(selection, &mut |segment| {
            let mut fingerprints = vec![Fingerprint::default(); segment.rows];
            for (column, statistics) in self.columns.iter().zip(&mut statistics) {
                let is_shared = column.is_shared();
                let Some(field) = column.fields[side].filter(|_| is_shared || measures) else { continue };
                let key_mask = if column.is_key || self.job.key.is_empty() { u64::MAX } else { 0 };
                let fingerprints = &mut fingerprints[..];
                let measured = &mut *statistics;
                let left_out = segment.read(field, move |index, value| {
                    if measures {
                        measured.add(value);
                    }
                    if is_shared {
                        let (hash, Fingerprint { key, row }) =
                            (column.hasher.hash(value), &mut fingerprints[index]);
                        (*key, *row) =
                            (key.wrapping_add((hash >> 64) as u64 & key_mask), row.wrapping_add(hash as u64));
                    }
                })?;
                statistics.add_nulls(left_out as u64);
            }
            fingerprints.chunks(BATCH_ROWS).try_for_each(&mut *on_batch)
        })?;
        Ok(statistics)
    }
}
