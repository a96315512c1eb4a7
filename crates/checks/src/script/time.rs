//! The module `time`. Times are nanoseconds since 1970, and layouts are Go's.

use std::time::Duration;

use braid_types::{Clock, Time};
use jiff::fmt::strtime;
use jiff::tz::TimeZone;
use jiff::{Timestamp, civil};
use serde_json::Value;

use super::calls::Arguments;

const ISO: &str = "2006-01-02T15:04:05-07:00";
const SECOND: i64 = 1_000_000_000;

/// The parts of Go's reference time, each before those that it begins with, and their directives.
const LAYOUT: &str = "January=%B Jan=%b Monday=%A Mon=%a MST=%Z 2006=%Y 002=%j 01=%m 02=%d 03=%I 04=%M 05=%S 06=%y 15=%H _2=%e \
    PM=%p pm=%P -07:00=%:z -0700=%z Z07:00=%:z Z0700=%z .000000000=%.9f .000000=%.6f .000=%.3f .999999999=%.f .999999=%.f .999=%.f \
    1=%-m 2=%-d 3=%-I 4=%-M 5=%-S %=%%";

pub(super) async fn call(name: &str, arguments: Arguments<'_>, clock: &dyn Clock) -> Result<Value, String> {
    let now = clock.now().since(Time::default()).as_nanos() as i64;
    Ok(match name {
        "now" => now.into(),
        "since" => now.saturating_sub(arguments.integer(0)?).into(),
        "sleep" => {
            tokio::time::sleep(Duration::from_nanos(arguments.integer(0)?.try_into().unwrap_or(0))).await;
            Value::Null
        }
        "add" => {
            let part = |(name, seconds): (&str, i64)| {
                arguments
                    .0
                    .get(1)
                    .and_then(|parts| parts[name].as_i64())
                    .unwrap_or(0)
                    .saturating_mul(seconds * SECOND)
            };
            let parts = [("hour", 3600), ("minute", 60), ("second", 1)].map(part);
            parts.into_iter().fold(arguments.integer(0)?, i64::saturating_add).into()
        }
        "format" => {
            format(arguments.integer(0)?, &arguments.text(1)?, arguments.optional(2).as_deref())?.into()
        }
        "format_iso" => format(arguments.integer(0)?, ISO, arguments.optional(1).as_deref())?.into(),
        "parse" => parse(&arguments.text(0)?, &arguments.text(1)?)?.into(),
        "parse_iso" => parse(ISO, &arguments.text(0)?)?.into(),
        _ => return Err("there is no such function".to_owned()),
    })
}

/// Translates a layout. `is_z` says whether an offset that may be written as `Z` is.
fn directives(mut layout: &str, is_z: bool) -> Result<String, String> {
    if layout.len() > 1000 {
        return Err("the layout is too long".to_owned());
    }
    let mut format = String::new();
    while let Some(character) = layout.chars().next() {
        let mut parts = LAYOUT.split_whitespace().filter_map(|pair| pair.split_once('='));
        let own = &layout[..character.len_utf8()];
        let (part, directive) = parts.find(|(part, _)| layout.starts_with(part)).unwrap_or((own, own));
        format += if is_z && part.starts_with('Z') { "Z" } else { directive };
        layout = &layout[part.len()..];
    }
    Ok(format)
}

fn format(nanos: i64, layout: &str, zone: Option<&str>) -> Result<String, String> {
    let zone = match zone.unwrap_or_default() {
        "" | "UTC" | "Local" => TimeZone::UTC,
        name => TimeZone::get(name).map_err(|_| format!("the server knows no time zone '{name}'"))?,
    };
    let time = Timestamp::from_second(nanos / SECOND).map_err(|error| error.to_string())?.to_zoned(zone);
    strtime::format(directives(layout, time.offset().is_zero())?, &time).map_err(|error| error.to_string())
}

fn parse(layout: &str, text: &str) -> Result<i64, String> {
    let format = directives(layout, text.ends_with('Z'))?;
    let parsed = strtime::parse(format, text).and_then(|parts| {
        let time = parts.to_time().unwrap_or(civil::Time::midnight());
        parts.offset().unwrap_or(jiff::tz::Offset::UTC).to_timestamp(parts.to_date()?.to_datetime(time))
    });
    let parsed = parsed.map_err(|error| format!("'{text}' does not fit the layout '{layout}': {error}"))?;
    parsed.as_nanosecond().try_into().map_err(|_| format!("'{text}' is too far from today"))
}
