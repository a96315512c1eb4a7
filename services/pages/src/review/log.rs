//! The history of a ref or of a path.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_preview::one_line;
use braid_types::{ObjectPath, PathPrefix, RefExpression, Result};
use braid_wire::{CommitInfo, DiffEntry, Log, find_moves};

use super::graph::{self, Drawing};
use super::ref_labels::{Labels, REFS, RefLabels};
use crate::change::uncommitted::{self, DIGESTED};
use crate::format::number;
use crate::link::Link;
use crate::place::{Bar, CommitLine, RepositoryRef};
use crate::review::commit;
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
pub(crate) async fn last_commit(place: &RepositoryRef<'_>, path: &str) -> Result<Option<CommitLine>> {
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
    let earlier = if is_whole { find(&place, path, commits.last()).await } else { None };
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

// Where the history of a moved object or folder goes on.

/// Time for the search, in seconds.
const SECONDS: u64 = 3;

/// Returns the path that `path` was moved from, and its history. The move is looked for in the `oldest` commit of the path, or
/// without one among the uncommitted changes. The history is of use without this, so a search that fails finds nothing.
async fn find(place: &RepositoryRef<'_>, path: &str, oldest: Option<&CommitInfo>) -> Option<(String, Link)> {
    let visit = place.visit;
    if !place.may_within(Action::ListObjects, "") {
        return None;
    }
    let (sides, history) = match oldest {
        Some(oldest) => {
            let parent = *oldest.commit.parents.first()?;
            for id in [parent, oldest.id] {
                visit.read_like(id, place.reference.base());
            }
            (commit::sides(oldest)?, place.add_origin(&visit.link("commits").with("ref", parent)))
        }
        None => (uncommitted::sides(place.branch.as_ref()?).ok()?, place.link("commits", "")),
    };
    let all = PathPrefix::default();
    let changes: Result<_> =
        within(SECONDS, "the search", sides.paths(visit, &all, None, DIGESTED as usize)).await;
    let changes = changes.ok()?;
    let earlier = find_origin(&changes, path)?;
    Some((one_line(earlier), history.with("path", earlier)))
}

/// Returns the old path of an object, or of a folder if all that was moved into it came from one folder and kept its name there.
fn find_origin<'a>(changes: &'a [DiffEntry], path: &str) -> Option<&'a str> {
    let moves = find_moves(changes);
    if !path.ends_with('/') {
        return moves.iter().find(|moved| moved.to == path).map(|moved| moved.from);
    }
    let mut folders =
        moves.iter().filter_map(|moved| Some(moved.from.strip_suffix(moved.to.strip_prefix(path)?)));
    let first = folders.next()??;
    (first.ends_with('/') && folders.all(|folder| folder == Some(first))).then_some(first)
}
