//! A copy of a PDF that only shows its pages.
//!
//! A browser's viewer runs the scripts of a PDF and submits its forms, whatever the content security policy says. Those hang on the
//! catalog, on annotations and on the pages' dictionaries. The copy has a new catalog and new pages, which get only what is drawn.
//! A file whose copy would say something else than the original gets none.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hayro_write::hayro_syntax::object::{Array, Dict, Name, Object, Stream};
use hayro_write::hayro_syntax::page::Page;
use hayro_write::hayro_syntax::{DecryptionError, LoadPdfError, Pdf};
use hayro_write::pdf_writer::{self, Ref};
use hayro_write::{ChunkSettings, ExtractionQuery, extract};

use crate::blobs::{Blobs, MAX_READ_BYTES};
use crate::decoder::Parent;
use crate::job::Blob;

/// Maximum size of a PDF that is shown.
pub const PDF_BYTES: u64 = 32 << 20;
/// Maximum size of the copy. In Base64, it must fit into a message of the decoder.
const COPY_BYTES: usize = 46 << 20;

const DAMAGED: &str = "it is damaged, or not a PDF";

/// Returns the copy in Base64. An error is a clause.
pub(crate) fn inert_copy(blob: &Blob, parent: &Arc<dyn Parent>) -> Result<String, String> {
    let file = Blobs::new(parent, MAX_READ_BYTES).open(blob);
    let copy = pages_of(file.range(0, blob.size).map_err(|error| error.to_string())?.into())?;
    if copy.len() > COPY_BYTES {
        return Err(format!("its pages take more than {} MiB", COPY_BYTES >> 20));
    }
    Ok(STANDARD.encode(copy))
}

fn pages_of(file: Vec<u8>) -> Result<Vec<u8>, &'static str> {
    let original = Pdf::new(file).map_err(|error| match error {
        LoadPdfError::Decryption(DecryptionError::PasswordProtected) => "it needs a password",
        LoadPdfError::Decryption(_) => "its encryption is unknown",
        LoadPdfError::Invalid => DAMAGED,
    })?;
    check(&original)?;
    let queries: Vec<_> = (0..original.pages().len()).map(ExtractionQuery::new_page).collect();
    let mut next = Ref::new(1);
    let catalog = next.bump();
    let extracted = extract(&original, Box::new(|| next.bump()), ChunkSettings::default(), &queries)
        .map_err(|_| DAMAGED)?;
    let pages = extracted.root_refs.into_iter().collect::<Result<Vec<_>, _>>().map_err(|_| DAMAGED)?;
    let count = i32::try_from(pages.len()).ok().filter(|count| *count > 0).ok_or(DAMAGED)?;

    let mut copy = pdf_writer::Pdf::new();
    copy.catalog(catalog).pages(extracted.page_tree_parent_ref);
    copy.pages(extracted.page_tree_parent_ref).kids(pages).count(count);
    copy.extend(&extracted.chunk);
    Ok(copy.finish())
}

// Whether the pages of a PDF say the same without its catalog and its annotations.

const LAYERS: &str = "it has layers, and a preview would also draw the hidden ones. Download it instead";
const FORM: &str = "it has a form whose content a preview would leave out. Download it instead";
const MARKS: &str = "it has annotations that add to its pages or cover them, which a preview would leave out. Download it instead";

/// The annotations without which a page reads the same.
const ASIDES: [&str; 7] = ["FileAttachment", "Highlight", "Link", "Popup", "Squiggly", "Text", "Underline"];
/// How many ancestors of a field are asked for its value. They can form a circle.
const FIELD_DEPTH: usize = 32;

/// Returns a clause that says why a copy of the pages would mislead.
fn check(pdf: &Pdf) -> Result<(), &'static str> {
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

#[cfg(test)]
mod tests {
    use super::*;

    /// It has no table of its objects, so readers look for them.
    const ACTIVE: &str = "%PDF-1.7
1 0 obj <</Type/Catalog/Pages 2 0 R/OpenAction 5 0 R/Names<</JavaScript<</Names[(a) 5 0 R]>>>>/AcroForm<</Fields[6 0 R]>>>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 99 99]/Contents 4 0 R/Annots[6 0 R]/AA<</O 5 0 R>>>> endobj
4 0 obj <</Length 12>> stream
0 0 9 9 re f
endstream endobj
5 0 obj <</S/JavaScript/JS(app.alert)>> endobj
6 0 obj <</Subtype/Widget/FT/Btn/Rect[0 0 99 99]/A<</S/SubmitForm/F(elsewhere)>>>> endobj
trailer <</Root 1 0 R>>
%%EOF";

    #[test]
    fn the_copy_has_what_is_drawn_and_no_action() {
        let copy = pages_of(ACTIVE.into()).unwrap();
        let text = String::from_utf8_lossy(&copy).into_owned();
        for active in ["JavaScript", "alert", "OpenAction", "AcroForm", "Annots", "/AA", "elsewhere"] {
            assert!(!text.contains(active), "{text} has {active}");
        }
        let copy = Pdf::new(copy).unwrap();
        assert_eq!(copy.pages().len(), 1);
        assert_eq!(copy.pages()[0].page_stream().unwrap().trim_ascii(), b"0 0 9 9 re f");
    }

    #[test]
    fn a_file_whose_copy_would_differ_is_refused() {
        for (old, new, cause) in [
            ("/OpenAction", "/OCProperties<</OCGs[5 0 R]/D<</OFF[5 0 R]>>>>/OpenAction", "layers"),
            ("/FT/Btn", "/FT/Tx/V(Ada)", "form"),
            ("/FT/Btn", "/Parent<</FT/Btn/V/Yes>>", "form"),
            ("/Fields", "/XFA[]/Fields", "form"),
            ("/Widget", "/FreeText", "annotations"),
            ("/Widget", "/Redact", "annotations"),
            ("/Length 12", "/Length 12/Filter/ASCIIHexDecode", "damaged"),
        ] {
            let refusal = pages_of(ACTIVE.replace(old, new).into()).err().unwrap_or_default();
            assert!(refusal.contains(cause), "{new}: {refusal}");
        }
        for (old, new) in
            [("/FT/Btn", "/FT/Tx/V()"), ("/FT/Btn", "/V/Off/Parent 6 0 R"), ("/Widget", "/Link")]
        {
            assert!(pages_of(ACTIVE.replace(old, new).into()).is_ok(), "{new}");
        }
    }

    #[test]
    fn another_file_is_refused() {
        assert_eq!(pages_of("<script>alert(1)</script>".into()), Err(DAMAGED));
    }
}
