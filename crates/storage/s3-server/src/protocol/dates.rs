//! Times in responses, from seconds since 1970.
//!
//! Whoever links an object may give it any time. Responses show the nearest one that their formats can hold.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::fmt::temporal::DateTimePrinter;
use s3s::dto::Timestamp;

const XML_DATES: DateTimePrinter = DateTimePrinter::new().precision(Some(3));

/// Converts a time to the protocol library's type.
#[must_use]
pub fn timestamp(seconds: i64) -> Timestamp {
    system_time(seconds).into()
}

/// Formats a time for a header.
#[must_use]
pub fn http_date(seconds: i64) -> String {
    httpdate::fmt_http_date(system_time(seconds))
}

/// Appends a time in the format of XML responses.
pub(super) fn push_xml_date(xml: &mut String, seconds: i64) {
    let time = jiff::Timestamp::from_second(clamped(seconds)).expect("the time is in the calendar");
    XML_DATES.print_timestamp(&time, xml).expect("a string takes all that is written");
}

fn system_time(seconds: i64) -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(clamped(seconds).unsigned_abs())
}

/// Returns the time that responses show.
pub(super) fn clamped(seconds: i64) -> i64 {
    seconds.clamp(0, jiff::Timestamp::MAX.as_second())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_between_1970_and_9999() {
        for (seconds, header, xml) in [
            (1_255_369_830, "Mon, 12 Oct 2009 17:50:30 GMT", "2009-10-12T17:50:30.000Z"),
            (-86_400, "Thu, 01 Jan 1970 00:00:00 GMT", "1970-01-01T00:00:00.000Z"),
            (i64::MAX, "Thu, 30 Dec 9999 22:00:00 GMT", "9999-12-30T22:00:00.000Z"),
        ] {
            let mut written = String::new();
            push_xml_date(&mut written, seconds);
            assert_eq!((http_date(seconds).as_str(), written.as_str()), (header, xml));
        }
    }
}
