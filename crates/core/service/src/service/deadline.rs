//! Call deadlines.

use std::future::pending;
use std::time::Duration;

use http::HeaderMap;
use tokio::time::{Instant, sleep_until};

/// Upper bound on the margin subtracted from the caller's timeout, so that the timeout error still arrives in
/// time. The margin is a twentieth of the timeout.
const MAX_DEADLINE_MARGIN: Duration = Duration::from_millis(100);

/// The deadline of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deadline(Option<Instant>);

impl Deadline {
    pub(crate) const NONE: Self = Self(None);

    pub(crate) fn after(timeout: Duration) -> Self {
        Self(Instant::now().checked_add(timeout))
    }

    /// Returns the deadline of the call with these headers, counted from now. A malformed timeout is ignored.
    pub fn of(headers: &HeaderMap) -> Self {
        let text = headers.get("grpc-timeout").and_then(|value| value.to_str().ok());
        let timeout = text.and_then(parse).map(|timeout| timeout - (timeout / 20).min(MAX_DEADLINE_MARGIN));
        Self(timeout.and_then(|timeout| Instant::now().checked_add(timeout)))
    }

    pub(crate) fn has_passed(self) -> bool {
        self.0.is_some_and(|deadline| deadline <= Instant::now())
    }

    /// Waits for the deadline; forever if there is none.
    pub(crate) async fn passed(self) {
        match self.0 {
            Some(deadline) => sleep_until(deadline).await,
            None => pending().await,
        }
    }
}

/// Parses a timeout in the format of gRPC over HTTP/2: at most 8 digits and a unit.
fn parse(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if digits.is_empty() || digits.len() > 8 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let value: u64 = digits.parse().ok()?;
    match unit {
        "H" => Some(Duration::from_secs(value * 3600)),
        "M" => Some(Duration::from_secs(value * 60)),
        "S" => Some(Duration::from_secs(value)),
        "m" => Some(Duration::from_millis(value)),
        "u" => Some(Duration::from_micros(value)),
        "n" => Some(Duration::from_nanos(value)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_unit_is_known() {
        for (text, nanos) in [
            ("2H", 7_200_000_000_000_u128),
            ("2M", 120_000_000_000),
            ("2S", 2_000_000_000),
            ("2m", 2_000_000),
            ("2u", 2_000),
            ("99999999n", 99_999_999),
        ] {
            assert_eq!(parse(text).unwrap().as_nanos(), nanos, "{text}");
        }
    }

    #[test]
    fn malformed_timeouts_are_none() {
        for wrong in ["", "S", "1", "1s", "-1S", "+1S", "123456789S", "1.5S", "1€"] {
            assert_eq!(parse(wrong), None, "{wrong}");
        }
    }
}
