//! A page of a folder. The sizes of folders and the last commits can take long, so they come in a second request.

mod controls;
mod entries;
mod names;
mod order;

use std::time::Duration;

use askama::Template;
use braid_metadata::{Service, TablesRequests};
use braid_policy::Action;
use braid_preview::{Kind, one_line};
use braid_types::{Code, ObjectPath, PathPrefix, Result};
use braid_wire::{GetCommit, GetUsage};
use futures::{StreamExt, stream};
use tokio::time::{Instant, timeout_at};

use self::controls::{Controls, Heading, headings};
use self::entries::{Choice, Entry, README, Shown};
use self::order::Order;
use super::preview::{self, Preview};
use super::rows::suggests_table;
use crate::change::uncommitted;
use crate::format::{self, When, counted, slot};
use crate::link::{Link, encoded};
use crate::place::{Bar, CommitLine, RepositoryRef};
use crate::review::log::last_commit;
use crate::visit::{Answer, Pager, Visit, redirect, unless};

/// Time for the sizes and last commits of a page. What is not known by then stays empty.
const DETAILS: Duration = Duration::from_secs(4);
/// Number of rows whose details are looked for at once.
const AT_ONCE: usize = 4;
/// Maximum size of a picture in the grid, and of a README below the list.
const THUMBNAIL_BYTES: u64 = 8 << 20;
const README_BYTES: u64 = 64 << 10;
/// The names that are tried in a folder that is too large to look through.
const README_SPELLINGS: [&str; 5] = [README, "readme.md", "Readme.md", "ReadMe.md", "README.MD"];
/// Number of pictures from which a folder opens as a grid, if they are three quarters of its first page.
const GRID_PICTURES: usize = 4;

#[derive(Template)]
#[template(path = "folder.html")]
struct Page<'a> {
    place: &'a RepositoryRef<'a>,
    path: &'a str,
    bar: Bar,
    head: CommitLine,
    has_changes: bool,
    /// `None` for an empty folder.
    controls: Option<Controls<'a>>,
    filter: &'a str,
    headings: [Heading; 3],
    rows: Vec<Row>,
    attributes: Vec<(String, String)>,
    is_grid: bool,
    /// Whether its files are offered as one table.
    is_table: bool,
    /// The other of the list and the grid.
    other_view: Option<Link>,
    readme: Option<(String, Link, Preview)>,
    may_read: bool,
    may_download_all: bool,
    may_write: bool,
    may_delete: bool,
    may_import: bool,
    details: Option<Link>,
    pager: Pager,
}

struct Row {
    path: String,
    name: String,
    value: String,
    /// What a move or a deletion expects of an object.
    state: Option<String>,
    slot: String,
    icon: &'static str,
    link: Option<Link>,
    picture: Option<Link>,
    size: String,
    written: Option<When>,
    /// The number of objects in a folder, once it is known.
    objects: String,
    last: Option<CommitLine>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, prefix) = (&visit.place().await?, visit.query.prefix("path")?);
    let path = prefix.as_str();
    if !path.is_empty() && !path.ends_with('/') {
        return Ok(redirect(&place.path_link(path)));
    }
    let (query, order) = (&visit.query, Order::asked(&visit.query)?);
    let choice =
        Choice { folder: path, filter: query.get("filter").trim(), order, after: query.get("after") };
    let mut shown = choice.read(place).await?;
    let listed = std::mem::take(&mut shown.page);
    let mut rows: Vec<Row> = listed.entries.into_iter().map(|entry| row(place, path, entry)).collect();
    let details = visit.details();
    if details.is_none() {
        add_details(place, &mut rows).await;
    }
    let head = GetCommit { repository: visit.repository().clone(), reference: place.reference.clone() };
    let view = view(visit, &rows);
    let (is_grid, plain) = (view == "grid", visit.here_without(&["view", "details"]));
    let first = visit.here_without(&["view", "details", "after"]).with("view", view);
    let is_start = choice.filter.is_empty() && choice.after.is_empty();
    let may_write = place.is_open() && place.may_within(Action::WriteObject, path);
    let has_changes = uncommitted::has_any(place, "").await?;
    let is_uncommitted = has_changes && (path.is_empty() || uncommitted::has_any(place, path).await?);
    let page = Page {
        bar: place.bar("", path).unpinned_if(is_uncommitted),
        head: place.commit_line(&visit.call(Service::get_commit, head).await?),
        attributes: listed.attributes,
        controls: (!rows.is_empty() || !is_start).then(|| Controls::new(place, choice, view, &shown)),
        filter: choice.filter,
        headings: headings(
            order,
            &visit.here_without(&["view", "details", "after", "order"]).with("view", "list"),
        ),
        other_view: match is_grid {
            true => Some(plain.with("view", "list")),
            false => rows.iter().any(|row| row.picture.is_some()).then(|| plain.with("view", "grid")),
        },
        readme: if is_start { readme(place, path, &shown).await? } else { None },
        is_table: !path.is_empty()
            && place.may_on(Action::ReadObject, path)
            && rows.iter().any(|row| suggests_table(&row.name)),
        may_read: place.may_within(Action::ReadObject, path),
        may_download_all: !rows.is_empty() && place.may_on(Action::ReadObject, path),
        may_delete: place.is_open() && place.may_within(Action::DeleteObject, path),
        may_import: may_write && visit.may_somewhere_in_storage(Action::ImportFromStorage),
        details: details.filter(|_| !is_grid && !rows.is_empty()),
        pager: Pager {
            next: listed.next.map(|last| first.with("after", last)),
            first: query.has("after").then_some(first),
        },
        place,
        path,
        has_changes,
        rows,
        is_grid,
        may_write,
    };
    visit.page(&page.bar.crumbs.last, &page)
}

/// Returns the view that the address names, or `grid` for a first page that is mostly pictures. Otherwise it is empty.
fn view(visit: &Visit, rows: &[Row]) -> &'static str {
    let pictures = rows.iter().filter(|row| row.picture.is_some()).count();
    match visit.query.get("view") {
        "grid" => "grid",
        "list" => "list",
        _ if !visit.query.has("after") && pictures >= GRID_PICTURES && pictures * 4 >= rows.len() * 3 => {
            "grid"
        }
        _ => "",
    }
}

fn row(place: &RepositoryRef<'_>, folder: &str, Entry { path, object }: Entry) -> Row {
    let can_open = object.is_none() || place.may_on(Action::ReadObject, &path);
    let is_picture = object.as_ref().is_some_and(|object| {
        matches!(object.kind, Kind::Picture(_)) && object.bytes <= THUMBNAIL_BYTES && !object.is_erased
    });
    Row {
        name: one_line(&path[folder.len()..]),
        value: encoded(&path),
        state: object.as_ref().map(|object| object.state.clone()),
        slot: slot(&path),
        icon: match &object {
            Some(object) if object.is_table => "table",
            Some(object) => preview::icon(object.kind),
            None => "folder",
        },
        link: can_open.then(|| place.path_link(&path)),
        picture: (can_open && is_picture).then(|| place.link("picture", &path)),
        written: object.as_ref().map(|object| place.visit.when(object.written)),
        size: match object {
            Some(object) if object.is_erased => format!("erased · {}", object.size),
            Some(object) => object.size,
            None => String::new(),
        },
        objects: String::new(),
        last: None,
        path,
    }
}

async fn add_details(place: &RepositoryRef<'_>, rows: &mut [Row]) {
    let deadline = Instant::now() + DETAILS;
    let sizes: Vec<_> =
        rows.iter_mut().filter(|row| row.path.ends_with('/')).map(|row| add_size(place, row)).collect();
    timeout_at(deadline - DETAILS / 2, stream::iter(sizes).buffer_unordered(AT_ONCE).count()).await.ok();
    let commits: Vec<_> = rows.iter_mut().map(|row| add_commit(place, row)).collect();
    timeout_at(deadline, stream::iter(commits).buffer_unordered(AT_ONCE).count()).await.ok();
}

async fn add_size(place: &RepositoryRef<'_>, row: &mut Row) -> Result<()> {
    let (repository, reference) = (place.repository.name.clone(), place.reference.clone());
    let usage = place
        .visit
        .call(Service::get_usage, GetUsage { repository, reference, prefix: PathPrefix::new(&row.path)? })
        .await?;
    (row.objects, row.size) = (counted(usage.objects, "object"), format::size(usage.bytes));
    Ok(())
}

async fn add_commit(place: &RepositoryRef<'_>, row: &mut Row) -> Result<()> {
    row.last = last_commit(place, &row.path).await?;
    Ok(())
}

async fn readme(
    place: &RepositoryRef<'_>,
    folder: &str,
    listed: &Shown,
) -> Result<Option<(String, Link, Preview)>> {
    let paths: Vec<_> = match &listed.readme {
        Some(path) => vec![path.clone()],
        None if listed.is_large => README_SPELLINGS.map(|name| format!("{folder}{name}")).into(),
        None => Vec::new(),
    };
    for path in paths {
        if !place.may_on(Action::ReadObject, &path) || ObjectPath::existing(&path).is_err() {
            continue;
        }
        let found = unless(Code::ObjectNotFound, preview::open(place.visit, &place.reference, &path).await)?;
        let Some(data) = found else { continue };
        let shown = match data.object.entry.size {
            ..=README_BYTES => preview::of(place, &data, Kind::Markdown, false).await,
            _ => Preview::message("It is long: open it to read it."),
        };
        return Ok(Some((path[folder.len()..].to_owned(), place.path_link(&path), shown)));
    }
    Ok(None)
}
