//! The page of an object.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_preview::Kind;
use braid_types::{Code, Entry, Result, inline};
use braid_wire::{Object, StatObject};

use super::catalog;
use super::preview::{self, Preview};
use super::snippets::Source;
use crate::admin::erasures;
use crate::change::selection::state_of_object;
use crate::format::{self, When, counted};
use crate::link::{Link, encoded};
use crate::place::{Bar, CommitLine, RepositoryRef, by_id, parent};
use crate::read_options::OptionsForm;
use crate::review::log::last_commit;
use crate::visit::{Answer, Visit, unless, within};

#[derive(Template)]
#[template(path = "object.html")]
struct Page<'a> {
    place: &'a RepositoryRef<'a>,
    path: &'a str,
    folder: &'a str,
    value: String,
    state: String,
    bar: Bar,
    entry: &'a Entry,
    size: String,
    exact_size: String,
    written: When,
    address: &'a str,
    last: Option<CommitLine>,
    preview: Preview,
    options: Option<OptionsForm>,
    /// The other of the preview and the source text.
    other_view: Option<(&'static str, Link)>,
    snippets: [(&'static str, String); 3],
    attributes: Vec<(&'a String, &'a String)>,
    /// Whether it is a table or a view of the catalog, whose own data is only a metadata file.
    is_table: bool,
    is_erased: bool,
    is_uncommitted: bool,
    download: Link,
    may_delete: bool,
    may_move: bool,
    erase: Option<Link>,
    details: Option<Link>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, path) = (&visit.place().await?, visit.query.get("path"));
    let data = preview::open(visit, &place.reference, path).await?;
    let is_uncommitted = !is_committed(place, &data.object).await?;
    let (entry, as_source) = (&data.object.entry, visit.query.get("view") == "source");
    let (kind, table) = (preview::read_as(visit, &data).await?, catalog::summary(&data.object));
    let shown_as = if as_source { Kind::Other } else { kind };
    let preview = match table.clone().filter(|_| !as_source) {
        Some(table) => preview::of_table(place, table, is_uncommitted).await,
        None => preview::of(place, &data, shown_as, is_uncommitted).await,
    };
    let (repository, reference) = (visit.repository().as_str(), place.reference.text());
    let source = Source {
        origin: &visit.origin.to_string(),
        repository,
        reference,
        path,
        kind,
        options: preview.options(),
    };
    let (plain, details) = (visit.here_without(&["view", "details", "after"]), visit.details());
    let may_delete = place.is_open() && !path.ends_with('/') && place.may_on(Action::DeleteObject, path);
    let is_erased = data.tombstone().is_some();
    let page = Page {
        folder: parent(path),
        value: encoded(path),
        state: state_of_object(path, &entry.checksum),
        bar: place.bar("", path).unpinned_if(is_uncommitted),
        size: format::size(entry.size),
        exact_size: counted(entry.size, "byte"),
        written: visit.when(entry.mtime),
        address: if entry.address.starts_with(inline::PREFIX) { "in its entry" } else { &entry.address },
        last: if details.is_none() {
            within(10, "the search for the last commit", last_commit(place, path)).await?
        } else {
            None
        },
        other_view: match kind {
            _ if is_erased => None,
            _ if as_source => Some(("Preview", plain)),
            _ if table.is_some() => Some(("Metadata file", plain.with("view", "source"))),
            Kind::Markdown
            | Kind::Notebook
            | Kind::Json
            | Kind::Csv
            | Kind::JsonLines
            | Kind::Picture("image/svg+xml")
                if preview::has_lines(&data, kind) =>
            {
                Some(("Source", plain.with("view", "source")))
            }
            _ => None,
        },
        snippets: table
            .as_ref()
            .map_or_else(|| source.snippets(), |table| source.table_snippets(&table.name)),
        attributes: catalog::attributes(&data.object).collect(),
        options: OptionsForm::of(visit, shown_as).filter(|_| table.is_none() && entry.size > 0 && !is_erased),
        is_table: table.is_some(),
        download: Link::rest(&format!("repositories/{repository}/refs/{}/objects", encoded(reference)))
            .with("path", path),
        erase: erasures::form_link(place, path).filter(|_| table.is_none() && entry.size > 0),
        may_move: may_delete && place.may_within(Action::WriteObject, ""),
        place,
        path,
        entry,
        preview,
        is_erased,
        is_uncommitted,
        may_delete,
        details,
    };
    visit.page(&page.bar.crumbs.last, &page)
}

/// Returns whether the place's commit has the object as it is shown.
async fn is_committed(place: &RepositoryRef<'_>, shown: &Object) -> Result<bool> {
    if place.branch.is_none() {
        return Ok(true);
    }
    let (repository, reference) = (place.repository.name.clone(), by_id(place.commit));
    let asked = StatObject { repository, reference, path: shown.path.clone() };
    let committed = unless(Code::ObjectNotFound, place.visit.call(Service::stat_object, asked).await)?;
    Ok(committed.is_some_and(|object| object.entry.identity() == shown.entry.identity()))
}
