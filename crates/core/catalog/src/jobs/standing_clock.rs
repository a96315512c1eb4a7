//! Leases while the store's clock stands still, as PD's does after its machine was ahead.
//!
//! No lease would end then. So each renewal changes the lease's end a little, and a process that has seen the same end for the whole
//! remaining time, by its own timer, takes the holder for lost. If it is wrong, the fence keeps the job safe.

use std::time::Duration;

use braid_types::Time;
use bytes::Bytes;
use tokio::time::Instant;

use crate::context::Context;

/// The number of seconds through which the end of a lease cycles. It is a prime, so that regular looks rarely find the same end.
const CYCLE: u64 = 17;

/// Returns the end of a lease that is renewed for `time`, and that had the `former` one.
pub(super) fn end_of_lease(context: &Context, former: Time, time: Duration) -> Time {
    let end = context.now().plus(time);
    if time.is_zero() || !context.is_clock_standing() {
        return end;
    }
    // The clock runs on for a moment between two timestamps, so the step is kept in the end's remainder.
    let remainder = |time: Time| time.seconds.unsigned_abs() % CYCLE;
    end.plus(Duration::from_secs((remainder(former) + 1 + CYCLE - remainder(end)) % CYCLE))
}

/// Returns whether the clock stands still, and this process has seen a lease unchanged for so long.
pub(crate) fn has_outwaited(context: &Context, key: &[u8], fence: u64, until: Time, time: Duration) -> bool {
    let mut seen = context.seen_leases.lock();
    if !context.is_clock_standing() {
        seen.clear();
        return false;
    }
    match seen.get(key) {
        Some(&(seen_fence, seen_until, since)) if (seen_fence, seen_until) == (fence, until) => {
            since.elapsed() > time
        }
        _ => {
            seen.insert(Bytes::copy_from_slice(key), (fence, until, Instant::now()));
            false
        }
    }
}
