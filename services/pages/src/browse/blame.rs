//! The commit that put each object below a folder there.

use askama::Template;
use braid_metadata::Service;
use braid_preview::one_line;
use braid_wire::{Blame, BlameLine};

use crate::format::{short, summary};
use crate::link::Link;
use crate::place::{Bar, CommitLine};
use crate::visit::{Answer, Visit, within};

/// Number of objects on the page.
const OBJECTS: usize = 200;

#[derive(Template)]
#[template(path = "blame.html")]
struct Page {
    bar: Bar,
    rows: Vec<(String, Link, CommitLine)>,
    is_cut: bool,
    folder: Link,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, prefix) = (visit.place().await?, visit.query.prefix("path")?);
    let asked = Blame {
        repository: visit.repository().clone(),
        reference: place.reference.clone(),
        prefix: prefix.clone(),
    };
    let lines = within(30, "blame of this folder", visit.first(OBJECTS + 1, Service::blame, asked)).await?;
    let is_cut = lines.len() > OBJECTS;
    let row = |BlameLine { path, commit_id, committer, created_at, summary: message }| {
        let (link, when) = (place.commit_link(&commit_id), visit.when(created_at));
        let commit =
            CommitLine { short: short(&commit_id), link, summary: summary(&message), committer, when };
        (one_line(&path.as_str()[prefix.as_str().len()..]), place.link("commits", path.as_str()), commit)
    };
    visit.page(
        "Blame",
        &Page {
            bar: place.bar("blame", prefix.as_str()),
            rows: lines.into_iter().take(OBJECTS).map(row).collect(),
            is_cut,
            folder: place.link("", prefix.as_str()).with("view", "list"),
        },
    )
}
