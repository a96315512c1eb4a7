//! A share of the budget from which work reserves what it needs.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, Error, Reason};

use crate::shares::{Capacity, Slot, Slots, Tenant};

/// Bytes of one slot.
const UNIT: u64 = 1 << 10;
/// Shorter than the timeouts of common clients, so that they learn why they were refused.
const LONGEST_WAIT: Duration = Duration::from_secs(20);

/// A number of bytes that are shared fairly. A reservation counts against the [current](Tenant::current) tenant.
///
/// A request for more than the whole pool gets the whole pool, so that it runs alone instead of never.
#[derive(Debug)]
pub struct Pool {
    name: &'static str,
    purpose: &'static str,
    units: usize,
    slots: Slots,
    waits: AtomicU64,
    refusals: AtomicU64,
}

/// Bytes of a pool, which return to it when this is dropped.
#[derive(Debug)]
#[must_use]
pub struct Reservation(Slot);

/// The refusal of a pool. The same request may succeed later.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the server has no memory left for {purpose}: try again later, or raise its --memory-budget")]
pub struct Exhausted {
    purpose: &'static str,
}

/// The metrics of a pool.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PoolUsage {
    /// The pool's name.
    pub name: &'static str,
    /// Its size in bytes.
    pub limit: u64,
    /// The bytes that are reserved. Light users can exceed the limit by a quarter.
    pub used: u64,
    /// Number of requests that had to wait.
    pub waits: u64,
    /// Number of requests that were refused.
    pub refusals: u64,
}

impl Pool {
    pub(crate) fn new(name: &'static str, purpose: &'static str, bytes: u64) -> Self {
        let units = units(bytes);
        let slots = Slots::new(Capacity::of_amounts(units));
        Self { name, purpose, units, slots, waits: AtomicU64::new(0), refusals: AtomicU64::new(0) }
    }

    /// Reserves bytes if they are free now.
    pub fn try_reserve(&self, bytes: u64) -> Option<Reservation> {
        self.slots.try_take(Tenant::current(), units(bytes).min(self.units)).map(Reservation)
    }

    /// Reserves bytes, and waits up to 20 seconds for them.
    #[boxed]
    pub async fn reserve(&self, bytes: u64) -> Result<Reservation, Exhausted> {
        match self.try_reserve(bytes) {
            Some(reservation) => Ok(reservation),
            None => tokio::time::timeout(LONGEST_WAIT, self.wait_for(bytes)).await.map_err(|_| self.refuse()),
        }
    }

    /// Waits for bytes without a time limit. Only for a pool whose holders have time limits of their own.
    #[boxed]
    pub async fn wait_for(&self, bytes: u64) -> Reservation {
        if let Some(reservation) = self.try_reserve(bytes) {
            return reservation;
        }
        self.waits.fetch_add(1, Ordering::Relaxed);
        Reservation(self.slots.take(Tenant::current(), units(bytes).min(self.units)).await)
    }

    /// Enlarges a reservation of this pool to `bytes`. It never waits, because holders that wait for each other would deadlock.
    pub fn grow(&self, reservation: &mut Reservation, bytes: u64) -> Result<(), Exhausted> {
        if reservation.0.grow_to(units(bytes)) { Ok(()) } else { Err(self.refuse()) }
    }

    /// Counts a refusal, and returns its error.
    pub fn refuse(&self) -> Exhausted {
        self.refusals.fetch_add(1, Ordering::Relaxed);
        Exhausted { purpose: self.purpose }
    }

    /// Returns the current metrics.
    pub fn usage(&self) -> PoolUsage {
        let limit = self.units as u64 * UNIT;
        PoolUsage {
            name: self.name,
            limit,
            used: self.slots.used() as u64 * UNIT,
            waits: self.waits.load(Ordering::Relaxed),
            refusals: self.refusals.load(Ordering::Relaxed),
        }
    }
}

fn units(bytes: u64) -> usize {
    u32::try_from(bytes.div_ceil(UNIT)).unwrap_or(u32::MAX) as usize
}

impl From<Exhausted> for Error {
    fn from(exhausted: Exhausted) -> Self {
        Self::new(Code::Busy, "request", exhausted.to_string()).with_reason(Reason::Overloaded)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pool() -> Pool {
        Pool::new("test", "tests", 10 * UNIT)
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_waits_for_memory_and_is_refused_if_none_comes() {
        let pool = pool();
        let first = pool.reserve(6 * UNIT).await.unwrap();
        assert!(Error::from(pool.reserve(6 * UNIT).await.unwrap_err()).is_retryable());
        let release = async {
            tokio::time::sleep(LONGEST_WAIT / 2).await;
            drop(first);
        };
        let (second, ()) = tokio::join!(pool.reserve(7 * UNIT), release);
        assert!(second.is_ok());
        assert_eq!(
            pool.usage(),
            PoolUsage { name: "test", limit: 10 * UNIT, used: 7 * UNIT, waits: 2, refusals: 1 }
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_user_who_fills_the_pool_leaves_room_for_another() {
        let pool = pool();
        let reserve = |user, bytes| Tenant::new(user, None).scope(pool.reserve(bytes));
        let _all = reserve("heavy", 10 * UNIT).await.unwrap();
        assert!(reserve("heavy", UNIT).await.is_err());
        assert!(reserve("light", 2 * UNIT).await.is_ok());
    }

    #[test]
    fn a_request_larger_than_the_pool_runs_alone() {
        let pool = pool();
        let _large = pool.try_reserve(u64::MAX).unwrap();
        assert!(pool.try_reserve(1).is_none());
    }

    #[test]
    fn a_reservation_grows_only_within_the_pool() {
        let pool = pool();
        let mut reservation = pool.try_reserve(UNIT).unwrap();
        pool.grow(&mut reservation, 10 * UNIT).unwrap();
        pool.grow(&mut reservation, UNIT).unwrap();
        assert!(pool.grow(&mut reservation, 11 * UNIT).is_err());
        drop(reservation);
        assert_eq!(pool.usage().used, 0);
    }
}
