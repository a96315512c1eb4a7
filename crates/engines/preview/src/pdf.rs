//! A copy of a PDF that only shows its pages.
//!
//! A browser's viewer runs the scripts of a PDF and submits its forms, whatever the content security policy says. Those hang on the
//! catalog, on annotations and on the pages' dictionaries. The copy has a new catalog and new pages, which get only what is drawn.
//! A file whose copy would say something else than the original gets none.

mod fidelity;

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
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
    fidelity::check(&original)?;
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
