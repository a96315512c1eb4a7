//! Text in the encodings that people save it in.

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// Decoded text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    /// The text, without a byte order mark.
    pub text: String,
    /// The name of the encoding, unless it is UTF-8.
    pub encoding: Option<&'static str>,
}

/// Decodes a file, or its beginning if `is_cut`. Returns `None` for what is not text.
pub fn decode(bytes: &[u8], is_cut: bool) -> Option<Text> {
    let (encoding, mark) = Encoding::for_bom(bytes).unwrap_or_else(|| (guess(bytes, is_cut), 0));
    let (text, _) = encoding.decode_without_bom_handling(&bytes[mark..]);
    let text = if is_cut { text.trim_end_matches(char::REPLACEMENT_CHARACTER) } else { &text };
    let controls =
        text.chars().filter(|character| character.is_control() && !"\n\r\t\x0c\x1b".contains(*character));
    (controls.count() <= 1 + text.len() / 100)
        .then(|| Text { text: text.to_owned(), encoding: (encoding != UTF_8).then(|| encoding.name()) })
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
        _ => WINDOWS_1252,
    }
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
            assert_eq!(decode(&bytes, false), Some(Text { text: "Zürich €".to_owned(), encoding }));
        }
    }

    #[test]
    fn a_cut_within_a_character_does_not_change_the_encoding() {
        assert_eq!(decode(&"äö".as_bytes()[..3], true), Some(Text { text: "ä".to_owned(), encoding: None }));
    }

    #[test]
    fn a_stray_byte_does_not_change_the_encoding() {
        assert_eq!(decode(b"\xc3\xbc\xe9 \xc3\xbc", false).unwrap().text, "ü\u{fffd} ü");
    }

    #[test]
    fn other_data_is_not_text() {
        assert_eq!(decode(&(0..=255).collect::<Vec<u8>>(), false), None);
        assert_eq!(decode(&[0; 64], false), None);
    }
}
