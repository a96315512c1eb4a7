//! Choosing the time as of which a branch is browsed.

use askama::Template;
use braid_types::{BranchName, RefExpression, Result, Time};

use crate::fields::invalid;
use crate::link::Link;
use crate::visit::{Answer, Visit, redirect};

#[derive(Template)]
#[template(path = "as_of.html")]
struct Page<'a> {
    action: Link,
    branch: BranchName,
    path: &'a str,
    /// The first value of the field, which has no time zone.
    time: &'a str,
    reflog: Link,
}

/// Asks for a time or, given one, goes on to the folder as it was then.
pub(crate) async fn show(visit: &Visit) -> Answer {
    let reference: RefExpression = visit.query.parsed("ref")?;
    let branch = BranchName::new(reference.base())?;
    let path = visit.query.get("path");
    if let Some(typed) = visit.query.optional_text("time") {
        let then = format!("{branch}@{{{}}}", in_utc(&typed)?);
        return Ok(redirect(&visit.link("").with("ref", then).with("path", path)));
    }
    let time = reference.as_of()?.unwrap_or_else(|| visit.app.clock.now()).whole_seconds().to_string();
    let reflog = visit.link("reflog").with("name", &branch);
    let page = Page { action: visit.link("as-of"), branch, path, time: time.trim_end_matches('Z'), reflog };
    visit.page("Choose a time", &page)
}

/// Parses the value of the field. Browsers leave out the seconds if they are zero.
fn in_utc(typed: &str) -> Result<Time> {
    let seconds = if typed.matches(':').count() == 1 { ":00" } else { "" };
    Time::parse_rfc3339(&format!("{typed}{seconds}Z"))
        .ok_or_else(|| invalid(format!("'{typed}' is not a time in UTC, such as 2027-01-31T12:00")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_field_is_read_as_utc_with_or_without_seconds() {
        assert_eq!(in_utc("1970-01-01T00:02").unwrap(), Time::from_seconds(120));
        assert_eq!(in_utc("1970-01-01T00:02:05").unwrap(), Time::from_seconds(125));
        for wrong in ["yesterday", "1970-01-01", "1970-01-01T00:02+01:00"] {
            assert!(in_utc(wrong).is_err(), "{wrong}");
        }
    }
}
