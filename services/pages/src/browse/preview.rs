//! What is shown of an object's data.

use askama::Template;
use braid_metadata::{ObjectData, Service};
use braid_preview::{
    Column, Compression, CsvOptions, Kind, Notebook, PDF_BYTES, Part, Prose, Resolve, Table, Target,
};
use braid_resources::memory_budget::{Reservation, budget};
use braid_tables::TableSummary;
use braid_types::{Code, Error, ObjectPath, RefExpression, Result};
use braid_wire::StatObject;
use futures::TryStreamExt;

use super::catalog;
use super::rows::Rows;
use crate::fields::{decoded, invalid};
use crate::format::{self, counted};
use crate::link::Link;
use crate::place::{RepositoryRef, parent};
use crate::problem::sentence;
use crate::read_options;
use crate::visit::{Visit, within};

/// Number of bytes that are read of a text, and the most lines that are shown.
const TEXT_BYTES: u64 = 256 << 10;
const LINES: usize = 2000;
/// Maximum size of a picture.
pub(crate) const PICTURE_BYTES: u64 = 32 << 20;
/// Maximum size of a notebook, and how many times as much memory reading it can take.
const NOTEBOOK_BYTES: u64 = 32 << 20;
const NOTEBOOK_MEMORY: u64 = 10;
/// Time for a preview, in seconds.
pub(crate) const SECONDS: u64 = 20;

#[derive(Template)]
#[template(path = "preview.html")]
pub(crate) struct Preview {
    content: Content,
    /// Short facts about the data.
    pub(crate) facts: Vec<String>,
    /// Which part of the data is shown, unless it is all.
    part: Option<String>,
    /// What else is left out, or added.
    notes: Vec<String>,
    /// Why the data may be misread, or is not shown as rows.
    warnings: Vec<String>,
}

enum Content {
    Picture(Link),
    Pdf(Link),
    Notebook {
        notebook: Notebook,
        _memory: Reservation,
    },
    Lines(Vec<String>),
    /// HTML that is safe.
    Markdown(String),
    Rows(Box<Rows>),
    /// The columns of a view, or of a table whose rows cannot be read.
    Columns(Vec<Column>),
    Message(String),
}

impl Preview {
    fn new(content: Content) -> Self {
        Self { content, facts: Vec::new(), part: None, notes: Vec::new(), warnings: Vec::new() }
    }

    pub(crate) fn message(text: &str) -> Self {
        Self::new(Content::Message(text.to_owned()))
    }

    pub(super) fn rows(mut rows: Rows) -> Self {
        let table = &mut rows.table;
        let mut facts: Vec<_> = table.row_count.map(|rows| counted(rows, "row")).into_iter().collect();
        facts.push(counted(table.column_count, "column"));
        facts.append(&mut table.facts);
        let warnings = std::mem::take(&mut table.notes);
        Self { facts, warnings, ..Self::new(Content::Rows(Box::new(rows))) }
    }

    fn table(&self) -> Option<&Table> {
        if let Content::Rows(rows) = &self.content { Some(&rows.table) } else { None }
    }

    /// Returns the table if it has a schema, which text lacks.
    pub(super) fn typed_table(&self) -> Option<&Table> {
        self.table().filter(|table| table.options == CsvOptions::default())
    }

    pub(super) fn lists_nested_fields(&self) -> bool {
        self.table().is_some_and(|table| table.columns.len() as u64 > table.column_count)
    }

    pub(super) fn has_statistics(&self) -> bool {
        let is_known = |column: &Column| column.nulls.is_some() || !column.max.is_empty();
        self.table().is_some_and(|table| table.columns.iter().any(is_known))
    }

    /// Returns how the rows were read.
    pub(super) fn options(&self) -> CsvOptions {
        self.table().map(|table| table.options.clone()).unwrap_or_default()
    }

    /// Says why this is shown in place of a better preview.
    fn because(mut self, error: &Error) -> Self {
        self.warnings.insert(0, sentence(error));
        self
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
        let part =
            (lines.len() > LINES).then(|| format!("These are the first {}.", counted(LINES as u64, "line")));
        Self { part, ..Self::new(Content::Lines(lines.into_iter().take(LINES).collect())) }
    }

    fn json(text: &str) -> Self {
        let Some(indented) = braid_preview::indent(text) else { return Self::lines(text) };
        Self {
            notes: vec!["The preview adds line breaks and indentation.".to_owned()],
            ..Self::lines(&indented)
        }
    }

    fn markdown(text: &str, resolve: Resolve<'_>) -> Self {
        match braid_preview::markdown(text, resolve) {
            Some(Prose { html, left_out }) => {
                Self { notes: left_out.into_iter().collect(), ..Self::new(Content::Markdown(html)) }
            }
            None => Self {
                notes: vec!["It is too complex to render, so this is its source.".to_owned()],
                ..Self::lines(text)
            },
        }
    }

    /// Returns the sentences above the content.
    fn remarks(&self) -> Vec<&String> {
        self.part.iter().chain(&self.notes).collect()
    }
}

pub(crate) fn icon(kind: Kind) -> &'static str {
    match kind {
        Kind::Picture(_) => "picture",
        _ if kind.has_rows() => "table",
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

/// Returns the kind that the user has chosen, or else that of the object's name or first bytes.
pub(crate) async fn read_as(visit: &Visit, data: &ObjectData) -> Result<Kind> {
    if catalog::summary(&data.object).is_some() {
        return Ok(Kind::Json);
    }
    let kind = read_options::format(&visit.query)?.unwrap_or_else(|| kind(data));
    // A page or the footer follows the magic number, and either begins with a 32-bit field of Thrift. No text does.
    let is_parquet = kind == Kind::Other
        && data.object.entry.size > 5
        && within(SECONDS, "the preview", read(data, 0..5)).await.is_ok_and(|start| start == b"PAR1\x15");
    Ok(if is_parquet { Kind::Parquet } else { kind })
}

/// Returns whether a file of rows can be shown as text, too.
pub(crate) fn has_lines(data: &ObjectData, kind: Kind) -> bool {
    kind != Kind::Parquet && Compression::split(data.object.path.as_str()).1.is_none()
}

/// Runs a parser beside the threads that serve requests.
pub(crate) async fn compute<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|_| Error::new(Code::Internal, "", "the preview has failed on this file"))
}

/// Returns the preview of a table or a view of the catalog.
pub(super) async fn of_table(
    place: &RepositoryRef<'_>,
    summary: TableSummary,
    is_uncommitted: bool,
) -> Preview {
    if !catalog::has_rows(&summary) {
        return Preview::catalog_table(summary);
    }
    let rows = Rows::read(place, &summary.path, is_uncommitted).await;
    let columns = Preview::catalog_table(summary);
    match rows {
        Ok(rows) => Preview { facts: columns.facts, notes: columns.notes, ..Preview::rows(rows) },
        Err(error) => columns.because(&error),
    }
}

/// Returns the preview of an object that is read as `kind`. A failure is a message.
pub(super) async fn of(
    place: &RepositoryRef<'_>,
    data: &ObjectData,
    kind: Kind,
    is_uncommitted: bool,
) -> Preview {
    let failed = |error: Error| Preview::message(&sentence(&error));
    if let Err(erased) = data.refuse_erased() {
        return failed(erased);
    }
    let plain = || within(SECONDS, "the preview", make(place, data, kind));
    if kind == Kind::Notebook && data.object.entry.size > 0 {
        return match within(SECONDS, "the preview", notebook(place, data)).await {
            Ok(notebook) => notebook,
            Err(error) => plain().await.map_or_else(failed, |lines| lines.because(&error)),
        };
    }
    if !kind.has_rows() || data.object.entry.size == 0 {
        return plain().await.unwrap_or_else(failed);
    }
    match Rows::read(place, data.object.path.as_str(), is_uncommitted).await {
        Ok(rows) => Preview::rows(rows),
        Err(error) if has_lines(data, kind) => match plain().await {
            Ok(lines) => lines.because(&error),
            Err(_) => failed(error),
        },
        Err(error) => failed(error),
    }
}

async fn make(place: &RepositoryRef<'_>, data: &ObjectData, kind: Kind) -> Result<Preview> {
    let (path, size) = (data.object.path.as_str(), data.object.entry.size);
    match kind {
        _ if size == 0 => return Ok(Preview::message("The object is empty.")),
        Kind::Picture(_) if size > PICTURE_BYTES => return Err(too_large("pictures", PICTURE_BYTES)),
        Kind::Picture(_) => return Ok(Preview::new(Content::Picture(place.link("picture", path)))),
        Kind::Pdf if size > PDF_BYTES => return Err(too_large("PDFs", PDF_BYTES)),
        Kind::Pdf => return Ok(Preview::new(Content::Pdf(place.link("pdf", path)))),
        _ => {}
    }
    let (bytes, is_cut) = (read(data, 0..size.min(TEXT_BYTES)).await?, size > TEXT_BYTES);
    let label = place.visit.query.optional_text("encoding");
    let found = compute(move || braid_preview::decode(&bytes, is_cut, label.as_deref()))
        .await?
        .map_err(|cause| invalid(format!("there is no preview, because {cause}")))?;
    let (encoding, text, warnings) = (found.unusual_encoding(), found.text, found.warnings);
    let resolve = resolver(place, path);
    let mut preview = compute(move || match kind {
        Kind::Json | Kind::Notebook => Preview::json(&text),
        Kind::Markdown => Preview::markdown(&text, &resolve),
        _ => Preview::lines(&text),
    })
    .await?;
    if is_cut {
        let part = format!("This is the first {} of {}.", format::size(TEXT_BYTES), format::size(size));
        preview.part.get_or_insert(part);
    }
    preview.facts.extend(encoding.map(str::to_owned));
    Ok(Preview { warnings, ..preview })
}

async fn notebook(place: &RepositoryRef<'_>, data: &ObjectData) -> Result<Preview> {
    let size = data.object.entry.size;
    if size > NOTEBOOK_BYTES {
        return Err(too_large("notebooks", NOTEBOOK_BYTES));
    }
    let memory = budget().scripts.reserve(size * NOTEBOOK_MEMORY).await?;
    let (bytes, resolve) = (read(data, 0..size).await?, resolver(place, data.object.path.as_str()));
    let label = place.visit.query.optional_text("encoding");
    let read = move || match label {
        Some(label) => {
            let decoded = braid_preview::decode(&bytes, false, Some(&label))?;
            braid_preview::notebook(decoded.text.as_bytes(), &resolve)
        }
        None => braid_preview::notebook(&bytes, &resolve),
    };
    // The work keeps its memory also if the request ends first.
    let (notebook, memory) = compute(move || (read(), memory)).await?;
    let notebook =
        notebook.map_err(|cause| invalid(format!("the file is not shown as a notebook, because {cause}")))?;
    let (shown, all) = (notebook.cells.len() as u64, notebook.cell_count as u64);
    let mut facts = vec![counted(all, "cell")];
    facts.extend((!notebook.language.is_empty()).then(|| format::summary(&notebook.language)));
    let cut = (shown < all).then(|| {
        format!("This shows the first {}. The rest is too much for a page.", counted(shown, "cell"))
    });
    Ok(Preview {
        facts,
        warnings: cut.into_iter().collect(),
        notes: notebook.left_out.iter().cloned().collect(),
        ..Preview::new(Content::Notebook { notebook, _memory: memory })
    })
}

pub(crate) fn too_large(files: &str, limit: u64) -> Error {
    invalid(format!("{files} above {} have no preview: download it instead", format::size(limit)))
}

/// Returns what finds the pages for the addresses in the text at a path.
fn resolver(place: &RepositoryRef<'_>, path: &str) -> impl Fn(Target, &str) -> Option<String> + use<> {
    let (folder, links) =
        (parent(path).to_owned(), ["", "object", "picture"].map(|page| place.link(page, "")));
    move |target, address| resolve(&links, &folder, target, address)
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
