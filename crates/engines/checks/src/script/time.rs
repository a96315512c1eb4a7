//! What the module `time` needs of the server: the clock, and the rules of time zones.

use std::time::Duration;

use braid_types::{Clock, Time};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::{Value, json};

use super::calls::Arguments;

pub(super) async fn call(name: &str, arguments: Arguments<'_>, clock: &dyn Clock) -> Result<Value, String> {
    let now = clock.now().since(Time::default()).as_nanos() as i64;
    Ok(match name {
        "now" => now.into(),
        "since" => now.saturating_sub(arguments.integer(0)?).into(),
        "sleep" => {
            tokio::time::sleep(Duration::from_nanos(arguments.integer(0)?.try_into().unwrap_or(0))).await;
            Value::Null
        }
        "zone" => zone(&arguments.text(0)?, arguments.integer(1)?)?,
        _ => return Err("there is no such function".to_owned()),
    })
}

/// Returns the offset in seconds and the abbreviation that a zone has at a second since 1970.
fn zone(name: &str, second: i64) -> Result<Value, String> {
    let zone = TimeZone::get(name).map_err(|_| format!("the server knows no time zone '{name}'"))?;
    let found = zone.to_offset_info(Timestamp::from_second(second).map_err(|error| error.to_string())?);
    Ok(json!({"offset": found.offset().seconds(), "abbreviation": found.abbreviation()}))
}
