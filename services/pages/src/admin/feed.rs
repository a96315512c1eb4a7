//! The change feed of a repository. The page asks for what follows its position every few seconds.

use askama::Template;
use braid_metadata::{FeedRequests, Service};
use braid_preview::one_line;
use braid_types::{EventKind, Position, Result, WatchFrom};
use braid_wire::{Event, Watch};
use futures::TryStreamExt;

use crate::format::{When, short, summary};
use crate::link::Link;
use crate::visit::{Answer, Visit};

/// Number of stored events that a response has at most. Of a faster feed, only the newest are shown.
const EVENTS: u64 = 40;
/// Number of changed paths that are shown of one merge or import.
const PATHS: usize = 3;

#[derive(Template)]
#[template(path = "feed.html")]
struct Page {
    rows: Vec<Row>,
    next: Link,
}

struct Row {
    what: String,
    when: When,
    user: String,
    reference: String,
    subject: String,
    commit: Option<(String, Link)>,
    /// Whether further paths of the same change are left out.
    has_more: bool,
}

fn watch(visit: &Visit, from: WatchFrom) -> Watch {
    Watch { repository: visit.repository().clone(), filter: None, from, consumer: None, until_now: true }
}

/// Returns the position at which a watch begins.
async fn position(visit: &Visit, from: WatchFrom) -> Result<Position> {
    let first =
        visit.first(1, Service::watch, watch(visit, from)).await?.pop().and_then(|event| event.position);
    first.ok_or_else(|| crate::fields::invalid("the feed has no position"))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let end = position(visit, WatchFrom::Latest).await?;
    // After a restore, the offset of an open page may belong to other events.
    let is_same_feed = visit.query.number::<u32>("feed")?.is_none_or(|feed| feed == end.feed);
    let known = match visit.query.number::<u64>("after")?.filter(|_| is_same_feed) {
        Some(offset) => offset,
        None => position(visit, WatchFrom::Earliest).await?.offset,
    };
    let (mut offset, mut rows) = (known.max(end.offset.saturating_sub(EVENTS)), Vec::new());
    while offset < end.offset {
        offset = read(visit, Position { offset, ..end.clone() }, end.offset, &mut rows).await?;
    }
    rows.reverse();
    visit.page(
        "Activity",
        &Page { rows, next: visit.link("activity").with("feed", end.feed).with("after", end.offset) },
    )
}

/// Reads the events before `end`, or up to one with many paths. Returns the offset to go on at.
async fn read(visit: &Visit, from: Position, end: u64, rows: &mut Vec<Row>) -> Result<u64> {
    let (mut events, mut repeats) =
        (visit.service.stream(Service::watch, watch(visit, WatchFrom::After(from))).await?, (0, 0));
    while let Some(event) = events.try_next().await? {
        let Some(Position { offset, after, .. }) = &event.position else { continue };
        let stored = if after.is_some() { *offset } else { offset.saturating_sub(1) };
        if stored >= end {
            break;
        }
        if event.kind == EventKind::FeedCheckpoint {
            continue;
        }
        repeats = (stored, if repeats.0 == stored { repeats.1 + 1 } else { 1 });
        if let Some(last) = rows.last_mut().filter(|_| repeats.1 > PATHS + 1) {
            last.has_more = true;
            return Ok(stored + 1);
        }
        rows.push(row(visit, event));
    }
    Ok(end)
}

fn row(visit: &Visit, event: Event) -> Row {
    let subject = match (event.source.as_str(), event.path.as_str(), event.message.as_str()) {
        ("", "", "") => String::new(),
        ("", "", message) => summary(message),
        ("", path, _) => one_line(path),
        (source, path, _) => one_line(&format!("{source} → {path}")),
    };
    let commit = event
        .commit
        .filter(|_| event.path.is_empty())
        .and_then(|id| Some((short(&id), visit.commit_link(&id)?)));
    let what = event.kind.name().replace(['.', '_'], " ").replace("directory", "folder");
    Row {
        what,
        when: visit.when(event.time),
        user: event.user,
        reference: event.reference,
        subject,
        commit,
        has_more: false,
    }
}
