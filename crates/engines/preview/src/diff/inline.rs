//! The words in which two versions of a line differ. A long line is shortened around them.

use std::time::Instant;

use similar::{Algorithm, DiffTag, capture_diff_slices_deadline};

use crate::table::cell;

/// A line of this size is shown whole, and so is a changed part of a longer one.
const WHOLE_BYTES: usize = 1024;
/// What is kept at each end of an unchanged part.
const CONTEXT_BYTES: usize = 80;
/// When this much of a line is shown, the rest is left out.
const LINE_BYTES: usize = 4096;
/// Maximum distance from the first change to the last at which the words between them are compared.
const COMPARED_BYTES: usize = 256 << 10;
/// Longer words are compared in pieces.
const WORD_CHARACTERS: usize = 32;

/// A part of a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Span {
    /// Text without a mark.
    Plain(String),
    /// Text that the other version of the line lacks.
    Marked(String),
    /// This many unchanged characters are left out.
    Skipped(usize),
    /// This many characters are left out, among them changed ones.
    Cut(usize),
}

/// Returns a line that did not change.
pub(super) fn context(line: &str) -> Vec<Span> {
    shortened(&[(line, false)])
}

/// Returns a line that has no other version.
pub(super) fn whole(line: &str) -> Vec<Span> {
    ends(line, WHOLE_BYTES / 2, Span::Plain, Span::Cut)
}

/// Returns both versions of a line. After the deadline, marks can cover more than has changed.
pub(super) fn marked(old: &str, new: &str, deadline: Instant) -> [Vec<Span>; 2] {
    let [start, end] = common_words(old, new);
    let words = [old, new].map(|line| words(&line[start..line.len() - end]));
    let operations = capture_diff_slices_deadline(Algorithm::Myers, &words[0], &words[1], Some(deadline));
    [(0, old), (1, new)].map(|(side, line)| {
        let middle = operations.iter().map(|operation| {
            let range = if side == 0 { operation.old_range() } else { operation.new_range() };
            (words[side][range].iter().map(|word| word.len()).sum(), operation.tag() != DiffTag::Equal)
        });
        let lengths: Vec<_> = [(start, false)].into_iter().chain(middle).chain([(end, false)]).collect();
        let (mut parts, mut rest) = (Vec::new(), line);
        for run in lengths.chunk_by(|one, next| one.1 == next.1) {
            let (part, behind) = rest.split_at(run.iter().map(|(length, _)| length).sum());
            parts.push((part, run[0].1));
            rest = behind;
        }
        shortened(&parts)
    })
}

/// Returns two values, marked from their first different word to their last.
pub fn changed_words(old: &str, new: &str) -> [Vec<Span>; 2] {
    let [start, end] = common_words(old, new);
    [old, new].map(|value| {
        let end = value.len() - end;
        shortened(&[(&value[..start], false), (&value[start..end], true), (&value[end..], false)])
    })
}

/// Cuts two values to the size of a cell, so that their first difference stays in view.
pub(crate) fn excerpts(old: &str, new: &str) -> [String; 2] {
    let [same, _] = common_ends(old, new);
    let is_in_view = old == new || old.len().max(new.len()) <= WHOLE_BYTES || same <= CONTEXT_BYTES;
    if is_in_view {
        return [old, new].map(cell);
    }
    let start = old.floor_char_boundary(same - CONTEXT_BYTES);
    [old, new].map(|value| format!("…{}", cell(&value[start..])))
}

/// Returns the sizes of the common prefix and of the common suffix behind it.
pub(super) fn common_ends(old: &str, new: &str) -> [usize; 2] {
    let size = |(old, new): (char, char)| (old == new).then_some(old.len_utf8());
    let start: usize = old.chars().zip(new.chars()).map_while(size).sum();
    [start, old[start..].chars().rev().zip(new[start..].chars().rev()).map_while(size).sum()]
}

/// Returns [`common_ends`] that do not reach into a word.
fn common_words(old: &str, new: &str) -> [usize; 2] {
    let [start, end] = common_ends(old, new);
    [start - word_bytes(old[..start].chars().rev()), end - word_bytes(old[old.len() - end..].chars())]
}

fn word_bytes(characters: impl Iterator<Item = char>) -> usize {
    characters
        .take(WORD_CHARACTERS)
        .take_while(|character| character.is_alphanumeric())
        .map(char::len_utf8)
        .sum()
}

fn words(mut text: &str) -> Vec<&str> {
    if text.len() > COMPARED_BYTES {
        return vec![text];
    }
    let mut words = Vec::new();
    while let Some(first) = text.chars().next() {
        let (word, rest) = text.split_at(word_bytes(text.chars()).max(first.len_utf8()));
        words.push(word);
        text = rest;
    }
    words
}

/// Takes the parts of a line, each with whether it has changed.
fn shortened(parts: &[(&str, bool)]) -> Vec<Span> {
    let is_long = parts.iter().map(|(text, _)| text.len()).sum::<usize>() > WHOLE_BYTES;
    let (mut spans, mut shown) = (Vec::new(), 0);
    for (at, (text, is_changed)) in parts.iter().enumerate().filter(|(_, (text, _))| !text.is_empty()) {
        if shown > LINE_BYTES {
            spans.push(Span::Cut(parts[at..].iter().map(|(text, _)| text.chars().count()).sum()));
            break;
        }
        let kept = if is_long && !is_changed { CONTEXT_BYTES } else { WHOLE_BYTES / 2 };
        spans.extend(if *is_changed {
            ends(text, kept, Span::Marked, Span::Cut)
        } else {
            ends(text, kept, Span::Plain, Span::Skipped)
        });
        shown += text.len().min(2 * kept);
    }
    spans
}

/// Keeps `kept` bytes at each end of a text.
fn ends(text: &str, kept: usize, shown: fn(String) -> Span, gap: fn(usize) -> Span) -> Vec<Span> {
    if text.len() <= 2 * kept {
        return vec![shown(text.to_owned())];
    }
    let [start, end] = [kept, text.len() - kept].map(|at| text.floor_char_boundary(at));
    vec![
        shown(text[..start].to_owned()),
        gap(text[start..end].chars().count()),
        shown(text[end..].to_owned()),
    ]
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proptest::prelude::*;

    use super::*;

    fn patiently(old: &str, new: &str) -> [Vec<Span>; 2] {
        marked(old, new, Instant::now() + Duration::from_secs(3600))
    }

    #[test]
    fn changes_far_apart_are_each_marked() {
        let gap = " x ".repeat(1000);
        let [_, new] = patiently(&["10", "20", "30"].join(&gap), &["11", "21", "31"].join(&gap));
        let marks: Vec<_> =
            new.into_iter().filter(|span| matches!(span, Span::Marked(_) | Span::Cut(_))).collect();
        assert_eq!(marks, ["11", "21", "31"].map(|text| Span::Marked(text.to_owned())));
    }

    #[test]
    fn excerpts_keep_the_difference() {
        let start = "é".repeat(3000);
        let [old, new] = excerpts(&format!("{start}safe"), &format!("{start}toxic"));
        assert!(old.ends_with("ésafe") && new.ends_with("étoxic") && new.starts_with('…'));
    }

    proptest! {
        #[test]
        fn spans_hold_the_line_and_unmarked_text_is_common(old in "[aäö, ]{0,30}", new in "[aäö, ]{0,30}") {
            let joined = |spans: &[Span], with_marks: bool| -> String {
                spans.iter().map(|span| match span {
                    Span::Plain(text) => text.as_str(),
                    Span::Marked(text) if with_marks => text.as_str(),
                    _ => "",
                }).collect()
            };
            let [before, after] = patiently(&old, &new);
            prop_assert_eq!([joined(&before, true), joined(&after, true)], [old, new]);
            prop_assert_eq!(joined(&before, false), joined(&after, false));
        }
    }
}
