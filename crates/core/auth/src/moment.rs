//! The beginning of something that must end in time, even if the store's clock stands still.

use std::time::Duration;

use braid_types::Time;
use tokio::time::Instant;

use crate::Keys;

/// One moment, by the store's clock and by this process's timer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Moment(Time, Instant);

impl Moment {
    pub(crate) fn at(time: Time) -> Self {
        Self(time, Instant::now())
    }

    /// Returns whether it is less than `time` before `now` by both. A moment in the future (the clock was set back) is not.
    pub(crate) fn is_within(self, time: Duration, now: Self) -> bool {
        self.0 <= now.0 && now.0.since(self.0) < time && now.1.saturating_duration_since(self.1) < time
    }
}

impl Keys {
    pub(crate) fn moment(&self) -> Moment {
        Moment::at(self.clock.now())
    }
}
