//! The module `time`. Times are nanoseconds since 1970, and layouts are Go's.

mod layout;
mod parse;

use jiff::Timestamp;
use jiff::tz::Offset;
use mlua::{Error, Lua, Result, Table};

use super::Module;
use crate::script::child::call_server;
use crate::script::go::lossy;
use crate::script::runtime::follows_lakefs;
use crate::script::values::{Text, Whole};

const ISO: &str = "2006-01-02T15:04:05-07:00";
const SECOND: i64 = 1_000_000_000;

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module.add_remote("time", "now since sleep")?;
    module.add("add", |_, (Whole(mut time), parts): (Whole, Table)| {
        for (name, seconds) in [("hour", 3600), ("minute", 60), ("second", 1)] {
            let Whole(count) = parts.get::<Option<Whole>>(name)?.unwrap_or_default();
            time = time.saturating_add(count.saturating_mul(seconds * SECOND));
        }
        Ok(Whole(time))
    })?;
    module
        .add("format", |lua, (time, layout, zone): (_, Text, _)| format(lua, time, &lossy(&layout), zone))?;
    module.add("format_iso", |lua, (time, zone)| format(lua, time, ISO, zone))?;
    module.add("parse", |lua, (layout, text): (Text, Text)| parse(lua, &lossy(&layout), &lossy(&text)))?;
    module.add("parse_iso", |lua, text: Text| parse(lua, ISO, &lossy(&text)))
}

/// As in lakeFS, the fraction of the second is dropped.
fn format(lua: &Lua, Whole(time): Whole, layout: &str, zone: Option<String>) -> Result<String> {
    let second = time / SECOND;
    let (offset, abbreviation) = match zone.unwrap_or_default().as_str() {
        "" | "UTC" | "Local" => (0, "UTC".to_owned()),
        name => {
            let zone: Table =
                lua.unpack_multi(call_server(lua, "time.zone", vec![name.into(), second.into()], &[])?)?;
            (zone.get("offset")?, zone.get("abbreviation")?)
        }
    };
    let local =
        Offset::UTC.to_datetime(Timestamp::from_second(second + i64::from(offset)).map_err(Error::runtime)?);
    Ok(layout::parts(layout).into_iter().map(|part| part.format(local, offset, &abbreviation)).collect())
}

fn parse(lua: &Lua, layout: &str, text: &str) -> Result<Whole> {
    let time = parse::nanoseconds(&layout::parts(layout), text)
        .ok_or_else(|| Error::runtime(format!("'{text}' is not a time with the layout '{layout}'")))?;
    // lakeFS wraps around, so that its scripts can validate `9999-12-31`, or a time without a date.
    if !follows_lakefs(lua) && i64::try_from(time).is_err() {
        return Err(Error::runtime(format!("'{text}' is too far from today")));
    }
    Ok(Whole(time as i64))
}
