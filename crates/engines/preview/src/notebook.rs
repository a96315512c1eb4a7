//! Jupyter notebooks, with the outputs that were saved in them. Nothing of them runs.

mod file;
mod non_finite;
mod terminal;
#[cfg(test)]
mod tests;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::text_file::text_of;

use self::file::{Bundle, CellType, File, Output, OutputType, StoredCell};
use crate::json::indent;
use crate::markdown::render;
use crate::safe_html::{Cleaner, Resolve, picture_url};

/// Maximum number of parts that are shown: texts, inputs and outputs.
const PARTS: usize = 10_000;
/// How much more than twice the file's size the parts may take. Markdown lets a small cell have much HTML.
const SPARE_BYTES: usize = 8 << 20;
/// What an output costs whose HTML is beyond the limits, because finding that out takes time.
const REFUSAL_BYTES: usize = 512 << 10;

const SVG: &str = "image/svg+xml";
const JSON: &str = "application/json";
const NEEDS_SCRIPT: &str = "This output needs a script or a plug-in, so it is not shown.";

/// What is shown of a notebook.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notebook {
    /// The first cells: all, unless they are too many or too large for a page.
    pub cells: Vec<Cell>,
    /// The number of all cells.
    pub cell_count: usize,
    /// The programming language; empty if it is not named.
    pub language: String,
    /// A sentence that names what the shown cells have and their parts lack.
    pub left_out: Option<String>,
}

/// A cell with its outputs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cell {
    /// Its place in the order in which the code was run.
    pub number: Option<u64>,
    /// Its source, and then its outputs.
    pub parts: Vec<Part>,
}

/// A cell's source, or one of its outputs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Part {
    /// A Markdown cell, as HTML that is safe.
    Prose(String),
    /// The source of a cell of code, or a raw cell.
    Code(String),
    /// An output such as a table, as HTML that is safe.
    Html(String),
    /// What was printed or returned.
    Text(String),
    /// An exception with its traceback.
    Error(String),
    /// A picture, as a `data:` URL.
    Picture(String),
    /// Why an output is not shown.
    Note(&'static str),
}

/// Reads a notebook of format 4. `resolve` is as for [`markdown`](crate::markdown()).
///
/// # Errors
/// A clause that says why the file is no such notebook.
pub fn notebook(bytes: &[u8], resolve: Resolve<'_>) -> Result<Notebook, String> {
    let text = text_of(bytes).map_err(|reason| format!("it {reason}"))?;
    let file: File = serde_json::from_str(&non_finite::quote(&text))
        .map_err(|error| format!("it is not valid at line {}, column {}", error.line(), error.column()))?;
    let stored =
        file.cells.ok_or("it has no cells in format 4, which `jupyter nbconvert --to notebook` writes")?;
    let (mut cleaner, mut parts) = (Cleaner::new(resolve, 2 * bytes.len() + SPARE_BYTES), 0);
    let cell_count = stored.len();
    let cells = stored.into_iter().map_while(|stored| {
        parts += 1 + stored.outputs.len();
        if parts > PARTS { None } else { cell(stored, &mut cleaner) }
    });
    let (cells, language) = (cells.collect(), file.metadata.language_info.name);
    Ok(Notebook { cells, cell_count, language, left_out: cleaner.omissions.describe() })
}

/// Returns `None` if the page cannot take the cell.
fn cell(stored: StoredCell, cleaner: &mut Cleaner<'_>) -> Option<Cell> {
    let attached = stored.attachments.unwrap_or_default();
    cleaner.attachments =
        attached.iter().filter_map(|(name, bundle)| Some((name.clone(), picture(bundle)?))).collect();
    cleaner.shown_attachments.clear();
    let mut parts = vec![match stored.cell_type {
        CellType::Markdown => Part::Prose(render(&stored.source.0, cleaner)?),
        CellType::Other => Part::Code(stored.source.0),
    }];
    if cleaner.shown_attachments.len() < attached.len() {
        cleaner.omissions.add("attachments that no text shows");
    }
    for output in &stored.outputs {
        parts.push(part(output, cleaner)?);
    }
    Some(Cell { number: stored.execution_count, parts })
}

fn part(output: &Output, cleaner: &mut Cleaner<'_>) -> Option<Part> {
    match output.output_type {
        OutputType::Stream => Some(Part::Text(print(&output.text.0, cleaner))),
        OutputType::Error if output.traceback.0.is_empty() => {
            Some(Part::Error(print(&format!("{}: {}", output.ename, output.evalue), cleaner)))
        }
        OutputType::Error => Some(Part::Error(print(&output.traceback.0, cleaner))),
        OutputType::Other => richest(&output.data, cleaner),
    }
}

fn print(output: &str, cleaner: &mut Cleaner<'_>) -> String {
    if terminal::overwrites(output) {
        cleaner.omissions.add("output that was overwritten");
    }
    terminal::shown(output)
}

/// Returns the best of an output's forms that needs no script.
fn richest(bundle: &Bundle, cleaner: &mut Cleaner<'_>) -> Option<Part> {
    if bundle.has_other_forms {
        cleaner.omissions.add("forms of outputs that need a script or a plug-in");
    }
    if let Some(url) = picture(bundle) {
        return cleaner.spend(url.len()).map(|()| Part::Picture(url));
    }
    if bundle.forms.iter().any(|(content_type, _)| content_type.starts_with("image/")) {
        cleaner.omissions.add("damaged pictures");
    }
    if let Some(html) = bundle.get("text/html") {
        match cleaner.clean(html) {
            Some(cleaned) if !cleaned.is_blank => return Some(Part::Html(cleaned.html)),
            Some(_) => {}
            None => {
                cleaner.spend(REFUSAL_BYTES)?;
                cleaner.omissions.add("HTML that is too complex");
            }
        }
    }
    if let Some(text) = bundle.get("text/markdown") {
        return render(text, cleaner).map(Part::Html);
    }
    if let Some(json) = bundle.get(JSON) {
        let text = terminal::shown(&lay_out(json));
        return cleaner.spend(text.len()).map(|()| Part::Text(text));
    }
    let text = bundle.get("text/latex").or_else(|| bundle.get("text/plain"));
    Some(text.map_or(Part::Note(NEEDS_SCRIPT), |text| Part::Text(print(text, cleaner))))
}

/// Indents a JSON output by its own depth, in place of that in the file. Its numbers stay as they are written.
fn lay_out(json: &str) -> String {
    let line = non_finite::unquote(&json.lines().map(str::trim).collect::<String>());
    let indented = if line.len() <= terminal::BYTES { indent(&line) } else { None };
    indented.unwrap_or(line)
}

fn picture(bundle: &Bundle) -> Option<String> {
    bundle.forms.iter().find_map(|(content_type, data)| match *content_type {
        SVG => picture_url(SVG, &STANDARD.encode(data)),
        other => picture_url(other, data),
    })
}
