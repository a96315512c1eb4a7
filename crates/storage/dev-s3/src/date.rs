//! Time formats of signatures and clients.

use std::time::Duration;

use braid_types::Time;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

const COMPACT: &str = "%Y%m%dT%H%M%SZ";

const ALMOST_A_SECOND: Duration = Duration::from_nanos(999_999_999);

/// Returns the expiry time for a lifetime that starts at `now`. Clients see whole seconds.
pub(crate) fn end_of(now: Time, life: Duration) -> Time {
    now.plus(life + ALMOST_A_SECOND).whole_seconds()
}

/// Parses a time in the format of signatures.
pub(crate) fn parse_compact(text: &str) -> Option<Time> {
    let time = DateTime::strptime(COMPACT, text).ok()?.to_zoned(TimeZone::UTC).ok()?;
    Some(Time::from_seconds(time.timestamp().as_second()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_of_signatures_are_parsed() {
        let time = Time::from_seconds(1_440_938_160);
        assert_eq!(parse_compact("20150830T123600Z"), Some(time));
        assert_eq!(parse_compact("2015-08-30"), None);
    }
}
