//! The division of one request's time into parts.

use std::time::Duration;

use tokio::time::Instant;

use crate::part::Part;

/// The index of the time in which no part is under way.
const OTHER: usize = Part::COUNT;

/// The time that a request has spent on each part.
#[derive(Debug, Clone, Default)]
pub struct RequestTimes {
    under_way: [u32; Part::COUNT],
    begun: [u64; Part::COUNT],
    spent: [Duration; Part::COUNT + 1],
    /// The moment up to which time is in `spent`; `None` while the request is paused.
    counted_until: Option<Instant>,
}

impl RequestTimes {
    /// Returns the time that counts for a part.
    pub fn spent_on(&self, part: Part) -> Duration {
        self.spent[part as usize]
    }

    /// Returns the time in which no part was under way.
    pub fn other(&self) -> Duration {
        self.spent[OTHER]
    }

    /// Returns the sum of all parts and the other time.
    pub fn total(&self) -> Duration {
        self.spent.iter().sum()
    }

    /// Returns how many activities of a part have begun, however short they were.
    pub fn count_activities(&self, part: Part) -> u64 {
        self.begun[part as usize]
    }

    pub(crate) fn begin(&mut self, part: Part) {
        if (part as usize) < self.find_leading() {
            self.catch_up();
        }
        self.under_way[part as usize] += 1;
        self.begun[part as usize] += 1;
    }

    pub(crate) fn end(&mut self, part: Part) {
        if part as usize == self.find_leading() && self.under_way[part as usize] == 1 {
            self.catch_up();
        }
        self.under_way[part as usize] -= 1;
    }

    pub(crate) fn pause(&mut self) {
        self.catch_up();
        self.counted_until = None;
    }

    pub(crate) fn resume(&mut self) {
        self.counted_until.get_or_insert_with(Instant::now);
    }

    /// Counts the time since the leading part last changed. Only such a change has to read the clock.
    pub(crate) fn catch_up(&mut self) {
        let leading = self.find_leading();
        if let Some(until) = &mut self.counted_until {
            let now = Instant::now();
            self.spent[leading] += now.saturating_duration_since(*until);
            *until = now;
        }
    }

    /// Returns the index of the part for which the present moment counts.
    fn find_leading(&self) -> usize {
        self.under_way.iter().position(|count| *count > 0).unwrap_or(OTHER)
    }
}
