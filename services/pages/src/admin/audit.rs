//! The audit log of the installation or of a repository, the newest record first.

mod detail;

use std::time::Duration;

use askama::Template;
use braid_metadata::Service;
use braid_preview::one_line;
use braid_types::{Result, Time};
use braid_wire::{AuditRecord, ReadAudit};
use futures::TryStreamExt;

use self::detail::Detail;
use crate::fields::{Fields, invalid};
use crate::format::When;
use crate::visit::{Answer, Pager, ROWS, Visit, within};

/// Number of rows that are shown of one request.
const ROWS_OF_REQUEST: usize = 20;

#[derive(Template)]
#[template(path = "audit.html")]
struct Page<'a> {
    query: &'a Fields,
    is_of_repository: bool,
    rows: Vec<Row>,
    pager: Pager,
}

struct Row {
    record: AuditRecord,
    when: When,
    resource: String,
    detail: Detail,
    /// Number of further rows of its request.
    more: usize,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (query, mut asked) = (&visit.query, ReadAudit::default());
    let time = |key| {
        let parse = |text: String| {
            Time::parse_time_or_date(&text)
                .ok_or_else(|| invalid(format!("'{text}' is not a date such as 2026-01-31")))
        };
        query.optional_text(key).map(parse).transpose()
    };
    (asked.user, asked.action) = (query.text("user"), query.text("action"));
    asked.repository =
        visit.repository.as_ref().map_or_else(|| query.text("repository"), ToString::to_string);
    (asked.path, asked.only_refused) = (query.text("path"), query.has("refused"));
    asked.until = time("after")?.or(time("day")?.map(|day| day.plus(Duration::from_secs(86_400))));
    let (rows, has_more) = within(60, "the search in the audit log", read(visit, asked)).await?;
    let last = rows.last().filter(|_| has_more).map(|row| row.record.time.to_string());
    let is_of_repository = visit.repository.is_some();
    visit.page("Audit log", &Page { query, is_of_repository, rows, pager: visit.pager(last.as_deref()) })
}

/// A page ends between two times, because the next one is named by a time.
async fn read(visit: &Visit, asked: ReadAudit) -> Result<(Vec<Row>, bool)> {
    let (mut records, mut rows, mut repeats) =
        (visit.service.stream(Service::read_audit, asked).await?, Vec::<Row>::new(), 0);
    while let Some(record) = records.try_next().await? {
        repeats =
            if rows.last().is_some_and(|last| last.record.time == record.time) { repeats + 1 } else { 0 };
        if repeats == 0 && rows.len() >= ROWS {
            return Ok((rows, true));
        }
        if let Some(last) = rows.last_mut().filter(|_| repeats >= ROWS_OF_REQUEST) {
            last.more += 1;
            continue;
        }
        let parts = [&record.repository, &record.reference, &record.path, &record.resource]
            .into_iter()
            .filter(|part| !part.is_empty());
        let resource = one_line(&parts.map(String::as_str).collect::<Vec<_>>().join("/"));
        rows.push(Row {
            when: visit.when(record.time),
            resource,
            detail: Detail::new(&record.detail),
            more: 0,
            record,
        });
    }
    Ok((rows, false))
}
