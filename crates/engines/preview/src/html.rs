//! Users' text in HTML.

use std::borrow::Cow;
use std::fmt::{self, Write};

/// Returns whether a character hides, or changes the order in which others appear. Joiners are part of some scripts, and stay.
pub(crate) fn is_hidden(character: char) -> bool {
    let is_format = matches!(
        character,
        '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}' | '\u{2066}'..='\u{2069}' | '\u{feff}'
    );
    is_format || (character.is_control() && !matches!(character, '\n' | '\r' | '\t'))
}

fn code(character: char) -> String {
    format!("⟨U+{:04X}⟩", u32::from(character))
}

/// Writes text as the content of an element or of a quoted attribute. Hidden characters appear as their code.
pub fn escape(text: &str, out: &mut dyn Write) -> fmt::Result {
    text.chars().try_for_each(|character| match character {
        '&' => out.write_str("&amp;"),
        '<' => out.write_str("&lt;"),
        '>' => out.write_str("&gt;"),
        '"' => out.write_str("&quot;"),
        '\'' => out.write_str("&#39;"),
        hidden if is_hidden(hidden) => out.write_str(&code(hidden)),
        plain => out.write_char(plain),
    })
}

/// Adds text to HTML, as [`escape`] writes it.
pub(crate) fn push_escaped(html: &mut String, text: &str) {
    escape(text, html).expect("a string takes any text");
}

/// Returns a name in which line ends and tabs appear as their code, too.
pub fn one_line(name: &str) -> String {
    coded(name, |character| character.is_control() || is_hidden(character)).into_owned()
}

pub(crate) fn visible(text: &str) -> Cow<'_, str> {
    coded(text, is_hidden)
}

fn coded(text: &str, is_coded: fn(char) -> bool) -> Cow<'_, str> {
    if !text.contains(is_coded) {
        return text.into();
    }
    text.chars()
        .map(|character| if is_coded(character) { code(character) } else { character.into() })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_and_hidden_characters_become_visible_text() {
        let mut out = String::new();
        escape("<a b=\"'\">&\u{202e}gnp.exe\0\n👩\u{200d}🔬", &mut out).unwrap();
        assert_eq!(out, "&lt;a b=&quot;&#39;&quot;&gt;&amp;⟨U+202E⟩gnp.exe⟨U+0000⟩\n👩\u{200d}🔬");
        assert_eq!(one_line("a\nb"), "a⟨U+000A⟩b");
    }
}
