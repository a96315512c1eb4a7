//! Relocation of a dropped staging token's change log, so that it outlives the token. Rows already in the
//! feed are skipped.
//!
//! Rows are copied in batches, in key order. Each batch is one transaction under the lease, which also stores
//! the progress. The token is destroyed only after its last row was copied, so a crash loses nothing, and the
//! next run resumes after the last batch. Copying a batch is idempotent.

use std::collections::BTreeMap;

use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{Result, StagingToken};
use bytes::Bytes;

use super::Cleaner;
use crate::record::moved_change::{Origin, Owner};
use crate::record::pending_deletion::DroppedToken;
use crate::record::{self, path_change};

/// Maximum number of rows in a batch.
const BATCH_ROWS: usize = 256;
/// Size of the values, in bytes, at which a batch is full.
const BATCH_BYTES: usize = 4 << 20;

impl Cleaner<'_> {
    /// Moves the rest of a token's change log. Returns the number of rows.
    pub(super) async fn move_changes(
        &self,
        token: StagingToken,
        record_key: &Bytes,
        mut dropped: DroppedToken,
    ) -> Result<usize> {
        let Some(owner) = dropped.branch.as_ref().map(|key| Owner::of_branch(key)).transpose()? else {
            return Ok(0);
        };
        let mut count = 0;
        loop {
            self.lease.keep(self.context).await?;
            let mut txn = self.begin().await?;
            let rows = next_rows(&*txn, token, dropped.moved.as_ref()).await?;
            let Some((last, _)) = rows.last() else {
                return Ok(count);
            };
            if !is_alive(&*txn, &owner).await? {
                return Ok(count);
            }
            dropped.moved = Some(last.clone());
            for (key, value) in not_in_feed(&*txn, &owner, token, rows).await? {
                txn.put(key, value);
                count += 1;
            }
            txn.put(record_key.clone(), dropped.encode());
            self.commit(txn).await?;
        }
    }
}

/// Returns `false` only if the feed has all that is left of a token's change log, as it usually does.
pub(super) async fn has_changes_to_move(
    txn: &dyn Transaction,
    token: StagingToken,
    dropped: &DroppedToken,
) -> Result<bool> {
    let Some(branch) = &dropped.branch else { return Ok(false) };
    let rows = txn.scan(&unmoved(token, dropped.moved.as_ref()), ScanOptions::first(BATCH_ROWS)).await?;
    Ok(rows.len() == BATCH_ROWS
        || !not_in_feed(txn, &Owner::of_branch(branch)?, token, rows).await?.is_empty())
}

fn unmoved(token: StagingToken, moved: Option<&Bytes>) -> KeyRange {
    let all = path_change::range(&token);
    moved.map_or(all.clone(), |moved| all.after(moved))
}

/// Returns whether the owner's repository exists. One that is being removed has no branches, and its log is
/// removed with it.
async fn is_alive(txn: &dyn Transaction, owner: &Owner) -> Result<bool> {
    let branches = record::branch::range(&owner.repository, "");
    Ok(!txn.scan(&branches, ScanOptions::first(1).keys_only()).await?.is_empty())
}

/// Reads the next batch of rows after `moved`.
async fn next_rows(
    txn: &dyn Transaction,
    token: StagingToken,
    moved: Option<&Bytes>,
) -> Result<Vec<(Bytes, Bytes)>> {
    let mut rows = txn.scan(&unmoved(token, moved), ScanOptions::first(BATCH_ROWS)).await?;
    let mut bytes = 0;
    let fits = |(_, value): &&(Bytes, Bytes)| {
        bytes += value.len();
        bytes <= BATCH_BYTES
    };
    let fitting = rows.iter().take_while(fits).count();
    rows.truncate(fitting.max(1));
    Ok(rows)
}

/// Returns the rows that are not in the feed yet, under their new keys.
async fn not_in_feed(
    txn: &dyn Transaction,
    owner: &Owner,
    token: StagingToken,
    rows: Vec<(Bytes, Bytes)>,
) -> Result<Vec<(Bytes, Bytes)>> {
    let (mut moved, mut queued) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for (key, value) in rows {
        let (lane, number) = path_change::parse_key(&token, &key)?;
        let path_change::PathChange { stamp, pending, .. } = path_change::PathChange::decode(&value)?;
        let row = (owner.key(stamp, Origin { token, lane, number }), value);
        match pending {
            None => moved.push(row),
            Some(number) => queued
                .entry(record::pending_changes::key(&owner.repository, stamp, Origin { token, lane, number }))
                .or_default()
                .push(row),
        }
    }
    let pending = txn.get_many(&queued.keys().cloned().collect::<Vec<_>>()).await?;
    moved.extend(
        queued.into_values().zip(pending).filter(|(_, pending)| pending.is_some()).flat_map(|(rows, _)| rows),
    );
    Ok(moved)
}
