//! Texts that differ although they look the same, as after a paste from a web page or a save on macOS.

use icu_normalizer::ComposingNormalizerBorrowed;

use super::inline::common_ends;
use crate::html::is_hidden;

/// The most code points that are named for each text.
const CODE_POINTS: usize = 4;

/// If two texts differ only in normalisation, kinds of spaces and invisible characters, returns a clause that tells them apart.
pub(crate) fn hidden_change(old: &str, new: &str) -> Option<String> {
    if old == new || !appearance(old).eq(appearance(new)) {
        return None;
    }
    let [start, end] = common_ends(old, new);
    let [old, new] = [old, new].map(|text| code_points(&text[start..text.len() - end]));
    Some(format!("{old} became {new}"))
}

fn appearance(text: &str) -> impl Iterator<Item = char> {
    let visible = text.chars().filter(|character| !is_invisible(*character));
    let spaced = visible.map(|character| if character.is_whitespace() { ' ' } else { character });
    const { &ComposingNormalizerBorrowed::new_nfkc() }.normalize_iter(spaced)
}

/// Returns whether a character takes no space. Some of these are part of ordinary text, so HTML does not mark them as hidden:
/// the soft hyphen, joiners, invisible operators, shaping controls and variation selectors.
fn is_invisible(character: char) -> bool {
    let is_unmarked = matches!(character, '\u{ad}' | '\u{200c}' | '\u{200d}' | '\u{2061}'..='\u{2065}' | '\u{206a}'..='\u{206f}' | '\u{fe00}'..='\u{fe0f}');
    is_unmarked || (is_hidden(character) && !character.is_whitespace())
}

fn code_points(text: &str) -> String {
    let mut all = text.chars().map(|character| format!("U+{:04X}", u32::from(character)));
    let mut named: Vec<_> = all.by_ref().take(CODE_POINTS).collect();
    named.extend(all.next().map(|_| "…".to_owned()));
    if named.is_empty() { "nothing".to_owned() } else { named.join(" ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changes_that_cannot_be_seen_are_spelled_out() {
        for (old, new, clause) in [
            ("New York", "New\u{a0}York", Some("U+0020 became U+00A0")),
            ("café", "cafe\u{301}", Some("U+00E9 became U+0065 U+0301")),
            ("a\u{200b}b", "ab", Some("U+200B became nothing")),
            ("a\u{61c}b", "a\u{200d}b", Some("U+061C became U+200D")),
            ("a\u{2028}b", "ab", None),
            ("café", "cafe", None),
            ("東京", "大阪", None),
            ("same", "same", None),
        ] {
            assert_eq!(hidden_change(old, new).as_deref(), clause, "{old:?}");
        }
    }
}
