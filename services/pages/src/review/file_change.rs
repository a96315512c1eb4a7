//! How one object has changed: its lines, its picture, or its columns and rows.

use std::collections::BTreeSet;

use askama::Template;
use braid_metadata::{ObjectData, Service};
use braid_policy::Action;
use braid_preview::{ColumnChange, Kind, LineKind, Table, TextDiff, one_line};
use braid_types::{Code, CommitId, Error, RefExpression, Result, View};
use braid_wire::FindMergeBase;

use super::pinned::Pinned;
use crate::browse::catalog;
use crate::browse::preview::{self, PICTURE_BYTES, compute};
use crate::format::{self, number, slot};
use crate::link::Link;
use crate::place::by_id;
use crate::problem::sentence;
use crate::visit::{Answer, Visit, unless, when_allowed, within};

/// Maximum size of a text that is compared.
const TEXT_BYTES: u64 = 4 << 20;

#[derive(Template)]
#[template(path = "file_change.html")]
struct Page {
    name: String,
    slot: String,
    /// `None` for an uncommitted change.
    pinned: Option<Pinned>,
    /// The versions that exist: the word for each, its page and its size.
    versions: Vec<(&'static str, Link, String)>,
    attributes: Vec<ColumnChange>,
    shown: Shown,
}

#[derive(Default)]
struct Shown {
    pictures: Vec<(&'static str, Link)>,
    table: Option<TableChange>,
    text: Option<TextDiff>,
    note: Option<String>,
}

struct TableChange {
    rows: String,
    /// For a table of the catalog.
    files: Option<String>,
    /// The numbers of columns, if not all were compared.
    counts: Option<String>,
    columns: Vec<ColumnChange>,
}

struct Version {
    word: &'static str,
    reference: RefExpression,
    data: ObjectData,
}

impl Version {
    async fn open(visit: &Visit, reference: RefExpression, word: &'static str) -> Result<Option<Self>> {
        let data =
            unless(Code::ObjectNotFound, preview::open(visit, &reference, visit.query.get("path")).await)?;
        Ok(data.map(|data| Self { word, reference, data }))
    }

    fn link(&self, visit: &Visit, page: &str) -> Link {
        visit
            .link(page)
            .with("ref", self.reference.text().trim_end_matches('$'))
            .with("path", &self.data.object.path)
    }
}

/// Returns what the list of changes has compared: commits, unless a side has a `$`, and for a merge its base. A user who may
/// not look for the base gets the destination.
async fn sides(visit: &Visit) -> Result<[RefExpression; 2]> {
    let (old, new) = (side(visit, "old").await?, side(visit, "new").await?);
    let may_find_base = [&old, &new].iter().all(|side| visit.may_on_ref(Action::ListCommits, side.base()));
    if !visit.query.has("merge") || !may_find_base {
        return Ok([old, new]);
    }
    let asked =
        FindMergeBase { repository: visit.repository().clone(), left: old, right: new.base().parse()? };
    Ok([by_id(visit.call(Service::find_merge_base, asked).await?.base_commit_id), new])
}

async fn side(visit: &Visit, key: &str) -> Result<RefExpression> {
    let reference: RefExpression = visit.query.parsed(key)?;
    if reference.view() == View::Staged {
        return Ok(reference);
    }
    Ok(by_id(visit.head(&reference).await?))
}

/// Returns the commit of the new version, with the ref under review if the address names one that is still there.
async fn pinned(visit: &Visit, new: &RefExpression) -> Result<Option<Pinned>> {
    let Ok(commit) = new.text().parse::<CommitId>() else { return Ok(None) };
    let source = visit.query.optional::<RefExpression>("ref")?.unwrap_or_else(|| new.clone());
    let may_resolve = source != *new && visit.may_on_ref(Action::ReadCommit, source.base());
    let found = when_allowed(may_resolve, || visit.head(&source)).await;
    let (source, newest) = match unless(Code::RefNotFound, found)?.flatten() {
        Some(newest) => (&source, newest),
        None => (new, commit),
    };
    let unpinned = visit.here_without(&["new"]).with("new", source);
    Ok(Some(Pinned::new(visit, source, newest, Some(commit), &unpinned)))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let path = visit.query.get("path");
    let [old, new] = sides(visit).await?;
    let pinned = pinned(visit, &new).await?;
    let versions = [Version::open(visit, old, "Before").await?, Version::open(visit, new, "After").await?];
    let Some(newest) = versions.iter().flatten().last() else {
        return Err(Error::new(Code::ObjectNotFound, path, format!("neither version has '{path}'")));
    };
    let shown =
        within(preview::SECONDS, "the comparison", compare(visit, preview::kind(&newest.data), &versions))
            .await;
    let version = |version: &Version| {
        (version.word, version.link(visit, "object"), catalog::size_of(&version.data.object))
    };
    let page = Page {
        name: one_line(path),
        slot: slot(path),
        pinned,
        versions: versions.iter().flatten().map(version).collect(),
        attributes: attribute_changes(&versions),
        shown: shown.unwrap_or_else(|error| Shown { note: Some(sentence(&error)), ..Shown::default() }),
    };
    visit.page(&page.name, &page)
}

fn attribute_changes(versions: &[Option<Version>; 2]) -> Vec<ColumnChange> {
    let [old, new] =
        versions.each_ref().map(|version| version.as_ref().map(|version| &version.data.object.entry));
    let own = versions.iter().flatten().flat_map(|version| catalog::attributes(&version.data.object));
    let names: BTreeSet<&String> = own.map(|(name, _)| name).collect();
    let attributes = names.into_iter().map(|name| {
        let [before, after] = [old, new].map(|entry| entry?.metadata.get(name).cloned());
        ColumnChange { name: name.clone(), before, after }
    });
    let content_type = old.zip(new).map(|(old, new)| ColumnChange {
        name: "content type".to_owned(),
        before: Some(old.content_type.clone()),
        after: Some(new.content_type.clone()),
    });
    content_type.into_iter().chain(attributes).filter(|change| change.before != change.after).collect()
}

async fn compare(visit: &Visit, kind: Kind, versions: &[Option<Version>; 2]) -> Result<Shown> {
    let noted = |note: &str| Ok(Shown { note: Some(note.to_owned()), ..Shown::default() });
    let identity =
        |version: &Version| (version.data.object.entry.size, version.data.object.entry.checksum.clone());
    let largest =
        versions.iter().flatten().map(|version| version.data.object.entry.size).max().unwrap_or_default();
    let summaries = versions.each_ref().map(|version| catalog::summary(&version.as_ref()?.data.object));
    if summaries.iter().any(Option::is_some) {
        let files =
            summaries.each_ref().map(|summary| summary.as_ref().map_or(Some(0), |summary| summary.files));
        let tables = summaries.map(|summary| summary.map_or_else(empty_table, catalog::described));
        let table =
            TableChange { files: Some(count_change(files[0].zip(files[1]))), ..table_change(&tables) };
        let note = tables.iter().flat_map(|table| &table.notes).next().cloned();
        return Ok(Shown { table: Some(table), note, ..Shown::default() });
    }
    match kind {
        _ if versions[0].as_ref().map(identity) == versions[1].as_ref().map(identity) => {
            noted("The data is the same.")
        }
        _ if largest == 0 => noted("The object is empty."),
        Kind::Picture(_) if largest > PICTURE_BYTES => Err(preview::too_large_picture()),
        Kind::Picture(_) => {
            let pictures =
                versions.iter().flatten().map(|version| (version.word, version.link(visit, "picture")));
            Ok(Shown { pictures: pictures.collect(), ..Shown::default() })
        }
        Kind::Parquet => {
            let mut tables = [empty_table(), empty_table()];
            for (table, version) in tables.iter_mut().zip(versions) {
                if let Some(version) = version {
                    *table = visit.app.decoders.table(&version.data).await?;
                }
            }
            Ok(Shown { table: Some(table_change(&tables)), ..Shown::default() })
        }
        _ if largest > TEXT_BYTES && kind != Kind::Csv => noted(&too_large()),
        _ => {
            let mut texts = [(String::new(), false), (String::new(), false)];
            for (text, version) in texts.iter_mut().zip(versions) {
                if let Some(version) = version {
                    let Some((found, is_cut)) = preview::text(&version.data, TEXT_BYTES).await? else {
                        return noted("This is not text, so its versions are not compared.");
                    };
                    *text = (found.text, is_cut);
                }
            }
            compute(move || compare_texts(kind, texts)).await
        }
    }
}

fn compare_texts(kind: Kind, texts: [(String, bool); 2]) -> Shown {
    let table = (kind == Kind::Csv)
        .then(|| table_change(&texts.each_ref().map(|(text, is_cut)| braid_preview::csv(text, *is_cut))));
    if texts.iter().any(|(_, is_cut)| *is_cut) {
        return Shown { table, note: Some(too_large()), ..Shown::default() };
    }
    let [old, new] = texts.map(|(text, _)| {
        (kind == Kind::Json).then(|| braid_preview::indent(&text)).flatten().unwrap_or(text)
    });
    let text = braid_preview::diff(&old, &new);
    let note = match (text.hunks.is_empty(), text.is_cut) {
        (true, _) => Some("The text is the same: only its encoding or its whitespace differs."),
        (_, true) => Some("More lines differ than are shown."),
        _ => None,
    };
    Shown {
        table,
        text: Some(text).filter(|text| !text.hunks.is_empty()),
        note: note.map(str::to_owned),
        ..Shown::default()
    }
}

fn too_large() -> String {
    format!("The lines of objects above {} are not compared.", format::size(TEXT_BYTES))
}

fn empty_table() -> Table {
    Table { row_count: Some(0), ..Table::default() }
}

fn count_change(counts: Option<(u64, u64)>) -> String {
    match counts {
        Some((old, new)) if old == new => format!("{}, as before", number(new)),
        Some((old, new)) => {
            format!(
                "{} → {} ({}{})",
                number(old),
                number(new),
                if new > old { "+" } else { "−" },
                number(old.abs_diff(new))
            )
        }
        None => "not counted".to_owned(),
    }
}

fn table_change([old, new]: &[Table; 2]) -> TableChange {
    let rows = count_change(old.row_count.zip(new.row_count));
    let is_partial = old.unlisted_columns + new.unlisted_columns > 0;
    let counts = is_partial.then(|| {
        format!("{} → {}, too many to compare all", number(old.column_count()), number(new.column_count()))
    });
    TableChange { rows, files: None, counts, columns: old.column_changes(new) }
}

fn class(kind: &LineKind) -> &'static str {
    match kind {
        LineKind::Same => "same",
        LineKind::Added => "added",
        LineKind::Removed => "removed",
    }
}
