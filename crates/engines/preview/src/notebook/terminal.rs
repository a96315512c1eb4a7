//! What a terminal would show of a program's output.

/// Maximum size of one output.
pub(super) const BYTES: usize = 64 << 10;

/// Returns whether a part of a text is written over, as a progress bar does.
pub(super) fn overwrites(output: &str) -> bool {
    output.contains('\u{8}') || output.lines().any(|line| line.trim_matches('\r').contains('\r'))
}

/// Returns a text without its colours, and with only the last state of each progress bar. A long one loses its middle.
pub(super) fn shown(output: &str) -> String {
    let (mut text, mut line_start, mut characters) = (String::new(), 0, output.chars().peekable());
    while let Some(character) = characters.next() {
        match character {
            '\u{1b}' if characters.next_if_eq(&'[').is_some() => {
                characters.find(|last| ('@'..='~').contains(last));
            }
            '\r' if characters.peek().is_none_or(|next| matches!(next, '\r' | '\n')) => {}
            '\r' => text.truncate(line_start),
            '\u{8}' => text.truncate(text.floor_char_boundary(text.len().saturating_sub(1)).max(line_start)),
            '\n' => {
                text.push(character);
                line_start = text.len();
            }
            _ => text.push(character),
        }
    }
    if text.len() > BYTES {
        let middle = text.floor_char_boundary(BYTES / 2)..text.floor_char_boundary(text.len() - BYTES / 2);
        let gap = format!("\n[{} bytes are left out]\n", middle.len());
        text.replace_range(middle, &gap);
    }
    text.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_and_overwritten_text_are_gone() {
        assert_eq!(
            shown("\u{1b}[0;31mError\u{1b}[0m\r\n 10%\r 50%\r100%\r\n\u{8}ab\u{8}c\n"),
            "Error\n100%\nac"
        );
    }

    #[test]
    fn a_long_output_keeps_its_start_and_its_end() {
        let text = shown(&format!("first{}last", "é".repeat(BYTES)));
        assert!(text.len() < BYTES + 100 && text.starts_with("first") && text.ends_with("last"));
        assert!(text.contains("bytes are left out"));
    }
}
