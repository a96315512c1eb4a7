//! Text in the encodings that people save it in.

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// Where a user gives an encoding. The server words the notes on rows for all its clients.
pub(crate) const ENCODING_OPTIONS: &str =
    "with --encoding, with encoding= in Python, or under 'How the file is read' in the web UI";
/// Only the web UI shows and compares texts.
const ENCODING_FORM: &str = "under 'How the file is read'";
/// How far before its input a decoder can find invalid bytes.
const LOOK_BACK: usize = 8;
/// The name of line ends that are not all alike.
pub(crate) const MIXED: &str = "mixed";

/// Decoded text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    /// The text, without a byte order mark. Invalid bytes are written like `\xe9`.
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

/// Decodes a file, or its beginning if `is_cut`. A byte order mark decides the encoding, then `label`, and else it is UTF-8.
/// Fails for an unknown label, and for what is not text.
pub fn decode(bytes: &[u8], is_cut: bool, label: Option<&str>) -> Result<Text, String> {
    let (mut text, is_malformed) = decode_start(bytes, is_cut, label, ENCODING_FORM)?;
    let name = text.encoding.name();
    text.warnings.extend(is_malformed.then(|| {
        format!("Some bytes are not {name}, and are shown like \\xe9. Give the encoding {ENCODING_FORM}.")
    }));
    Ok(text)
}

/// Like [`decode`], for the beginning of a file of rows. Its reader tells in which lines bytes are invalid.
pub(crate) fn decode_sample(bytes: &[u8], is_cut: bool, label: Option<&str>) -> Result<Text, String> {
    Ok(decode_start(bytes, is_cut, label, ENCODING_OPTIONS)?.0)
}

/// Also returns whether some bytes are invalid.
fn decode_start(
    bytes: &[u8],
    is_cut: bool,
    label: Option<&str>,
    way_out: &str,
) -> Result<(Text, bool), String> {
    let (given, marked) = (label.map(labelled).transpose()?, Encoding::for_bom(bytes));
    let encoding = marked.map(|(encoding, _)| encoding).or(given).unwrap_or(UTF_8);
    let (mut transcoder, mut decoded) = (Transcoder::new(encoding), Vec::new());
    transcoder.feed(bytes, !is_cut, &mut decoded);
    // A cut can fall into a CRLF.
    decoded.pop_if(|last| is_cut && *last == b'\r');
    let (text, name) = (String::from_utf8(decoded).expect("a decoder writes UTF-8"), encoding.name());
    // Hive and some databases separate values by the last three.
    let controls = text
        .chars()
        .filter(|character| character.is_control() && !"\n\r\t\x0c\x1b\x01\x1e\x1f".contains(*character));
    if given.is_none() && controls.count() > 1 + bytes.len() / 100 {
        return Err(format!("this is not text in {name}; if it has another encoding, give that {way_out}"));
    }
    let is_overruled = given.is_some_and(|given| given != encoding);
    let warnings =
        is_overruled.then(|| format!("The file is read as {name}, because its byte order mark says so."));
    let text = Text { text, encoding, has_bom: marked.is_some(), warnings: warnings.into_iter().collect() };
    Ok((text, transcoder.is_malformed))
}

/// Converts a text to UTF-8, chunk by chunk. Invalid bytes are written like `\xe9`, so that different ones stay different.
pub(crate) struct Transcoder {
    decoder: Decoder,
    /// The end of the earlier chunks, and then the current one.
    input: Vec<u8>,
    pub(crate) is_malformed: bool,
}

impl Transcoder {
    pub(crate) fn new(encoding: &'static Encoding) -> Self {
        Self { decoder: encoding.new_decoder_with_bom_removal(), input: Vec::new(), is_malformed: false }
    }

    pub(crate) fn encoding(&self) -> &'static Encoding {
        self.decoder.encoding()
    }

    /// Appends the text of a chunk. A character that the chunk cuts comes with the next one.
    pub(crate) fn feed(&mut self, chunk: &[u8], is_last: bool, out: &mut Vec<u8>) {
        self.input.drain(..self.input.len().saturating_sub(LOOK_BACK));
        let (mut offset, mut buffer) = (self.input.len(), [0; 4096]);
        self.input.extend_from_slice(chunk);
        loop {
            let (result, read, written) =
                self.decoder.decode_to_utf8_without_replacement(&self.input[offset..], &mut buffer, is_last);
            offset += read;
            out.extend_from_slice(&buffer[..written]);
            match result {
                DecoderResult::InputEmpty => return,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(length, behind) => {
                    let end = offset.saturating_sub(behind.into());
                    for byte in &self.input[end.saturating_sub(length.into())..end] {
                        out.extend_from_slice(format!("\\x{byte:02x}").as_bytes());
                    }
                    self.is_malformed = true;
                }
            }
        }
    }
}

fn labelled(label: &str) -> Result<&'static Encoding, String> {
    Encoding::for_label_no_replacement(label.as_bytes()).ok_or_else(|| {
        format!(
            "the encoding '{label}' is unknown: use a name such as UTF-8, UTF-16LE, windows-1252 or Shift_JIS"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_utf_8_or_what_its_mark_or_its_label_says() {
        let wide = |to: fn(u16) -> [u8; 2], text: &str| text.encode_utf16().flat_map(to).collect::<Vec<u8>>();
        for (bytes, label, encoding) in [
            ("Zürich €".as_bytes().to_vec(), None, None),
            ("\u{feff}Zürich €".as_bytes().to_vec(), None, None),
            (b"Z\xfcrich \x80".to_vec(), Some("latin1"), Some("windows-1252")),
            (wide(u16::to_le_bytes, "\u{feff}Zürich €"), None, Some("UTF-16LE")),
            (wide(u16::to_be_bytes, "\u{feff}Zürich €"), None, Some("UTF-16BE")),
            (wide(u16::to_le_bytes, "Zürich €"), Some("utf-16le"), Some("UTF-16LE")),
        ] {
            let found = decode(&bytes, false, label).unwrap();
            assert_eq!((found.text.as_str(), found.unusual_encoding()), ("Zürich €", encoding));
            assert!(found.warnings.is_empty());
        }
        let overruled = decode("\u{feff}ü".as_bytes(), false, Some("latin1")).unwrap();
        assert!(overruled.text == "ü" && overruled.warnings[0].contains("byte order mark"));
        assert!(decode(b"a", false, Some("morse")).unwrap_err().contains("'morse'"));
    }

    #[test]
    fn other_bytes_are_shown_as_they_are_and_the_option_is_named() {
        let found = decode(b"\xc3\xbc\xe9 \xa35\xc3", false, None).unwrap();
        assert_eq!(found.text, r"ü\xe9 \xa35\xc3");
        assert!(found.warnings[0].contains(ENCODING_FORM));
        assert!(decode(b"a\0b\0c\0", false, None).unwrap_err().contains(ENCODING_FORM));
    }

    #[test]
    fn invalid_bytes_are_kept_wherever_a_chunk_ends() {
        for (label, bytes, expected) in [
            ("UTF-8", &b"a\xf0\x9f\x99b"[..], r"a\xf0\x9f\x99b"),
            ("UTF-16LE", b"a\0\x01\xd8b\0\x02\xdc\x03", r"a\x01\xd8b\x02\xdc\x03"),
            ("Shift_JIS", b"a\x81,\xfd", r"a\x81,\xfd"),
            ("gb18030", b"\x81\x30\x81,", r"\x810\x81,"),
        ] {
            for cut in 0..=bytes.len() {
                let (mut transcoder, mut text) = (Transcoder::new(labelled(label).unwrap()), Vec::new());
                transcoder.feed(&bytes[..cut], false, &mut text);
                transcoder.feed(&bytes[cut..], true, &mut text);
                assert_eq!(String::from_utf8(text).unwrap(), expected, "{label} {cut}");
            }
        }
    }

    #[test]
    fn a_cut_within_a_character_is_no_invalid_byte() {
        let found = decode(&"äö".as_bytes()[..3], true, None).unwrap();
        assert_eq!((found.text.as_str(), found.warnings.len()), ("ä", 0));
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
