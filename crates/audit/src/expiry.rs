//! Removing old records. A segment is only *retired* here, because a backup may still need its file.

use braid_boxed::boxed;
use braid_kv::{KeyRange, Mode, ScanOptions};
use braid_types::{Result, Time};

use crate::batches::SEGMENT_PAGE;
use crate::keys;
use crate::log::{AuditLog, commit_if_first};
use crate::segment::Segment;

/// Number of rows deleted in one transaction.
const DELETED_AT_ONCE: usize = 1000;

#[boxed]
impl AuditLog {
    /// Returns whether [`expire`](Self::expire) would remove anything.
    pub async fn has_records_before(&self, time: Time) -> Result<bool> {
        let old = keys::segments(&keys::ids_before(time));
        let segments = self.kv.snapshot().await?.scan(&old, ScanOptions::first(1).keys_only()).await?;
        Ok(!segments.is_empty() || self.has_unsealed_before(time).await?)
    }

    /// Removes the batches and segments whose records are all from before `time`.
    pub async fn expire(&self, time: Time) -> Result<()> {
        let ids = keys::ids_before(time);
        for range in keys::batches(&ids) {
            self.remove_rows(range, false).await?;
        }
        self.remove_rows(keys::segments(&ids), true).await
    }

    /// Returns the next retired segments whose names are greater than `after`; none at the end.
    pub async fn retired_segments(&self, after: &str) -> Result<Vec<Segment>> {
        let range = KeyRange::prefix(keys::RETIRED).after(&keys::retired(after));
        let rows = self.kv.snapshot().await?.scan(&range, ScanOptions::first(SEGMENT_PAGE)).await?;
        rows.iter().map(|(_, row)| Segment::from_row(row)).collect()
    }

    /// Forgets a retired segment whose file was deleted.
    pub async fn forget(&self, retired: &Segment) -> Result<()> {
        let mut txn = self.kv.begin(Mode::Optimistic).await?;
        txn.delete(keys::retired(&retired.name));
        commit_if_first(txn).await.map(drop)
    }

    async fn remove_rows(&self, mut range: KeyRange, are_segments: bool) -> Result<()> {
        let page = ScanOptions { keys_only: !are_segments, ..ScanOptions::first(DELETED_AT_ONCE) };
        loop {
            let mut txn = self.kv.begin(Mode::Optimistic).await?;
            let rows = txn.scan(&range, page).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            range = range.after(last);
            for (key, row) in rows {
                txn.delete(key);
                if are_segments {
                    let (key, row) = Segment::from_row(&row)?.retirement(self.clock.now());
                    txn.put(key, row);
                }
            }
            if !commit_if_first(txn).await? {
                return Ok(());
            }
        }
    }
}
