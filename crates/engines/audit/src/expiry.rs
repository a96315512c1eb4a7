//! Removing old records. A segment is only *retired* here, because a backup may still need its file.
//!
//! The transaction that removes segments also signs that they have expired. Their links go later, and only from the start of the chain.

use braid_auth::Keys;
use braid_boxed::boxed;
use braid_kv::{KeyRange, Mode, ScanOptions, Transaction};
use braid_types::{Result, Time};

use crate::batches::SEGMENT_PAGE;
use crate::chain::Stored;
use crate::intent::Intent;
use crate::keys;
use crate::log::{AuditLog, commit_if_first};
use crate::record::micros;
use crate::segment::Segment;

/// Number of rows deleted in one transaction.
const DELETED_AT_ONCE: usize = 1000;
/// Number of links removed in one transaction, each after two reads.
const PRUNED_AT_ONCE: usize = 100;

#[boxed]
impl AuditLog {
    /// Returns whether [`expire`](Self::expire) would remove anything.
    pub async fn has_records_before(&self, time: Time) -> Result<bool> {
        let old = keys::segments(&keys::ids_before(time));
        let segments = self.kv.snapshot().await?.scan(&old, ScanOptions::first(1).keys_only()).await?;
        Ok(!segments.is_empty() || self.has_unsealed_before(time).await?)
    }

    /// Removes the batches and segments whose records are all from before `time`.
    pub async fn expire(&self, keys: &Keys, time: Time) -> Result<()> {
        let ids = keys::ids_before(time);
        for range in keys::batches(&ids) {
            self.remove_batches(range).await?;
        }
        while self.retire_segments(keys, time).await? {}
        while self.prune_links(keys).await? {}
        Ok(())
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

    async fn remove_batches(&self, mut range: KeyRange) -> Result<()> {
        loop {
            let mut txn = self.kv.begin(Mode::Optimistic).await?;
            let rows = txn.scan(&range, ScanOptions::first(DELETED_AT_ONCE).keys_only()).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            range = range.after(last);
            rows.into_iter().for_each(|(key, _)| txn.delete(key));
            if !commit_if_first(txn).await? {
                return Ok(());
            }
        }
    }

    /// Retires some segments from before `time`. Returns whether it has.
    async fn retire_segments(&self, keys: &Keys, time: Time) -> Result<bool> {
        let mut txn = self.kv.begin(Mode::Optimistic).await?;
        let old = keys::segments(&keys::ids_before(time));
        let rows = txn.scan(&old, ScanOptions::first(DELETED_AT_ONCE)).await?;
        if rows.is_empty() || !announce_expiry(keys, &mut *txn, time).await? {
            return Ok(false);
        }
        for (key, row) in rows {
            txn.delete(key);
            let (key, row) = Segment::from_row(&row)?.retirement(self.clock.now());
            txn.put(key, row);
        }
        commit_if_first(txn).await
    }

    /// Removes some of the first links, if their segments have expired. Returns whether it has. It stops at a link that is not
    /// authentic, because that one's segment may be a new one.
    async fn prune_links(&self, keys: &Keys) -> Result<bool> {
        let mut txn = self.kv.begin(Mode::Optimistic).await?;
        let Stored::Intact(mut chain) = Stored::load(keys, &*txn).await? else { return Ok(false) };
        let before = chain.head.pruned;
        for number in (before + 1..=chain.head.last).take(PRUNED_AT_ONCE) {
            let key = chain.link_key(number);
            let link = txn.get(&key).await?.and_then(|row| chain.link(number, &row));
            let Some(link) = link.filter(|link| chain.head.has_expired(link)) else { break };
            if txn.get(&link.key).await?.is_some() {
                break;
            }
            txn.delete(key);
            chain.head.pruned = number;
        }
        if chain.head.pruned == before {
            return Ok(false);
        }
        chain.save(&mut *txn);
        commit_if_first(txn).await
    }
}

/// Signs that the segments from before `time` expire. Returns `false` if they must stay, because a chain is about to adopt them.
async fn announce_expiry(keys: &Keys, txn: &mut dyn Transaction, time: Time) -> Result<bool> {
    let Stored::Intact(mut chain) = Stored::load(keys, txn).await? else {
        txn.lock(keys::INTENT.into());
        return Ok(!Intent::load(txn).await?.is_fenced);
    };
    chain.head.expired_before = chain.head.expired_before.max(micros(time));
    chain.save(txn);
    Ok(true)
}
