//! A lease that a process grants itself by a check of the object store, and shares among its requests.

use std::time::Duration;

use braid_stopwatch::Part;
use braid_types::{Clock, Error, Result, Time};
use parking_lot::RwLock;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The result of the last successful check, whose age counts from before that check.
pub(crate) struct CheckedLease<T> {
    confirmed: RwLock<Option<Confirmed<T>>>,
    /// The last failure and its time. The lock is held during a check, so that waiting callers share the result.
    failure: Mutex<Option<(Instant, Error)>>,
}

#[derive(Clone, Copy)]
struct Confirmed<T> {
    found: T,
    began: Instant,
    /// The monotonic clock may stand still while a machine is suspended.
    began_at: Time,
}

impl<T> Default for CheckedLease<T> {
    fn default() -> Self {
        Self { confirmed: RwLock::new(None), failure: Mutex::new(None) }
    }
}

impl<T: Copy> CheckedLease<T> {
    /// Returns the last result, if it is younger than `max_age` by both clocks.
    pub(crate) fn younger_than(&self, max_age: Duration, clock: &dyn Clock) -> Option<T> {
        let Confirmed { found, began, began_at } = (*self.confirmed.read())?;
        (began.elapsed().max(clock.now().since(began_at)) < max_age).then_some(found)
    }

    /// Returns whether no check is running, and none has failed within `pause`.
    pub(crate) fn is_idle(&self, pause: Duration) -> bool {
        let failure = self.failure.try_lock();
        failure.is_ok_and(|failure| failure.as_ref().is_none_or(|(ended, _)| ended.elapsed() >= pause))
    }

    /// Returns a result that is younger than `max_age`, or from a check that began after this call.
    pub(crate) async fn renew(
        &self,
        max_age: Duration,
        clock: &dyn Clock,
        check: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let called = Instant::now();
        let mut failure = Part::Slot.wait_for(self.failure.lock()).await;
        let later = self.confirmed.read().filter(|confirmed| confirmed.began > called);
        if let Some(found) = later.map(|later| later.found).or_else(|| self.younger_than(max_age, clock)) {
            return Ok(found);
        }
        if let Some((_, error)) = failure.as_ref().filter(|(ended, _)| *ended > called) {
            return Err(error.clone());
        }
        let (began, began_at) = (Instant::now(), clock.now());
        let found = check.await.inspect_err(|error| *failure = Some((Instant::now(), error.clone())))?;
        *self.confirmed.write() = Some(Confirmed { found, began, began_at });
        Ok(found)
    }
}
