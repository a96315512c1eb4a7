//! The pauses between attempts to deliver an event.

use std::time::Duration;

use braid_retry::Backoff;
use braid_types::Time;

/// They take about three days.
pub(super) const DEFAULT_ATTEMPTS: u32 = 84;
const BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(1), longest: Duration::from_secs(3600), jitter: (0.75, 1.25) };
/// The longest pause that an endpoint can ask for.
const LONGEST_ASKED: Duration = Duration::from_secs(24 * 3600);

/// Returns the pause after this many failures in a row, at least what the endpoint has `asked` for. `chance` is random.
pub(super) fn choose_delivery_pause(failures: u32, asked: Option<Duration>, chance: u32) -> Duration {
    BACKOFF.compute_pause(failures, chance).max(asked.unwrap_or_default().min(LONGEST_ASKED))
}

/// Parses the value of `Retry-After`: seconds, or a date.
pub(super) fn retry_after(value: &str, now: Time) -> Option<Duration> {
    if let Ok(seconds) = value.parse() {
        return Some(Duration::from_secs(seconds));
    }
    Some(Time::parse_http_date(value)?.since(now))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_are_spread_and_take_days() {
        let hours = |chance| {
            let all: Duration =
                (1..DEFAULT_ATTEMPTS).map(|failures| choose_delivery_pause(failures, None, chance)).sum();
            all.as_secs() / 3600
        };
        assert_eq!([0, u32::MAX / 2, u32::MAX].map(hours), [54, 72, 90]);
        assert_eq!(
            [1, 2, 3].map(|failures| choose_delivery_pause(failures, None, 0).as_millis()),
            [750, 1500, 3000]
        );
    }

    #[test]
    fn an_endpoint_can_ask_for_a_longer_pause() {
        let seconds =
            |value| choose_delivery_pause(4, retry_after(value, Time::from_seconds(60)), 0).as_secs();
        assert_eq!(["120", "Thu, 01 Jan 1970 00:03:00 GMT"].map(seconds), [120, 120]);
        assert_eq!(["1", "Thu, 01 Jan 1970 00:00:00 GMT", "-5", "soon"].map(seconds), [6; 4]);
        assert_eq!(seconds("18446744073709551615"), 24 * 3600);
    }
}
