//! The audit log of the installation or of a repository, the newest request first.

use std::time::Duration;

use askama::Template;
use braid_metadata::{AdminRequests, Service};
use braid_preview::one_line;
use braid_types::{Result, Time};
use braid_wire::{AuditRecord, ReadAudit};
use futures::TryStreamExt;
use serde_json::{Map, Value};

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

// The detail of an audit record in words. Settings and policies are recorded as JSON.

/// Number of characters that are dropped at most to make a cut record whole.
const DROPPED: usize = 300;

#[derive(Debug, Default, PartialEq, Eq)]
struct Detail {
    text: String,
    /// Names with their values, which can have several lines.
    facts: Vec<(String, String)>,
    /// Whether the log has only the beginning.
    is_cut: bool,
}

impl Detail {
    fn new(recorded: &str) -> Self {
        let whole = serde_json::from_str(recorded).ok();
        let is_cut = whole.is_none();
        match whole.or_else(|| beginning(recorded)) {
            Some(fields) => Self { text: String::new(), facts: facts(&fields), is_cut },
            None => Self { text: recorded.to_owned(), ..Self::default() },
        }
    }
}

fn facts(fields: &Map<String, Value>) -> Vec<(String, String)> {
    let given = fields.iter().filter(|(_, value)| !value.is_null());
    given.map(|(name, value)| (name.replace('_', " "), words(value))).collect()
}

fn words(value: &Value) -> String {
    let text = match value {
        Value::String(text) => text.trim_end().to_owned(),
        Value::Array(items) => {
            let separator = if items.iter().any(Value::is_object) { "\n" } else { ", " };
            items.iter().map(words).collect::<Vec<_>>().join(separator)
        }
        Value::Object(fields) => {
            let field = |(name, value)| format!("{name}: {}", words(value));
            fields.iter().map(field).collect::<Vec<_>>().join("; ")
        }
        other => other.to_string(),
    };
    if text.is_empty() { "none".to_owned() } else { text }
}

/// Reads an object whose end is cut off.
fn beginning(json: &str) -> Option<Map<String, Value>> {
    if !json.starts_with("{\"") {
        return None;
    }
    let ends = json.char_indices().rev().map(|(start, character)| start + character.len_utf8());
    ends.take(DROPPED).find_map(|end| serde_json::from_str(&closed(&json[..end])).ok())
}

/// Closes the string, the arrays and the objects that are open.
fn closed(json: &str) -> String {
    let mut open = Vec::new();
    let mut characters = json.chars();
    while let Some(character) = characters.next() {
        match (open.last().copied(), character) {
            (Some('"'), '\\') => drop(characters.next()),
            (Some(end), _) if end == character => drop(open.pop()),
            (Some('"'), _) => {}
            (_, '"') => open.push('"'),
            (_, '[') => open.push(']'),
            (_, '{') => open.push('}'),
            _ => {}
        }
    }
    json.chars().chain(open.into_iter().rev()).collect()
}

// What a request was about. The log has a record for each permission that it needed, and several can be for one thing.

/// Number of subjects that are shown of one request.
const SHOWN: usize = 20;

#[derive(Default)]
struct Subjects {
    shown: Vec<Subject>,
    /// Number of further records.
    more: usize,
}

struct Subject {
    name: String,
    /// Whether it is a path without a ref.
    is_on_all_refs: bool,
    /// What was done to an object, such as `DeleteObject`; empty for other subjects.
    action: String,
}

impl Subjects {
    fn add(&mut self, record: &AuditRecord) {
        let parts = [&record.repository, &record.reference, &record.path, &record.resource];
        let parts: Vec<_> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
        let name = one_line(&parts.join("/"));
        let has_path = !record.path.is_empty();
        let action = record.action.rsplit(':').next().filter(|_| has_path).unwrap_or_default().to_owned();
        if name.is_empty() || self.shown.iter().any(|known| known.name == name && known.action == action) {
            return;
        }
        if self.shown.len() == SHOWN {
            self.more += 1;
        } else {
            self.shown.push(Subject {
                name,
                is_on_all_refs: has_path && record.reference.is_empty(),
                action,
            });
        }
    }

    /// Returns each subject, with its action where the operation does not tell that, as in a move or a batch of changes.
    fn list_with_actions(&self, operation: &str) -> Vec<(&Subject, &str)> {
        let mut actions =
            self.shown.iter().map(|subject| &subject.action).filter(|action| !action.is_empty());
        let first = actions.next();
        let is_ambiguous = operation.contains(".apply") || actions.any(|action| Some(action) != first);
        self.shown
            .iter()
            .map(|subject| (subject, if is_ambiguous { subject.action.as_str() } else { "" }))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHECKS: &str = r#"{"hooks":null,"patterns":[],"required":"checks:\n  - {name: \"é\"}\n"}"#;

    #[test]
    fn json_becomes_names_and_values_and_other_text_stays() {
        let facts = [("patterns", "none"), ("required", "checks:\n  - {name: \"é\"}")];
        assert_eq!(Detail::new(CHECKS).facts, facts.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let policy = Detail::new(r#"{"statement":[{"action":["a","b"],"effect":"deny"},{"action":["c"]}]}"#);
        assert_eq!(policy.facts[0].1, "action: a, b; effect: deny\naction: c");
        for text in ["", "from 'main'", "{a}", "12"] {
            assert_eq!(Detail::new(text), Detail { text: text.to_owned(), ..Detail::default() });
        }
    }

    #[test]
    fn a_record_is_read_wherever_it_is_cut() {
        for (end, _) in CHECKS.char_indices().skip(2) {
            let detail = Detail::new(&CHECKS[..end]);
            assert!(detail.is_cut && detail.text.is_empty(), "{end}: {detail:?}");
        }
        assert_eq!(Detail::new(&CHECKS[..CHECKS.len() - 5]).facts[1].1, "checks:\n  - {name: \"é\"");
    }

    fn describe(operation: &str, records: &[(&str, &str)]) -> Vec<String> {
        let mut subjects = Subjects::default();
        for &(action, path) in records {
            let (action, repository, path) = (action.into(), "lake".into(), path.into());
            subjects.add(&AuditRecord { action, repository, path, ..AuditRecord::default() });
        }
        let listed = subjects.list_with_actions(operation);
        listed.into_iter().map(|(subject, action)| format!("{} {action}", subject.name)).collect()
    }

    #[test]
    fn a_subject_is_shown_once_and_its_action_only_where_the_operation_does_not_tell() {
        let (delete, write) = (("fs:DeleteObject", "a"), ("fs:WriteObject", "b"));
        assert_eq!(
            describe("erasure.start_erasure", &[("braid:EraseData", ""), ("fs:ListObjects", "")]),
            ["lake "]
        );
        assert_eq!(describe("object.delete_object", &[delete]), ["lake/a "]);
        assert_eq!(describe("object.apply", &[delete]), ["lake/a DeleteObject"]);
        assert_eq!(
            describe("object.move_object", &[delete, write]),
            ["lake/a DeleteObject", "lake/b WriteObject"]
        );
    }
}
