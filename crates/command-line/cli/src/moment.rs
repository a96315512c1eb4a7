//! Times in options: a date, a time, or a distance from now.

use std::str::FromStr;
use std::time::Duration;

use braid_types::{Time, parse_duration};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Moment {
    At(Time),
    Away(Duration),
}

impl FromStr for Moment {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let moment =
            Time::parse_time_or_date(text).map(Self::At).or_else(|| parse_duration(text).map(Self::Away));
        moment.ok_or("expected a date (2027-01-31), a time (2027-01-31T12:00:00Z) or a duration (2h, 90d)")
    }
}

impl Moment {
    pub(crate) fn before(self, now: Time) -> Time {
        match self {
            Self::At(time) => time,
            Self::Away(duration) => now.minus(duration),
        }
    }

    pub(crate) fn after(self, now: Time) -> Time {
        match self {
            Self::At(time) => time,
            Self::Away(duration) => now.plus(duration),
        }
    }
}
