//! The lines in which two versions of a text differ.

use askama::Template;
use braid_metadata::ObjectData;
use braid_preview::{Kind, LineKind, Text, TextDiff, decode, diff, indent};
use braid_types::Result;

use crate::browse::preview::{compute, read};
use crate::fields::invalid;
use crate::format;
use crate::visit::Visit;

/// Maximum size of a text that is compared.
pub(super) const TEXT_BYTES: u64 = 4 << 20;

#[derive(Template)]
#[template(path = "line_change.html")]
pub(super) struct LineChange {
    pub(super) diff: TextDiff,
    /// What the lines do not show, in sentences.
    warnings: Vec<String>,
}

impl LineChange {
    pub(super) async fn of(visit: &Visit, kind: Kind, versions: [Option<&ObjectData>; 2]) -> Result<Self> {
        if versions.iter().flatten().any(|data| data.object.entry.size > TEXT_BYTES) {
            return Err(invalid(format!(
                "the lines of objects above {} are not compared",
                format::size(TEXT_BYTES)
            )));
        }
        let mut files = [None, None];
        for (file, data) in files.iter_mut().zip(versions) {
            if let Some(data) = data {
                *file = Some(read(data, 0..data.object.entry.size).await?);
            }
        }
        let encoding = visit.query.optional_text("encoding");
        compute(move || Self::compare(kind, &files, encoding.as_deref()))
            .await?
            .map_err(|cause| invalid(format!("the versions are not compared, because {cause}")))
    }

    fn compare(kind: Kind, files: &[Option<Vec<u8>>; 2], encoding: Option<&str>) -> Result<Self, String> {
        let [old, new] =
            files.each_ref().map(|file| file.as_ref().map(|bytes| decode(bytes, false, encoding)));
        let texts = [old.transpose()?, new.transpose()?];
        let diff = lines(kind, &texts);
        let mut warnings = if let [Some(old), Some(new)] = &texts { old.changes(new) } else { Vec::new() };
        if diff.hunks.is_empty() && warnings.is_empty() && files[0] != files[1] {
            warnings.push("The versions differ in bytes that do not appear in the decoded text.".to_owned());
        }
        warnings.extend_from_slice(&diff.look_alikes);
        for (word, text) in ["Before", "After"].into_iter().zip(texts) {
            warnings.extend(
                text.into_iter().flat_map(|text| text.warnings).map(|warning| format!("{word}: {warning}")),
            );
        }
        warnings.extend(
            diff.is_cut.then(|| "More differs than is shown. Download the versions to see all.".to_owned()),
        );
        Ok(Self { diff, warnings })
    }
}

/// JSON on one line is indented, unless that hides the difference.
fn lines(kind: Kind, texts: &[Option<Text>; 2]) -> TextDiff {
    let [old, new] = texts.each_ref().map(|text| text.as_ref().map_or("", |text| text.text.as_str()));
    if matches!(kind, Kind::Json | Kind::Notebook) {
        let [old, new] =
            [old, new].map(|text| indent(text).map_or_else(|| text.to_owned(), |text| text + "\n"));
        if old != new {
            return diff(&old, &new);
        }
    }
    diff(old, new)
}

fn class(kind: &LineKind) -> &'static str {
    match kind {
        LineKind::Same => "same",
        LineKind::Added => "added",
        LineKind::Removed => "removed",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_that_indenting_or_decoding_drops_are_told() {
        let compare = |old: &[u8], new: &[u8]| {
            LineChange::compare(Kind::Json, &[Some(old.to_vec()), Some(new.to_vec())], Some("UTF-8")).unwrap()
        };
        assert_eq!(compare(b"[1,2]", b"[1, 2]").diff.added, 1);
        assert!(compare(b"a\xfe", br"a\xfe").warnings[0].contains("differ in bytes"));
        assert_eq!(
            compare(b"a b", b"a\xc2\xa0b").warnings,
            ["Line 1 may look as before, but U+0020 became U+00A0."]
        );
    }

    #[test]
    fn lines_with_other_invalid_bytes_differ_and_those_with_the_same_do_not() {
        let files = [b"\xa35\n\xe9\n", b"\xa35\n\xe8\n"].map(|bytes| Some(bytes.to_vec()));
        let change = LineChange::compare(Kind::Other, &files, None).unwrap();
        assert_eq!((change.diff.removed, change.diff.added), (1, 1));
        assert!(change.warnings[0].contains("How the file is read"), "{:?}", change.warnings);
    }
}
