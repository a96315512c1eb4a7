//! The history of a ref or of a path.

mod earlier_path;

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{ObjectPath, PathPrefix, RefExpression, Result};
use braid_wire::Log;

use super::graph::{self, Drawing};
use super::ref_labels::{Labels, REFS, RefLabels};
use crate::format::number;
use crate::link::Link;
use crate::place::{Bar, CommitLine, Place};
use crate::visit::{Answer, Pager, ROWS, Visit, when_allowed, within};

#[derive(Template)]
#[template(path = "log.html")]
struct Page<'a> {
    bar: Bar,
    path: &'a str,
    width: usize,
    /// With the path as each commit has it.
    rows: Vec<(Drawing, CommitLine, Labels, Option<Link>)>,
    /// The path that it was moved from, and the history of that.
    earlier: Option<(String, Link)>,
    /// The number of refs of each kind that have labels, if there are more.
    labelled: Option<String>,
    pager: Pager,
}

/// Asks for the last commits that changed an object or a folder, or without a path for all.
pub(crate) fn log_of(visit: &Visit, reference: RefExpression, path: &str, count: usize) -> Result<Log> {
    let (paths, prefixes) = match path {
        "" => (Vec::new(), Vec::new()),
        _ if path.ends_with('/') => (Vec::new(), vec![PathPrefix::new(path)?]),
        _ => (vec![ObjectPath::existing(path)?], Vec::new()),
    };
    let (repository, limit) = (visit.repository().clone(), Some(count as u32));
    Ok(Log {
        repository,
        reference,
        limit,
        first_parent: false,
        since: None,
        stop_at: None,
        after: None,
        paths,
        prefixes,
    })
}

/// Returns the last commit that changed a path; `None` if there is none that the user may see.
pub(crate) async fn last_commit(place: &Place<'_>, path: &str) -> Result<Option<CommitLine>> {
    let (visit, asked) = (place.visit, log_of(place.visit, place.reference.clone(), path, 1)?);
    let may = visit.may_on_ref(Action::ReadBranch, place.reference.base())
        && place.may_on(Action::ListObjects, path);
    let found = when_allowed(may, || visit.first(1, Service::log, asked)).await?.unwrap_or_default();
    Ok(found.first().map(|commit| place.commit_line(commit)))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, path) = (visit.place().await?, visit.query.get("path"));
    let asked = Log {
        after: visit.query.optional("after")?,
        ..log_of(visit, place.reference.clone(), path, ROWS + 1)?
    };
    let mut commits =
        within(60, "the search in the history", visit.first(ROWS + 1, Service::log, asked)).await?;
    let pager = visit.cut(&mut commits, |commit| commit.id.to_hex());
    // The history of a path leaves commits out, so it is one line.
    let ids: Vec<_> = commits.iter().map(|commit| commit.id).collect();
    let parents = commits.iter().enumerate().map(|(index, commit)| match path {
        "" => (commit.id, commit.commit.parents.as_slice()),
        _ => (commit.id, ids.get(index + 1..index + 2).unwrap_or_default()),
    });
    let (drawings, width) = graph::draw(parents);
    let page = if path.is_empty() || path.ends_with('/') { "" } else { "object" };
    let is_whole = !path.is_empty() && pager.next.is_none();
    let earlier = if is_whole { earlier_path::find(&place, path, commits.last()).await } else { None };
    let mut labels = RefLabels::load(visit).await?;
    let labelled = labels.is_cut.then(|| number(REFS as u64));
    let rows = drawings.into_iter().zip(&commits).map(|(drawing, commit)| {
        let line = place.commit_line(commit);
        let browse = place.add_origin(&visit.link(page).with("ref", commit.id).with("path", path));
        let browse = line.link.is_some().then_some(browse);
        (drawing, line, labels.take(commit.id, place.reference.base()), browse)
    });
    visit.page(
        "Commits",
        &Page {
            bar: place.bar("commits", path),
            path,
            width,
            rows: rows.collect(),
            earlier,
            labelled,
            pager,
        },
    )
}
