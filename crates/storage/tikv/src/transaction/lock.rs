//! Locks of a pessimistic transaction.

use std::slice;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use bytes::Bytes;
use futures::future::join_all;

use super::hold::{Holder, LockedKey};
use super::holding::Holding;
use super::{Mode, Transaction};
use crate::outcome::{Conflict, ConflictReason};
use crate::{Error, Timestamp};

/// A key that was locked.
struct Locked {
    /// The caller key.
    name: Bytes,
    key: Bytes,
    held: LockedKey,
    /// Whether the transaction had not locked it before.
    is_new: bool,
}

impl Transaction {
    /// Holds a key until the transaction ends and returns its newest committed value. Advances
    /// [`timestamp`](Self::timestamp) to now. Earlier writes are still checked as of when they were made.
    ///
    /// The first key held becomes the primary. Unless it is written, it is committed as if by
    /// [`lock`](Self::lock).
    ///
    /// # Errors
    /// [`Error::Locked`] when others held the key for `wait`, [`Error::Deadlock`] when waiting would never end; the
    /// transaction and its earlier locks stay usable after both.
    ///
    /// # Panics
    /// If the transaction is optimistic.
    #[boxed]
    pub async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, Error> {
        let key = Bytes::copy_from_slice(key);
        if let Some(value) = self.lock_together(slice::from_ref(&key)).await?.pop() {
            return Ok(value);
        }
        let locked = self.lock_one(&key, wait).await?;
        Ok(self.keep_locked(locked))
    }

    fn holder(&self) -> Holder<'_> {
        Holder { core: &self.core, start: self.start, begun: self.begun }
    }

    /// Locks a key. The caller must then [record](Self::keep_locked) it.
    async fn lock_one(&self, key: &[u8], wait: Duration) -> Result<Locked, Error> {
        assert_eq!(self.mode, Mode::Pessimistic, "only a pessimistic transaction locks for update");
        self.core.check_open()?;
        let name = Bytes::copy_from_slice(key);
        let key = self.core.keyspace.enter(&name);
        let holder = self.holder();
        if let Some(value) = self.holding.as_ref().and_then(|held| held.value(&key)) {
            // A lock can be lost with its store. Locking again would hide the loss, and any writes by others
            // since.
            holder.check_age()?;
            let at = self.core.timestamp().await?;
            let held = LockedKey { value, at, written_since: false, waited: Duration::ZERO };
            return Ok(Locked { name, key, held, is_new: false });
        }
        let written = self.buffer.since(&name);
        let primary = self.holding.as_ref().map_or(&key, Holding::primary);
        let held = holder.hold(primary, &key, written, wait).await?;
        Ok(Locked { name, key, held, is_new: true })
    }

    /// Records a locked key and returns its value.
    fn keep_locked(&mut self, locked: Locked) -> Option<Bytes> {
        let Locked { name, key, held, is_new } = locked;
        if held.written_since {
            self.doomed.get_or_insert(Conflict { key: name, reason: ConflictReason::Written });
        }
        match is_new {
            true => self.keep(key, held.value.clone(), held.at),
            false => self.reads_at = self.reads_at.max(held.at),
        }
        held.value
    }

    /// Locks several keys like [`lock_for_update`](Self::lock_for_update), all within `wait`, and returns
    /// their values in the order of the keys. Uncontended keys of one region share one request; the others
    /// are waited for concurrently. Transactions that compete for the same keys should therefore first lock
    /// one common key, so that only one proceeds.
    ///
    /// # Errors
    /// Same as [`lock_for_update`](Self::lock_for_update). Some of the keys may then be locked.
    ///
    /// # Panics
    /// If the transaction is optimistic.
    #[boxed]
    pub async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, Error> {
        let mut values = Vec::with_capacity(keys.len());
        while values.len() < keys.len() {
            let left = &keys[values.len()..];
            let together = self.lock_together(left).await?;
            if together.is_empty() {
                values.extend(self.lock_side_by_side(left, wait).await?);
            }
            values.extend(together);
        }
        Ok(values)
    }

    /// Locks keys with one request each, so that contention on one does not starve the others.
    async fn lock_side_by_side(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, Error> {
        let Some((first, others)) = keys.split_first() else { return Ok(Vec::new()) };
        // The first key held is the primary, and must be locked before other locks refer to it.
        let first = self.lock_one(first, wait).await?;
        let wait = wait.saturating_sub(first.held.waited);
        let mut values = vec![self.keep_locked(first)];
        let locked = join_all(others.iter().map(|key| self.lock_one(key, wait))).await;
        let mut failure = None;
        for locked in locked {
            match locked {
                Ok(locked) => values.push(self.keep_locked(locked)),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        failure.map_or(Ok(values), Err)
    }

    /// Locks the leading `keys` that are in one region, and returns their values. Locks none if another
    /// transaction is writing one of them, or if this transaction has already written or locked one.
    async fn lock_together(&mut self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, Error> {
        assert_eq!(self.mode, Mode::Pessimistic, "only a pessimistic transaction locks for update");
        self.core.check_open()?;
        let entered: Vec<Bytes> = keys.iter().map(|key| self.core.keyspace.enter(key)).collect();
        let held = |key| self.holding.as_ref().is_some_and(|held| held.exists(key).is_some());
        if keys.iter().any(|key| self.buffer.since(key).is_some()) || entered.iter().any(held) {
            return Ok(Vec::new());
        }
        let holder = self.holder();
        let primary = self.holding.as_ref().map_or(&entered[0], Holding::primary);
        let Some((at, values)) = holder.hold_together(primary, &entered, self.reads_at).await? else {
            return Ok(Vec::new());
        };
        for (key, value) in entered.into_iter().zip(&values) {
            self.keep(key, value.clone(), at);
        }
        Ok(values)
    }

    /// Records a key locked as of `at`, and advances the read timestamp to `at`.
    fn keep(&mut self, key: Bytes, value: Option<Bytes>, at: Timestamp) {
        let holding = self.holding.get_or_insert_with(|| {
            Holding::begin(Arc::clone(&self.core), key.clone(), self.start, self.begun)
        });
        holding.add(key, value, at);
        self.reads_at = self.reads_at.max(at);
    }
}
