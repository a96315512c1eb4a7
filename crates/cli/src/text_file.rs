//! Decoding of text files with byte-order marks.

const UTF8_MARK: &[u8] = b"\xef\xbb\xbf";

/// Returns the content of a text file in UTF-8 without a byte-order mark. UTF-16, which Windows tools write,
/// is converted if it has its mark; everything else is returned unchanged.
pub fn to_utf8(content: Vec<u8>) -> Vec<u8> {
    let converted = match *content {
        [0xff, 0xfe, ref units @ ..] => from_utf16(units, u16::from_le_bytes),
        [0xfe, 0xff, ref units @ ..] => from_utf16(units, u16::from_be_bytes),
        _ => None,
    };
    let mut text = converted.map_or(content, String::into_bytes);
    // Tools that convert a file may leave the mark of the old encoding in it.
    while text.starts_with(UTF8_MARK) {
        text.drain(..UTF8_MARK.len());
    }
    text
}

/// Decodes the content of a text file.
///
/// # Errors
/// The problem with the file, worded to complete a sentence about it.
pub fn text_of(content: Vec<u8>) -> Result<String, String> {
    let text = String::from_utf8(to_utf8(content)).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = 1 + valid.iter().filter(|&&byte| byte == b'\n').count();
        format!("is not UTF-8 text: see line {line}")
    })?;
    if text.contains('\0') {
        return Err("is not UTF-8 text: it has NUL characters, as UTF-16 and binary files have".to_owned());
    }
    Ok(text)
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (units, rest) = bytes.as_chunks::<2>();
    let text = char::decode_utf16(units.iter().copied().map(unit)).collect::<Result<String, _>>().ok()?;
    rest.is_empty().then_some(text)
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
        assert_eq!(text_of(b"a\n\nb\xe9".to_vec()).unwrap_err(), "is not UTF-8 text: see line 3");
        assert!(text_of(b"a\0\n\0".to_vec()).unwrap_err().contains("UTF-16"));
    }
}
