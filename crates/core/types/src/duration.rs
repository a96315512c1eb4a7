//! Human-readable durations.

use std::fmt;
use std::time::Duration;

use jiff::{Span, SpanRelativeTo};

/// Shows how long something took, as `12 ms` or `7.0 s`.
#[derive(Debug, Clone, Copy)]
pub struct TimeTaken(pub Duration);

impl fmt::Display for TimeTaken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.as_millis() {
            millis @ ..1000 => f.pad(&format!("{millis} ms")),
            millis => f.pad(&format!("{:.1} s", millis as f64 / 1000.0)),
        }
    }
}

/// Parses a duration such as `30m`, `1h30m`, `7 days` or `P7D`. A day has 24 hours. Only `0` needs no unit;
/// months and years, whose length varies, are refused.
pub fn parse_duration(text: &str) -> Option<Duration> {
    match text.trim() {
        "0" => Some(Duration::ZERO),
        text => {
            let span: Span = text.parse().ok()?;
            span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
        }
    }
}

/// Parses a number of `unit`s: a bare number, or a [duration](parse_duration) that is a whole number of them.
pub fn parse_duration_in(text: &str, unit: Duration) -> Option<u64> {
    text.trim().parse().ok().or_else(|| {
        let (nanos, unit) = (parse_duration(text)?.as_nanos(), unit.as_nanos());
        nanos.checked_div(unit).filter(|count| count * unit == nanos)?.try_into().ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_has_a_unit_of_fixed_length() {
        for (text, seconds) in [("0", 0), ("90s", 90), ("1h30m", 5400), ("1.5h", 5400), ("7 days", 604_800)] {
            assert_eq!(parse_duration(text), Some(Duration::from_secs(seconds)), "{text}");
        }
        for text in ["", "7", "-1d", "1d ago", "1mo", "1y", "soon"] {
            assert_eq!(parse_duration(text), None, "{text}");
        }
    }

    #[test]
    fn a_time_below_a_second_is_shown_in_milliseconds() {
        let shown =
            [0, 999, 1000, 7049, 600_000].map(|millis| TimeTaken(Duration::from_millis(millis)).to_string());
        assert_eq!(shown, ["0 ms", "999 ms", "1.0 s", "7.0 s", "600.0 s"]);
    }

    #[test]
    fn a_number_of_units_is_never_rounded() {
        let days = |text| parse_duration_in(text, Duration::from_secs(86_400));
        assert_eq!(["7", "7d", "1w", "168h", "P7D"].map(days), [Some(7); 5]);
        assert_eq!(["12h", "36h", "1.5", "-1"].map(days), [None; 4]);
    }
}
