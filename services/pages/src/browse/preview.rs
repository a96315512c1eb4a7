//! What is shown of an object's data.

use askama::Template;
use braid_metadata::{ObjectData, Service};
use braid_preview::{Column, Kind, Table, Target, Text};
use braid_tables::TableSummary;
use braid_types::{Code, Error, ObjectPath, RefExpression, Result};
use braid_wire::StatObject;
use futures::TryStreamExt;

use super::catalog;
use crate::fields::{decoded, invalid};
use crate::format::{self, counted};
use crate::link::Link;
use crate::place::{Place, parent};
use crate::problem::sentence;
use crate::visit::{Visit, within};

/// Number of bytes that are read of a text, and the most lines that are shown.
const TEXT_BYTES: u64 = 256 << 10;
const LINES: usize = 2000;
/// Maximum size of a picture.
pub(crate) const PICTURE_BYTES: u64 = 32 << 20;
/// Time for a preview, in seconds.
pub(crate) const SECONDS: u64 = 20;

#[derive(Template)]
#[template(path = "preview.html")]
pub(crate) struct Preview {
    pub(crate) content: Content,
    /// Short facts about the data.
    pub(crate) facts: Vec<String>,
    /// What is left out.
    notes: Vec<String>,
    /// The encoding of a text, unless it is UTF-8.
    pub(crate) encoding: Option<&'static str>,
}

pub(crate) enum Content {
    Picture(Link),
    Lines(Vec<String>),
    /// HTML that is safe.
    Markdown(String),
    Table(Table),
    /// The columns of a table of the catalog.
    Columns(Vec<Column>),
    Message(String),
}

impl Preview {
    fn new(content: Content) -> Self {
        Self { content, facts: Vec::new(), notes: Vec::new(), encoding: None }
    }

    pub(crate) fn message(text: &str) -> Self {
        Self::new(Content::Message(text.to_owned()))
    }

    fn table(mut table: Table) -> Self {
        let shown = table.rows.len() as u64;
        let mut facts: Vec<_> = table.row_count.map(|rows| counted(rows, "row")).into_iter().collect();
        facts.push(counted(table.column_count(), "column"));
        facts.append(&mut table.facts);
        let mut notes = std::mem::take(&mut table.notes);
        notes.extend(
            (shown > 0 && table.row_count != Some(shown))
                .then(|| format!("These are the first {}.", counted(shown, "row"))),
        );
        Self { facts, notes, ..Self::new(Content::Table(table)) }
    }

    fn catalog_table(summary: TableSummary) -> Self {
        let (title, table) =
            (format!("Iceberg {} {}", summary.kind, summary.name), catalog::described(summary));
        let facts = [title]
            .into_iter()
            .chain(table.row_count.map(|rows| counted(rows, "row")))
            .chain(table.facts)
            .collect();
        Self { facts, notes: table.notes, ..Self::new(Content::Columns(table.columns)) }
    }

    fn lines(text: &str) -> Self {
        let lines: Vec<String> = text
            .replace("\r\n", "\n")
            .split_terminator(['\n', '\r'])
            .take(LINES + 1)
            .map(str::to_owned)
            .collect();
        let notes =
            (lines.len() > LINES).then(|| format!("These are the first {}.", counted(LINES as u64, "line")));
        Self {
            notes: notes.into_iter().collect(),
            ..Self::new(Content::Lines(lines.into_iter().take(LINES).collect()))
        }
    }
}

pub(crate) fn icon(kind: Kind) -> &'static str {
    match kind {
        Kind::Picture(_) => "picture",
        Kind::Csv | Kind::Parquet => "table",
        _ => "file",
    }
}

pub(crate) fn kind(data: &ObjectData) -> Kind {
    Kind::of(data.object.path.as_str(), &data.object.entry.content_type)
}

pub(crate) async fn open(visit: &Visit, reference: &RefExpression, path: &str) -> Result<ObjectData> {
    let (repository, reference) = (visit.repository().clone(), reference.clone());
    visit
        .call(Service::read_object, StatObject { repository, reference, path: ObjectPath::existing(path)? })
        .await
}

pub(crate) async fn read(data: &ObjectData, range: std::ops::Range<u64>) -> Result<Vec<u8>> {
    let path = data.object.path.as_str();
    let chunks = data.read(Some(range)).await.map_err(|error| error.about(path))?;
    Ok(chunks.try_collect::<Vec<_>>().await.map_err(|error| error.about(path))?.concat())
}

/// Reads an object's first bytes as text, and returns whether there are more. `None` is an object that is not text.
pub(crate) async fn text(data: &ObjectData, most: u64) -> Result<Option<(Text, bool)>> {
    let size = data.object.entry.size;
    let bytes = read(data, 0..size.min(most)).await?;
    Ok(compute(move || braid_preview::decode(&bytes, size > most)).await?.map(|text| (text, size > most)))
}

/// Runs a parser beside the threads that serve requests.
pub(crate) async fn compute<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|_| Error::new(Code::Internal, "", "the preview has failed on this file"))
}

/// Returns the preview of an object, or of its source text. A failure is a message.
pub(crate) async fn of(place: &Place<'_>, data: &ObjectData, as_source: bool) -> Preview {
    if let Some(summary) = catalog::summary(&data.object).filter(|_| !as_source) {
        return Preview::catalog_table(summary);
    }
    let made =
        within(SECONDS, "the preview", make(place, data, if as_source { Kind::Other } else { kind(data) }))
            .await;
    made.unwrap_or_else(|error| Preview::message(&sentence(&error)))
}

async fn make(place: &Place<'_>, data: &ObjectData, kind: Kind) -> Result<Preview> {
    let (path, size) = (data.object.path.as_str(), data.object.entry.size);
    match kind {
        _ if size == 0 => return Ok(Preview::message("The object is empty.")),
        Kind::Picture(_) if size > PICTURE_BYTES => return Err(too_large_picture()),
        Kind::Picture(_) => return Ok(Preview::new(Content::Picture(place.link("picture", path)))),
        Kind::Parquet => return place.visit.app.decoders.table(data).await.map(Preview::table),
        _ => {}
    }
    let Some((Text { text, encoding }, is_cut)) = text(data, TEXT_BYTES).await? else {
        if read(data, 0..size.min(4)).await? == b"PAR1" {
            return place.visit.app.decoders.table(data).await.map(Preview::table);
        }
        return Err(invalid("this is not text, so it has no preview: download it instead"));
    };
    let (folder, links) =
        (parent(path).to_owned(), ["", "object", "picture"].map(|page| place.link(page, "")));
    let mut preview = compute(move || match kind {
        Kind::Csv => Preview::table(braid_preview::csv(&text, is_cut)),
        Kind::Json => Preview::lines(&braid_preview::indent(&text).unwrap_or(text)),
        Kind::Markdown => {
            match braid_preview::markdown(&text, &|target, address| resolve(&links, &folder, target, address))
            {
                Some(html) => Preview::new(Content::Markdown(html)),
                None => Preview::lines(&text),
            }
        }
        _ => Preview::lines(&text),
    })
    .await?;
    if is_cut && preview.notes.is_empty() {
        preview.notes.push(format!(
            "This is the first {} of {}.",
            format::size(TEXT_BYTES),
            format::size(size)
        ));
    }
    preview.facts.extend(encoding.map(str::to_owned));
    Ok(Preview { encoding, ..preview })
}

pub(crate) fn too_large_picture() -> Error {
    invalid(format!("pictures above {} have no preview: download it instead", format::size(PICTURE_BYTES)))
}

/// Returns the page for an address in Markdown, which is relative to its folder or to the repository.
fn resolve(
    [folders, objects, pictures]: &[Link; 3],
    folder: &str,
    target: Target,
    address: &str,
) -> Option<String> {
    let address = decoded(address.split(['#', '?']).next().filter(|address| !address.is_empty())?).ok()?;
    let mut path = if address.starts_with('/') { String::new() } else { folder.to_owned() };
    for name in address.split_inclusive('/') {
        match name.trim_end_matches('/') {
            "" | "." => {}
            ".." => path.truncate(parent(&path).len()),
            _ => path.push_str(name),
        }
    }
    let page = match target {
        Target::Picture => pictures,
        Target::Link if path.is_empty() || path.ends_with('/') => folders,
        Target::Link => objects,
    };
    Some(page.with("path", path).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_in_markdown_stay_in_the_repository() {
        let links = ["folder", "object", "picture"].map(Link::top);
        for (target, address, expected) in [
            (Target::Link, "./x%20y.csv#top", Some("/ui/object?path=a/b/x%20y.csv")),
            (Target::Link, "../../../../c/", Some("/ui/folder?path=c/")),
            (Target::Picture, "/c.png", Some("/ui/picture?path=c.png")),
            (Target::Link, "#top", None),
        ] {
            assert_eq!(resolve(&links, "a/b/", target, address).as_deref(), expected);
        }
    }
}
