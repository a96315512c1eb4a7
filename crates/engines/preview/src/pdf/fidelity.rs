//! Whether the pages of a PDF say the same without its catalog and its annotations.

use hayro_write::hayro_syntax::Pdf;
use hayro_write::hayro_syntax::object::{Array, Dict, Name, Object, Stream};
use hayro_write::hayro_syntax::page::Page;

use super::DAMAGED;

const LAYERS: &str = "it has layers, and a preview would also draw the hidden ones. Download it instead";
const FORM: &str = "it has a form whose content a preview would leave out. Download it instead";
const MARKS: &str = "it has annotations that add to its pages or cover them, which a preview would leave out. Download it instead";

/// The annotations without which a page reads the same.
const ASIDES: [&str; 7] = ["FileAttachment", "Highlight", "Link", "Popup", "Squiggly", "Text", "Underline"];
/// How many ancestors of a field are asked for its value. They can form a circle.
const FIELD_DEPTH: usize = 32;

/// Returns a clause that says why a copy of the pages would mislead.
pub(super) fn check(pdf: &Pdf) -> Result<(), &'static str> {
    let catalog = pdf.xref().get::<Dict<'_>>(pdf.xref().root_id()).ok_or(DAMAGED)?;
    if catalog.contains_key("OCProperties") {
        return Err(LAYERS);
    }
    if catalog.get::<Dict<'_>>("AcroForm").is_some_and(|form| form.contains_key("XFA")) {
        return Err(FORM);
    }
    pdf.pages().iter().try_for_each(check_page)
}

fn check_page(page: &Page<'_>) -> Result<(), &'static str> {
    if has_unreadable_content(page) {
        return Err(DAMAGED);
    }
    let Some(annotations) = page.raw().get::<Array<'_>>("Annots") else { return Ok(()) };
    for annotation in annotations.filter_iter::<Dict<'_>>() {
        let kind = annotation.get::<Name<'_>>("Subtype");
        match kind.as_ref().map(Name::as_str) {
            Some("Widget") if is_filled(&annotation) => return Err(FORM),
            Some(kind) if kind != "Widget" && !ASIDES.contains(&kind) => return Err(MARKS),
            _ => {}
        }
    }
    Ok(())
}

/// Returns whether the copy would lack a part of what is drawn.
fn has_unreadable_content(page: &Page<'_>) -> bool {
    let is_unreadable = |stream: Stream<'_>| !stream.raw_data().is_empty() && stream.decoded_data().is_err();
    match page.raw().get::<Array<'_>>("Contents") {
        Some(streams) => streams.filter_iter::<Stream<'_>>().any(is_unreadable),
        None => {
            page.page_stream().is_none()
                && page.raw().get::<Stream<'_>>("Contents").is_some_and(is_unreadable)
        }
    }
}

/// Returns whether a field has a value, which it can inherit. A signature is one too.
fn is_filled(widget: &Dict<'_>) -> bool {
    let fields = std::iter::successors(Some(widget.clone()), |field| field.get::<Dict<'_>>("Parent"));
    fields.take(FIELD_DEPTH).any(|field| match field.get::<Object<'_>>("V") {
        None | Some(Object::Null(_)) => false,
        Some(Object::String(text)) => !text.as_bytes().is_empty(),
        Some(Object::Name(state)) => !matches!(state.as_str(), "" | "Off"),
        Some(_) => true,
    })
}
