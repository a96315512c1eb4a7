//! The audit log of the installation or of a repository, the newest request first.

mod detail;
mod subjects;

use std::time::Duration;

use askama::Template;
use braid_metadata::{AdminRequests, Service};
use braid_types::{Result, Time};
use braid_wire::{AuditRecord, ReadAudit};
use futures::TryStreamExt;

use self::detail::Detail;
use self::subjects::Subjects;
use crate::fields::{Fields, invalid};
use crate::format::When;
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, within};

#[derive(Template)]
#[template(path = "audit.html")]
struct Page<'a> {
    query: &'a Fields,
    is_of_repository: bool,
    rows: Vec<Row>,
    /// This page with the reads that it hides.
    with_reads: Option<Link>,
    pager: Pager,
}

/// One request.
struct Row {
    /// The first of its records. They differ only in their action and resource.
    record: AuditRecord,
    when: When,
    subjects: Subjects,
    detail: Detail,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let asked = parse_filter(visit)?;
    let with_reads = asked.without_reads.then(|| visit.here_without(&["after"]).with("reads", 1));
    let (rows, has_more) = within(60, "the search in the audit log", read(visit, asked)).await?;
    let last = rows.last().filter(|_| has_more).map(|row| row.record.time.to_string());
    let (is_of_repository, pager) = (visit.repository.is_some(), visit.pager(last.as_deref()));
    visit.page("Audit log", &Page { query: &visit.query, is_of_repository, rows, with_reads, pager })
}

fn parse_filter(visit: &Visit) -> Result<ReadAudit> {
    let query = &visit.query;
    let time = |key| {
        let parse = |text: String| {
            Time::parse_time_or_date(&text)
                .ok_or_else(|| invalid(format!("'{text}' is not a date such as 2026-01-31")))
        };
        query.optional_text(key).map(parse).transpose()
    };
    let action = query.text("action");
    // Whoever names an operation wants to see it, even if it only reads.
    let without_reads = !query.has("reads") && !action.contains('.');
    Ok(ReadAudit {
        user: query.text("user"),
        action,
        repository: visit.repository.as_ref().map_or_else(|| query.text("repository"), ToString::to_string),
        reference: query.text("reference"),
        path: query.text("path"),
        result: query.text("result"),
        text: query.text("text"),
        since: time("since")?,
        until: time("after")?.or(time("day")?.map(|day| day.plus(Duration::from_secs(86_400)))),
        only_refused: query.has("refused"),
        without_reads,
        limit: None,
    })
}

/// A page ends between two times, because the next one is named by a time.
async fn read(visit: &Visit, asked: ReadAudit) -> Result<(Vec<Row>, bool)> {
    let mut records = visit.service.stream(Service::read_audit, asked).await?;
    let mut rows = Vec::<Row>::new();
    while let Some(record) = records.try_next().await? {
        if let Some(row) = rows.last_mut().filter(|row| is_same_request(&row.record, &record)) {
            row.subjects.add(&record);
            continue;
        }
        if rows.len() >= ROWS && rows.last().is_some_and(|last| last.record.time != record.time) {
            return Ok((rows, true));
        }
        let mut subjects = Subjects::default();
        subjects.add(&record);
        rows.push(Row {
            when: visit.when(record.time),
            subjects,
            detail: Detail::new(&record.detail),
            record,
        });
    }
    Ok((rows, false))
}

fn is_same_request(one: &AuditRecord, other: &AuditRecord) -> bool {
    one.time == other.time
        && one.user == other.user
        && one.operation == other.operation
        && one.request_id == other.request_id
        && one.result == other.result
        && one.detail == other.detail
}
