//! A limit on failed attempts to sign in.
//!
//! Attempts count by address and key id, whether the key exists or not. So a caller elsewhere, or one with another
//! key behind the same proxy, is not locked out.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;

use braid_types::{Code, Error, Reason};
use parking_lot::Mutex;

use crate::Keys;
use crate::moment::Moment;

const WINDOW: Duration = Duration::from_secs(60);
const FAILURES: u32 = 100;

/// Maximum number of counters. Longer ids belong to no key.
const CAPACITY: usize = 100_000;
const ID_BYTES: usize = 20;

/// The start of the window and its number of failures.
type Counter = (Moment, u32);

#[derive(Default)]
pub(crate) struct Attempts(Mutex<HashMap<(Option<IpAddr>, String), Counter>>);

impl Keys {
    /// Refuses a caller whose attempts with `id` have failed too often in the last minute.
    pub fn check_attempts(&self, id: &str, address: Option<IpAddr>) -> Result<(), Error> {
        let mut counters = self.attempts.0.lock();
        if counters.is_empty() {
            return Ok(());
        }
        let key = (address, id.to_owned());
        match counters.get(&key) {
            Some((start, _)) if !start.is_within(WINDOW, self.moment()) => drop(counters.remove(&key)),
            Some((_, FAILURES..)) => {
                let message = format!("{FAILURES} attempts to sign in have failed: wait a minute");
                return Err(Error::new(Code::Unauthenticated, "authorization", message)
                    .with_reason(Reason::TooManyAttempts));
            }
            _ => {}
        }
        Ok(())
    }

    /// Counts a failed attempt.
    pub fn note_failure(&self, id: &str, address: Option<IpAddr>) {
        if id.len() > ID_BYTES {
            return;
        }
        let (mut counters, now) = (self.attempts.0.lock(), self.moment());
        if counters.len() >= CAPACITY {
            counters.retain(|_, (start, count)| *count >= FAILURES && start.is_within(WINDOW, now));
        }
        counters.entry((address, id.to_owned())).or_insert((now, 0)).1 += 1;
    }
}
