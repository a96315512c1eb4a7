//! Go's rules for texts and numbers, which lakeFS's Lua inherits. A byte that is not UTF-8 counts as one character.

use std::borrow::Cow;

/// Returns the bytes of each character.
pub(super) fn characters(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.utf8_chunks().flat_map(|chunk| {
        chunk.valid().split_inclusive(|_| true).map(str::as_bytes).chain(chunk.invalid().chunks(1))
    })
}

/// Returns each character, with U+FFFD for a byte that is not UTF-8.
pub(super) fn runes(text: &[u8]) -> impl Iterator<Item = char> {
    text.utf8_chunks().flat_map(|chunk| {
        chunk.valid().chars().chain(chunk.invalid().iter().map(|_| char::REPLACEMENT_CHARACTER))
    })
}

pub(super) fn lossy(text: &[u8]) -> Cow<'_, str> {
    str::from_utf8(text).map_or_else(|_| runes(text).collect(), Cow::Borrowed)
}

/// Removes Unicode's white space from both ends.
pub(super) fn trim(text: &[u8]) -> &[u8] {
    let decoded = lossy(text);
    let rest = decoded.trim_start();
    &text[decoded.len() - rest.len()..text.len() - (rest.len() - rest.trim_end().len())]
}

pub(super) fn lower(character: char) -> char {
    character.to_lowercase().next().unwrap_or(character)
}

/// One character stays one, so `ß` does not become `SS`.
pub(super) fn upper(character: char) -> char {
    let (mut capitals, code) = (character.to_uppercase(), u32::from(character));
    match code {
        // Greek letters with an iota below have a capital of their own, beside their two letters.
        0x1f80..=0x1faf => char::from_u32(code | 8),
        0x1fb3 | 0x1fc3 | 0x1ff3 => char::from_u32(code + 9),
        _ => capitals.next().filter(|_| capitals.len() == 0),
    }
    .unwrap_or(character)
}

/// Formats as `%g` does: with at most these significant digits, or with the fewest that are exact.
pub(super) fn general(number: f64, digits: Option<usize>) -> String {
    let scientific = match digits {
        Some(digits) => format!("{number:.*e}", digits.saturating_sub(1)),
        None => format!("{number:e}"),
    };
    let Some((mantissa, exponent)) = scientific.split_once('e') else {
        return format!("{number:+}").replace('i', "I");
    };
    let exponent: i32 = exponent.parse().expect("an exponent is a number");
    if (-4..digits.unwrap_or(6) as i32).contains(&exponent) {
        return scientific.parse().unwrap_or(number).to_string();
    }
    format!("{}e{exponent:+03}", mantissa.trim_end_matches('0').trim_end_matches('.'))
}
