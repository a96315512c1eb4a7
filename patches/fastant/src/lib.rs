//! The part of the `fastant` crate that `foyer` uses, on the standard clock.
//!
//! The original calibrates the processor's counter in a busy loop before `main`, which delays every command by 20 ms or more.
//! `foyer` reads this clock only to throttle a disk.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};
pub use std::time::Instant;

/// An instant that threads share.
#[derive(Debug)]
pub struct Atomic(Mutex<Instant>);

impl Atomic {
    /// Creates one with this value.
    pub fn new(instant: Instant) -> Self {
        Self(Mutex::new(instant))
    }

    /// Returns the value.
    pub fn load(&self, _: Ordering) -> Instant {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the value.
    pub fn store(&self, instant: Instant, _: Ordering) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = instant;
    }
}
