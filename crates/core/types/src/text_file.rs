//! Settings, rules and secrets as editors and shells save them: in UTF-8, or in UTF-16 with its byte order mark.

use std::borrow::Cow;

use encoding_rs::UTF_8;

const MARK: char = '\u{feff}';

/// Decodes the content of a text file, and leaves out its byte order mark.
///
/// # Errors
/// The problem with the file, worded to complete a sentence about it.
pub fn text_of(content: &[u8]) -> Result<Cow<'_, str>, String> {
    let (text, encoding, is_malformed) = UTF_8.decode(content);
    if is_malformed {
        let valid = text.chars().take_while(|character| *character != char::REPLACEMENT_CHARACTER);
        let line = 1 + valid.filter(|character| *character == '\n').count();
        return Err(format!("is not {} text: see line {line}", encoding.name()));
    }
    if text.contains('\0') {
        return Err("is not UTF-8 text: it has NUL characters, as UTF-16 and binary files have".to_owned());
    }
    // A tool that converts a file may leave the old mark behind the new one, where it would spoil the first rule.
    Ok(if text.starts_with(MARK) { text.trim_start_matches(MARK).to_owned().into() } else { text })
}

/// Returns a text file in UTF-8 without a byte order mark. Other content stays as it is, for its parser to refuse.
pub fn to_utf8(content: Vec<u8>) -> Vec<u8> {
    text_of(&content).map(Cow::into_owned).map_or(content, String::into_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_are_skipped_and_utf_16_is_converted() {
        let units: Vec<u16> = "\u{feff}\u{feff}é🙂\r\n".encode_utf16().collect();
        let little: Vec<u8> = units.iter().flat_map(|unit| unit.to_le_bytes()).collect();
        let big: Vec<u8> = units.iter().flat_map(|unit| unit.to_be_bytes()).collect();
        for content in ["\u{feff}é🙂\r\n".as_bytes(), "é🙂\r\n".as_bytes(), &little, &big] {
            assert_eq!(to_utf8(content.to_vec()), "é🙂\r\n".as_bytes());
        }
    }

    #[test]
    fn other_content_stays_as_it_is() {
        for content in [&b""[..], b"\xff\xfea", b"\xff\xfe\x00\xd8", b"\xe9t\xe9", b"a\0"] {
            assert_eq!(to_utf8(content.to_vec()), content);
        }
    }

    #[test]
    fn what_is_no_text_is_refused_with_its_line() {
        assert_eq!(text_of(b"a\n\nb\xe9").unwrap_err(), "is not UTF-8 text: see line 3");
        assert_eq!(text_of(b"\xff\xfe\n\0\0\xd8").unwrap_err(), "is not UTF-16LE text: see line 2");
        assert!(text_of(b"a\0\n\0").unwrap_err().contains("UTF-16"));
    }
}
