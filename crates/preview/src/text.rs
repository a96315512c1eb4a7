//! Text in the encodings that people save it in.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// Number of bytes by which a legacy encoding is guessed.
const GUESS_BYTES: usize = 16 << 10;
/// The name of line ends that are not all alike.
pub(crate) const MIXED: &str = "mixed";

/// Decoded text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    /// The text, without a byte order mark.
    pub text: String,
    /// The encoding that it was read in.
    pub encoding: &'static Encoding,
    /// Whether the file begins with a byte order mark.
    pub has_bom: bool,
    /// Why it may be misread, in sentences.
    pub warnings: Vec<String>,
}

impl Text {
    /// Returns the name of the encoding, unless it is UTF-8.
    pub fn unusual_encoding(&self) -> Option<&'static str> {
        (self.encoding != UTF_8).then(|| self.encoding.name())
    }

    /// Returns a sentence for each change of the encoding, the byte order mark and the line ends.
    pub fn changes(&self, after: &Self) -> Vec<String> {
        format_changes([self, after].map(|text| (text.encoding, text.has_bom, line_ends(&text.text))))
    }
}

pub(crate) fn format_changes(sides: [(&'static Encoding, bool, &str); 2]) -> Vec<String> {
    let [(old, had_bom, old_ends), (new, has_bom, new_ends)] = sides;
    let mut changes = Vec::new();
    if old != new {
        changes.push(format!("The encoding changed from {} to {}.", old.name(), new.name()));
    }
    if had_bom != has_bom {
        changes.push(format!("A byte order mark was {}.", if has_bom { "added" } else { "removed" }));
    }
    if old_ends != new_ends && !old_ends.is_empty() && !new_ends.is_empty() {
        changes.push(format!("The line ends changed from {old_ends} to {new_ends}."));
    }
    changes
}

/// Splits a text behind each LF, CRLF and CR.
pub(crate) fn lines(text: &str) -> Vec<&str> {
    similar::DiffableStr::tokenize_lines(text)
}

/// Returns the name of a line's end, which is empty if it has none.
pub(crate) fn line_end(line: &str) -> &'static str {
    match line.as_bytes() {
        [.., b'\r', b'\n'] => "CRLF",
        [.., b'\n'] => "LF",
        [.., b'\r'] => "CR",
        _ => "",
    }
}

/// Returns the name of the end that all lines have, or [`MIXED`].
pub(crate) fn common_end<'a>(lines: impl IntoIterator<Item = &'a str>) -> &'static str {
    let ends = lines.into_iter().map(line_end).filter(|end| !end.is_empty());
    ends.reduce(|common, end| if common == end { common } else { MIXED }).unwrap_or_default()
}

pub(crate) fn line_ends(text: &str) -> &'static str {
    common_end(lines(text))
}

/// Decodes a file, or its beginning if `is_cut`. A byte order mark decides the encoding, then `label`, and else it is guessed.
/// Fails for an unknown label, and for what is not text.
pub fn decode(bytes: &[u8], is_cut: bool, label: Option<&str>) -> Result<Text, String> {
    let (given, marked) = (label.map(labelled).transpose()?, Encoding::for_bom(bytes));
    let (encoding, mark) = marked.unwrap_or_else(|| (given.unwrap_or_else(|| guess(bytes, is_cut)), 0));
    let (decoded, is_malformed) = encoding.decode_without_bom_handling(&bytes[mark..]);
    // A cut can fall into a character, or into a CRLF.
    let text: &str =
        if is_cut { decoded.trim_end_matches([char::REPLACEMENT_CHARACTER, '\r']) } else { &decoded };
    // Hive and some databases separate values by the last three.
    let controls = text
        .chars()
        .filter(|character| character.is_control() && !"\n\r\t\x0c\x1b\x01\x1e\x1f".contains(*character));
    if given.is_none() && controls.count() > 1 + text.len() / 100 {
        return Err("this is not text".to_owned());
    }
    let (name, mut warnings) = (encoding.name(), Vec::new());
    if given.is_some_and(|given| given != encoding) {
        warnings.push(format!("The file is read as {name}, because its byte order mark says so."));
    }
    if given.is_none() && ![UTF_8, UTF_16LE, UTF_16BE].contains(&encoding) {
        warnings.push(format!(
            "The file is not UTF-8, and {name} is a guess. Set the encoding if letters look wrong."
        ));
    }
    if is_malformed && text.contains(char::REPLACEMENT_CHARACTER) {
        warnings.push(format!("Some bytes are not valid {name}. Set the encoding if the file has another."));
    }
    Ok(Text { text: text.to_owned(), encoding, has_bom: marked.is_some(), warnings })
}

fn labelled(label: &str) -> Result<&'static Encoding, String> {
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| {
        format!(
            "the encoding '{label}' is unknown: use a name such as UTF-8, UTF-16LE, windows-1252 or Shift_JIS"
        )
    })
}

fn guess(bytes: &[u8], is_cut: bool) -> &'static Encoding {
    let zeros = |first| bytes.iter().skip(first).step_by(2).filter(|byte| **byte == 0).count();
    let most = bytes.len() / 3;
    match (zeros(0), zeros(1), str::from_utf8(bytes)) {
        (0, odd, _) if odd > most => UTF_16LE,
        (even, 0, _) if even > most => UTF_16BE,
        (.., Ok(_)) => UTF_8,
        (.., Err(error)) if is_cut && error.error_len().is_none() => UTF_8,
        _ if is_mostly_utf8(bytes) => UTF_8,
        _ => guess_legacy(bytes),
    }
}

fn guess_legacy(bytes: &[u8]) -> &'static Encoding {
    let end = bytes.len().min(Encoding::ascii_valid_up_to(bytes) + GUESS_BYTES);
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&bytes[..end], false);
    detector.guess(None, Utf8Detection::Deny)
}

/// One stray byte does not change the encoding of all other characters.
fn is_mostly_utf8(bytes: &[u8]) -> bool {
    let wide =
        bytes.utf8_chunks().flat_map(|chunk| chunk.valid().chars()).filter(|character| !character.is_ascii());
    wide.count() > bytes.utf8_chunks().filter(|chunk| !chunk.invalid().is_empty()).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_read_in_each_common_encoding() {
        let wide = |to: fn(u16) -> [u8; 2], text: &str| text.encode_utf16().flat_map(to).collect::<Vec<u8>>();
        for (bytes, encoding) in [
            ("Zürich €".as_bytes().to_vec(), None),
            ("\u{feff}Zürich €".as_bytes().to_vec(), None),
            (b"Z\xfcrich \x80".to_vec(), Some("windows-1252")),
            (wide(u16::to_le_bytes, "\u{feff}Zürich €"), Some("UTF-16LE")),
            (wide(u16::to_be_bytes, "\u{feff}Zürich €"), Some("UTF-16BE")),
            (wide(u16::to_le_bytes, "Zürich €"), Some("UTF-16LE")),
        ] {
            let found = decode(&bytes, false, None).unwrap();
            assert_eq!((found.text.as_str(), found.unusual_encoding()), ("Zürich €", encoding));
        }
    }

    #[test]
    fn a_legacy_encoding_is_guessed_with_a_warning_or_given_without() {
        for (label, text) in [
            ("Shift_JIS", "都市,人口\n東京,1400\nさいたま,130\n"),
            ("windows-1251", "город,население\nМосква,13\nКазань,1\n"),
        ] {
            let bytes = labelled(label).unwrap().encode(text).0;
            for (given, warnings) in [(None, 1), (Some(label), 0)] {
                let found = decode(&bytes, false, given).unwrap();
                assert_eq!((found.text.as_str(), found.warnings.len()), (text, warnings));
            }
        }
        assert!(decode(b"a", false, Some("morse")).unwrap_err().contains("'morse'"));
    }

    #[test]
    fn a_cut_within_a_character_does_not_change_the_encoding() {
        let found = decode(&"äö".as_bytes()[..3], true, None).unwrap();
        assert_eq!((found.text.as_str(), found.warnings.len()), ("ä", 0));
    }

    #[test]
    fn a_stray_byte_gives_a_warning_and_does_not_change_the_encoding() {
        let found = decode(b"\xc3\xbc\xe9 \xc3\xbc", false, None).unwrap();
        assert_eq!((found.text.as_str(), found.warnings.len()), ("ü\u{fffd} ü", 1));
    }

    #[test]
    fn another_way_to_save_a_text_is_named() {
        let [old, new] =
            [&b"a\n"[..], b"\xff\xfea\0\r\0\n\0"].map(|bytes| decode(bytes, false, None).unwrap());
        assert_eq!(
            old.changes(&new).join(" "),
            "The encoding changed from UTF-8 to UTF-16LE. A byte order mark was added. The line ends changed from LF to CRLF."
        );
        assert!(new.changes(&new).is_empty());
    }

    #[test]
    fn other_data_is_not_text() {
        assert!(decode(&(0..=255).collect::<Vec<u8>>(), false, None).is_err());
        assert!(decode(&[0; 64], false, None).is_err());
    }
}
