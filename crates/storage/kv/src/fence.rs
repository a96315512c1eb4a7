//! Fences: locks that writers take shared and a sealer takes exclusively.
//!
//! Snapshot isolation lets a writer that saw something open commit after another transaction closed it. A
//! fence prevents that. It consists of *stripes*, one key per *lane*:
//!
//! * a writer passes through one lane ([`Fence::shared`]): it reads the stripe at its snapshot and writes it
//!   back with the counter advanced. Writers in different lanes never conflict;
//! * a sealer holds every stripe ([`Fence::exclusive`]) and then **writes or marks** every one ([`HeldFence::seal`]
//!   or [`HeldFence::keep_open`]). That outlives the hold: a writer that read the stripe before it and commits after
//!   it, however late, conflicts; one that reads a sealed stripe afterwards is rejected;
//! * a sealer that expects no writers only reads the stripes ([`Fence::exclusive_optimistic`]) before it writes or marks
//!   them. It conflicts with a writer that commits first.
//!
//! The sequence numbers of a lane have no gaps: a number either belongs to a committed transaction or is
//! assigned again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{KeyRange, KvError, ScanOptions, Snapshot, Transaction};

/// A fence, whose stripes have the keys `prefix | lane as u16, big endian`. It has no other state and need
/// not be created: a missing stripe is open and has assigned no number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fence {
    prefix: Bytes,
    lanes: u16,
}

/// Proof that a transaction, if it commits, does so before the fence is sealed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pass {
    /// The lane that was passed.
    pub lane: u16,
    /// The lane's number for this transaction; the first of them when several were taken.
    pub number: u64,
    /// Whether the lane is [watched](Stripe::is_watched).
    pub is_watched: bool,
}

/// Failure to pass a fence.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FenceError {
    /// The fence is permanently sealed.
    #[error("the fence is sealed")]
    Sealed,
    /// A stripe's value is invalid or has a newer format.
    #[error("the stripe '{}' cannot be read", key.escape_ascii())]
    Unreadable {
        /// The stripe's key.
        key: Bytes,
    },
    /// The store failed.
    #[error(transparent)]
    Kv(#[from] KvError),
}

impl Fence {
    /// Returns the fence with `lanes` lanes under `prefix`. For a new fence, use
    /// [`Kv::lanes`](crate::Kv::lanes). The number must never fall. It may rise only by a transaction that conflicts
    /// with every holder that knows the lower number.
    ///
    /// # Panics
    /// If `lanes` is 0.
    pub fn new(prefix: Bytes, lanes: u16) -> Self {
        assert!(lanes > 0, "a fence has at least one lane");
        Self { prefix, lanes }
    }

    /// Returns the number of lanes.
    pub fn lanes(&self) -> u16 {
        self.lanes
    }

    /// Returns the key of a lane's stripe.
    pub fn key(&self, lane: u16) -> Bytes {
        let mut key = BytesMut::with_capacity(self.prefix.len() + 2);
        key.put_slice(&self.prefix);
        key.put_u16(lane);
        key.freeze()
    }

    /// Returns the key range of the stripes.
    pub fn range(&self) -> KeyRange {
        KeyRange::prefix(&self.prefix)
    }

    /// Passes the fence in shared mode and assigns the lane's next number to the transaction. Each further
    /// call in the same transaction assigns the following number.
    ///
    /// # Errors
    /// [`FenceError::Sealed`] when the fence was sealed.
    ///
    /// # Panics
    /// If the fence has no such lane.
    #[boxed]
    pub async fn shared(&self, txn: &mut dyn Transaction, lane: u16) -> Result<Pass, FenceError> {
        self.shared_many(txn, lane, 1).await
    }

    /// Like [`shared`](Fence::shared), but takes `count` consecutive numbers, starting at [`Pass::number`].
    #[boxed]
    pub async fn shared_many(
        &self,
        txn: &mut dyn Transaction,
        lane: u16,
        count: u64,
    ) -> Result<Pass, FenceError> {
        assert!(lane < self.lanes, "the fence has {} lanes, not a lane {lane}", self.lanes);
        let key = self.key(lane);
        let stripe = Stripe::read(&key, txn.get(&key).await?)?;
        if stripe.sealed {
            return Err(FenceError::Sealed);
        }
        txn.put(key, Stripe { next: stripe.next + count, ..stripe }.encode());
        Ok(Pass { lane, number: stripe.next, is_watched: stripe.is_watched })
    }

    /// Marks the lane of a shared pass as [watched](Stripe::is_watched). The pass has taken `count` numbers.
    pub fn watch(&self, txn: &mut dyn Transaction, pass: Pass, count: u64) {
        txn.put(
            self.key(pass.lane),
            Stripe { sealed: false, is_watched: true, next: pass.number + count }.encode(),
        );
    }

    /// Returns the count of numbers assigned by all lanes as of `snapshot`.
    ///
    /// # Errors
    /// [`FenceError::Unreadable`], or an error of the store.
    #[boxed]
    pub async fn numbers_given(&self, snapshot: &dyn Snapshot) -> Result<u64, FenceError> {
        Ok(self.numbers_by_lane(snapshot).await?.iter().map(|(_, given)| given).sum())
    }

    /// Returns the count of numbers assigned by each used lane as of `snapshot`.
    ///
    /// # Errors
    /// Same as [`numbers_given`](Self::numbers_given).
    #[boxed]
    pub async fn numbers_by_lane(&self, snapshot: &dyn Snapshot) -> Result<Vec<(u16, u64)>, FenceError> {
        let stripes = snapshot.scan(&self.range(), ScanOptions::first(usize::from(u16::MAX))).await?;
        let lane = |(key, value): (Bytes, Bytes)| {
            let lane = key.last_chunk().map_or(0, |lane| u16::from_be_bytes(*lane));
            Ok((lane, Stripe::read(&key, Some(value))?.next))
        };
        stripes.into_iter().map(lane).collect()
    }

    /// Takes the fence exclusively in a pessimistic transaction by locking every stripe within `wait`. The
    /// transaction then reads as of the last lock: every writer that passed has either committed and is
    /// visible, or will conflict once [`HeldFence::seal`] or [`HeldFence::keep_open`] is committed. One of the two must
    /// be called.
    ///
    /// # Errors
    /// [`KvError::LockTimeout`] or [`KvError::Deadlock`], as for [`Transaction::lock_for_update`].
    #[boxed]
    pub async fn exclusive(
        &self,
        txn: &mut dyn Transaction,
        wait: Duration,
    ) -> Result<HeldFence, FenceError> {
        let keys = self.keys();
        let values = txn.lock_all_for_update(&keys, wait).await?;
        self.held(&keys, values)
    }

    /// Like [`exclusive`](Self::exclusive), without locks: the transaction conflicts if a writer has passed since it began.
    ///
    /// # Errors
    /// [`FenceError::Unreadable`], or an error of the store.
    #[boxed]
    pub async fn exclusive_optimistic(&self, txn: &dyn Transaction) -> Result<HeldFence, FenceError> {
        let keys = self.keys();
        let values = txn.get_many(&keys).await?;
        self.held(&keys, values)
    }

    fn keys(&self) -> Vec<Bytes> {
        (0..self.lanes).map(|lane| self.key(lane)).collect()
    }

    fn held(&self, keys: &[Bytes], values: Vec<Option<Bytes>>) -> Result<HeldFence, FenceError> {
        let stripes = keys.iter().zip(values).map(|(key, value)| Stripe::read(key, value));
        Ok(HeldFence {
            fence: self.clone(),
            stripes: stripes.collect::<Result<_, _>>()?,
            advanced: Vec::new(),
        })
    }
}

/// Every stripe of a fence, held by one transaction.
#[derive(Debug)]
#[must_use = "the fence must be sealed or kept open, or a writer that passed it before may still commit"]
pub struct HeldFence {
    fence: Fence,
    stripes: Vec<Stripe>,
    /// The lanes whose numbers the transaction has taken.
    advanced: Vec<u16>,
}

impl HeldFence {
    /// Returns whether any stripe was already sealed.
    pub fn was_sealed(&self) -> bool {
        self.stripes.iter().any(|stripe| stripe.sealed)
    }

    /// Returns the count of numbers assigned by all lanes.
    pub fn numbers_given(&self) -> u64 {
        self.stripes.iter().map(|stripe| stripe.next).sum()
    }

    /// Returns the count of lanes that have assigned a number.
    pub fn lanes_used(&self) -> usize {
        self.stripes.iter().filter(|stripe| stripe.next > 0).count()
    }

    /// Assigns `count` numbers of a lane, starting at [`Pass::number`], to the transaction that holds the
    /// fence. The exclusive counterpart of [`Fence::shared_many`].
    ///
    /// # Panics
    /// If the fence has no such lane.
    pub fn take_numbers(&mut self, lane: u16, count: u64) -> Pass {
        let stripe = &mut self.stripes[usize::from(lane)];
        let number = stripe.next;
        stripe.next += count;
        self.advanced.push(lane);
        Pass { lane, number, is_watched: stripe.is_watched }
    }

    /// Seals the fence permanently.
    pub fn seal(self, txn: &mut dyn Transaction) {
        for (lane, stripe) in (0..).zip(self.stripes) {
            txn.put(self.fence.key(lane), Stripe { sealed: true, ..stripe }.encode());
        }
    }

    /// Leaves the fence open, and makes a paused writer conflict that passed it before this transaction. A stripe that has not
    /// changed is only [locked](Transaction::lock), which the embedded store does not write to its disk.
    pub fn keep_open(self, txn: &mut dyn Transaction) {
        for (lane, stripe) in (0..).zip(self.stripes) {
            match self.advanced.contains(&lane) {
                true => txn.put(self.fence.key(lane), stripe.encode()),
                false => txn.lock(self.fence.key(lane)),
            }
        }
    }
}

// Assignment of lanes to the transactions of this process.

/// This process's pool of the lanes of one fence. A lane serves one transaction at a time, so that
/// transactions of this process never conflict over a stripe. Clones share the lanes.
///
/// Transactions in sequence alternate between the pool's *home* lane and the next one: the lane that was used last may
/// still have the lock of its commit, and any other may be another process's.
#[derive(Clone, Debug)]
pub struct LanePool {
    lanes: u16,
    permits: Arc<Semaphore>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    free: BTreeSet<u16>,
    home: u16,
    last_used: Option<u16>,
}

/// A lane, held until dropped.
#[derive(Debug)]
pub struct LaneGuard {
    lane: u16,
    state: Arc<Mutex<State>>,
    // Dropped after `drop` has returned the lane, so that the next holder of the permit finds one.
    _permit: OwnedSemaphorePermit,
}

impl LanePool {
    /// Creates a pool of the lanes `0..lanes` with the home `home % lanes`. Processes that share a fence should have
    /// different homes.
    ///
    /// # Panics
    /// If `lanes` is 0.
    pub fn new(lanes: u16, home: u16) -> Self {
        assert!(lanes > 0, "a fence has at least one lane");
        let state = Arc::new(Mutex::new(State { free: (0..lanes).collect(), home, last_used: None }));
        Self { lanes, permits: Arc::new(Semaphore::new(usize::from(lanes))), state }
    }

    /// Waits for a lane. Callers are served in order of arrival.
    #[boxed]
    pub async fn acquire(&self) -> LaneGuard {
        let permit = Arc::clone(&self.permits).acquire_owned().await.expect("the semaphore is never closed");
        let State { free, home, last_used } = &mut *self.state.lock();
        let home = *home % self.lanes;
        let rested =
            free.range(home..).chain(free.range(..home)).copied().find(|lane| Some(*lane) != *last_used);
        let lane = rested.or(*last_used).expect("a permit stands for a free lane");
        free.remove(&lane);
        LaneGuard { lane, state: Arc::clone(&self.state), _permit: permit }
    }

    /// Returns the home as it was given, which may be beyond the lanes.
    pub fn home(&self) -> u16 {
        self.state.lock().home
    }

    /// Changes the home, after a conflict with another process.
    pub fn move_to(&self, home: u16) {
        self.state.lock().home = home;
    }
}

impl LaneGuard {
    /// Returns the lane held.
    pub fn lane(&self) -> u16 {
        self.lane
    }
}

impl Drop for LaneGuard {
    fn drop(&mut self) {
        let mut state = self.state.lock();
        state.free.insert(self.lane);
        state.last_used = Some(self.lane);
    }
}

// The stored form of a stripe: `version (1) | flags (1: sealed, 2: watched) | next (8, big endian) | ignored (8)`.

const VERSION: u8 = 1;
const LENGTH: usize = 18;
const SEALED: u8 = 1;
const WATCHED: u8 = 2;

/// The value of a lane's key. The default represents a missing key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stripe {
    /// Whether writers are rejected.
    pub sealed: bool,
    /// Whether a reader follows the lane's numbers, so that its writers need not tell of each. Whoever clears it writes the stripe,
    /// and so conflicts with the writers that rely on it.
    pub is_watched: bool,
    /// The number for the next writer.
    pub next: u64,
}

impl Stripe {
    /// Decodes what is stored under a lane's key.
    ///
    /// # Errors
    /// [`FenceError::Unreadable`].
    pub fn read(key: &Bytes, value: Option<Bytes>) -> Result<Self, FenceError> {
        match value {
            None => Ok(Self::default()),
            Some(value) => Self::decode(&value).ok_or_else(|| FenceError::Unreadable { key: key.clone() }),
        }
    }

    /// Returns the stored form.
    pub fn encode(self) -> Bytes {
        let mut out = BytesMut::with_capacity(LENGTH);
        out.put_u8(VERSION);
        out.put_u8(u8::from(self.sealed) * SEALED + u8::from(self.is_watched) * WATCHED);
        out.put_u64(self.next);
        out.put_u64(0);
        out.freeze()
    }

    /// Decodes a stripe; `None` if the bytes are not a stripe of this version.
    fn decode(mut bytes: &[u8]) -> Option<Self> {
        if bytes.len() != LENGTH || bytes.get_u8() != VERSION {
            return None;
        }
        let flags = bytes.get_u8();
        let stripe =
            Self { sealed: flags & SEALED != 0, is_watched: flags & WATCHED != 0, next: bytes.get_u64() };
        (flags <= SEALED | WATCHED).then_some(stripe)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use proptest::prelude::*;

    use super::*;

    #[tokio::test]
    async fn a_lane_is_held_by_one_at_a_time() {
        let pool = LanePool::new(2, 1);
        let (first, second) = (pool.acquire().await, pool.acquire().await);
        assert_eq!((first.lane(), second.lane()), (1, 0));

        let mut third = Box::pin(pool.acquire());
        assert!(third.as_mut().now_or_never().is_none());
        drop(first);
        assert_eq!(third.await.lane(), 1);
    }

    #[tokio::test]
    async fn waiters_are_served_in_order() {
        let pool = LanePool::new(1, 0);
        let held = pool.acquire().await;
        let mut early = Box::pin(pool.acquire());
        let mut late = Box::pin(pool.acquire());
        assert!(early.as_mut().now_or_never().is_none());
        assert!(late.as_mut().now_or_never().is_none());
        drop(held);
        assert!(late.as_mut().now_or_never().is_none());
        drop(early.await);
        late.await;
    }

    #[tokio::test]
    async fn transactions_in_sequence_stay_at_home_even_after_a_burst() {
        let pool = LanePool::new(8, 2);
        drop(futures::future::join_all((0..8).map(|_| pool.acquire())).await);
        for lane in [2, 3, 2, 3] {
            assert_eq!(pool.acquire().await.lane(), lane);
        }
        pool.move_to(14);
        for lane in [6, 7, 6] {
            assert_eq!(pool.acquire().await.lane(), lane);
        }
    }

    #[test]
    fn the_stored_form_is_fixed() {
        let stripe = Stripe { sealed: true, is_watched: false, next: 0x0102 };
        assert_eq!(&stripe.encode()[..], b"\x01\x01\0\0\0\0\0\0\x01\x02\0\0\0\0\0\0\0\0");
        let with_a_counter_at_the_end = b"\x01\x01\0\0\0\0\0\0\x01\x02\0\0\0\0\0\0\0\x03";
        assert_eq!(Stripe::decode(with_a_counter_at_the_end), Some(stripe));
        assert_eq!(Stripe { is_watched: true, ..Stripe::default() }.encode()[1], 2);
    }

    #[test]
    fn other_versions_and_torn_values_are_refused() {
        let good = Stripe::default().encode();
        assert_eq!(Stripe::decode(&good[..17]), None);
        for (at, byte) in [(0, 2), (1, 4)] {
            let mut bad = good.to_vec();
            bad[at] = byte;
            assert_eq!(Stripe::decode(&bad), None, "byte {at} = {byte}");
        }
    }

    proptest! {
        #[test]
        fn encoding_round_trips(sealed: bool, is_watched: bool, next: u64) {
            let stripe = Stripe { sealed, is_watched, next };
            prop_assert_eq!(Stripe::decode(&stripe.encode()), Some(stripe));
        }
    }
}
