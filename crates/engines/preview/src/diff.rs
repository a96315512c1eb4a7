//! The lines in which two texts differ.

use std::ops::Range;
use std::time::{Duration, Instant};

use icu_normalizer::ComposingNormalizerBorrowed;
use similar::{Algorithm, DiffTag, capture_diff_slices_deadline, group_diff_ops};

use crate::html::is_hidden;
use crate::sentences::Sentences;
use crate::table::cell;
use crate::text::{MIXED, common_end, line_end, lines};

/// Maximum number of lines in a diff.
const LINES: usize = 1000;
/// Number of equal lines around a change.
const CONTEXT: usize = 3;
/// Number of lines among which the other version of a line is sought.
const PARTNERS: usize = 16;
/// After this time, the diff is right but not the shortest.
const SEARCH: Duration = Duration::from_secs(1);

/// The differences between two texts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TextDiff {
    /// The first groups of changed lines, with the lines around them.
    pub hunks: Vec<Vec<Line>>,
    /// The number of all added lines.
    pub added: usize,
    /// The number of all removed lines.
    pub removed: usize,
    /// Whether `hunks` leaves out changed lines, or changed parts of a line.
    pub is_cut: bool,
    /// Sentences on changed lines that look as before.
    pub look_alikes: Vec<String>,
}

/// A line of a diff.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// What happened to it.
    pub kind: LineKind,
    /// Its number in the old text, from 1.
    pub old: Option<usize>,
    /// Its number in the new text.
    pub new: Option<usize>,
    /// Its text, without the line end.
    pub spans: Vec<Span>,
    /// The name of its line end, if the other version of the line has another.
    pub end: Option<&'static str>,
}

/// What happened to a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LineKind {
    /// Both texts have it.
    Same,
    /// Only the new text has it.
    Added,
    /// Only the old text has it.
    Removed,
}

/// Compares two texts line by line. If all line ends changed in the same way, which [`crate::Text::changes`] tells, that
/// does not make the lines differ.
pub fn diff(old: &str, new: &str) -> TextDiff {
    let sides = [lines(old), lines(new)];
    let compares_ends = sides.iter().any(|side| common_end(side.iter().copied()) == MIXED);
    let [old, new] =
        sides.map(|side| side.into_iter().map(|line| split_end(line, compares_ends)).collect::<Vec<_>>());
    let operations =
        capture_diff_slices_deadline(Algorithm::Myers, &old, &new, Some(Instant::now() + SEARCH));
    let mut hunks = Hunks {
        old,
        new,
        room: LINES,
        deadline: Instant::now() + SEARCH,
        diff: TextDiff::default(),
        look_alikes: Sentences::default(),
    };
    for group in group_diff_ops(operations, CONTEXT) {
        let mut hunk = Vec::new();
        for operation in group {
            hunk.extend(match operation.as_tag_tuple() {
                (DiffTag::Equal, old, new) => hunks.same(old, new),
                (_, old, new) => hunks.changed(old, new),
            });
        }
        hunks.diff.hunks.extend((!hunk.is_empty()).then_some(hunk));
    }
    TextDiff { look_alikes: hunks.look_alikes.to_vec(), ..hunks.diff }
}

/// The text of a line, and the name of its end.
type Split<'a> = (&'a str, &'static str);

fn split_end(line: &str, compares_ends: bool) -> Split<'_> {
    let end = match line_end(line) {
        "" => "no line end",
        name if compares_ends => name,
        _ => "line end",
    };
    (line.trim_end_matches(['\r', '\n']), end)
}

struct Hunks<'a> {
    old: Vec<Split<'a>>,
    new: Vec<Split<'a>>,
    /// The number of lines that may still be shown.
    room: usize,
    deadline: Instant,
    diff: TextDiff,
    look_alikes: Sentences,
}

impl Hunks<'_> {
    fn same(&mut self, old: Range<usize>, new: Range<usize>) -> Vec<Line> {
        let line = |(old, new): (usize, usize)| Line {
            kind: LineKind::Same,
            old: Some(old + 1),
            new: Some(new + 1),
            spans: context(self.old[old].0),
            end: None,
        };
        let lines: Vec<_> = old.zip(new).take(self.room).map(line).collect();
        self.room -= lines.len();
        lines
    }

    /// Returns the removed lines and then the added ones. If not all fit, both kinds share the room.
    fn changed(&mut self, old: Range<usize>, new: Range<usize>) -> Vec<Line> {
        let share = |other: usize| self.room.div_ceil(2).max(self.room.saturating_sub(other));
        let line = |kind, old, new, text| Line { kind, old, new, spans: whole(text), end: None };
        let removed = old.clone().take(share(new.len()));
        let mut removed: Vec<_> =
            removed.map(|at| line(LineKind::Removed, Some(at + 1), None, self.old[at].0)).collect();
        let added = new.clone().take(share(old.len()));
        let mut added: Vec<_> =
            added.map(|at| line(LineKind::Added, None, Some(at + 1), self.new[at].0)).collect();
        let (before, after) = (&self.old[old], &self.new[new]);
        for (left, right) in partners(&before[..removed.len()], &after[..added.len()]) {
            let ((old, old_end), (new, new_end)) = (before[left], after[right]);
            [removed[left].spans, added[right].spans] = marked(old, new, self.deadline);
            if let Some((number, change)) = added[right].new.zip(hidden_change(old, new)) {
                self.look_alikes.add(&format!("Line {number} may look as before, but {change}."));
            }
            if old_end != new_end {
                (removed[left].end, added[right].end) = (Some(old_end), Some(new_end));
            }
        }
        let lines: Vec<_> = removed.into_iter().chain(added).collect();
        self.diff.removed += before.len();
        self.diff.added += after.len();
        self.diff.is_cut |= lines.len() < before.len() + after.len()
            || lines.iter().flat_map(|line| &line.spans).any(|span| matches!(span, Span::Cut(_)));
        self.room = self.room.saturating_sub(lines.len());
        lines
    }
}

/// Pairs each line of the shorter side with the most similar one of the longer, in their order.
fn partners(old: &[Split<'_>], new: &[Split<'_>]) -> Vec<(usize, usize)> {
    if old.len() > new.len() {
        return partners(new, old).into_iter().map(|(new, old)| (old, new)).collect();
    }
    let (mut pairs, mut next) = (Vec::new(), 0);
    for (at, (text, _)) in old.iter().enumerate() {
        let last = (at + new.len() - old.len()).min(next + PARTNERS);
        let shared = |other: &usize| common_ends(text, new[*other].0).iter().sum::<usize>();
        let best = (next..=last).rev().max_by_key(shared).unwrap_or(next);
        pairs.push((at, best));
        next = best + 1;
    }
    pairs
}

// The words in which two versions of a line differ. A long line is shortened around them.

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
fn context(line: &str) -> Vec<Span> {
    shortened(&[(line, false)])
}

/// Returns a line that has no other version.
fn whole(line: &str) -> Vec<Span> {
    ends(line, WHOLE_BYTES / 2, Span::Plain, Span::Cut)
}

/// Returns both versions of a line. After the deadline, marks can cover more than has changed.
fn marked(old: &str, new: &str, deadline: Instant) -> [Vec<Span>; 2] {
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
fn common_ends(old: &str, new: &str) -> [usize; 2] {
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

// Texts that differ although they look the same, as after a paste from a web page or a save on macOS.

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
    use std::time::Duration;

    use proptest::prelude::*;

    use super::*;

    fn drawn(old: &str, new: &str) -> Vec<String> {
        let span = |span: &Span| match span {
            Span::Plain(text) => text.clone(),
            Span::Marked(text) => format!("[{text}]"),
            Span::Skipped(_) => "…".to_owned(),
            Span::Cut(_) => "[…]".to_owned(),
        };
        let line =
            |line: &Line| line.spans.iter().map(span).chain(line.end.map(|end| format!("<{end}>"))).collect();
        diff(old, new).hunks.iter().flatten().map(line).collect()
    }

    #[test]
    fn changed_lines_have_their_numbers() {
        let found = diff("a\nb\n", "a\nc\nd\n");
        let lines: Vec<_> = found.hunks[0].iter().map(|line| (line.old, line.new)).collect();
        assert_eq!(lines, [(Some(1), Some(1)), (Some(2), None), (None, Some(2)), (None, Some(3))]);
        assert_eq!((found.added, found.removed, found.is_cut), (2, 1, false));
    }

    #[test]
    fn a_long_diff_shows_both_sides_and_counts_all_lines() {
        let found = diff(&"a\n".repeat(1200), &"a,b\n".repeat(1200));
        let added = found.hunks[0].iter().filter(|line| line.kind == LineKind::Added).count();
        assert_eq!((found.hunks[0].len(), added, found.added, found.is_cut), (LINES, LINES / 2, 1200, true));
        assert_eq!(diff("", &"a\n".repeat(3000)).hunks[0].len(), LINES);
    }

    #[test]
    fn a_change_is_marked_in_a_long_line_behind_a_new_one() {
        let line = |label| format!("{0}{label} {0}\n", "wörd ".repeat(5000));
        let found = drawn(&line("safe"), &format!("new\n{}", line("toxic")));
        assert!(found[0].contains("wörd [safe] wörd") && found[2].contains("wörd [toxic] wörd"), "{found:?}");
        assert!(found[2].len() < 1000);
    }

    #[test]
    fn line_ends_are_shown_unless_all_changed_alike() {
        assert_eq!(drawn("a\nb 1\n", "a\r\nb 2\r\n"), ["a", "b [1]", "b [2]"]);
        assert_eq!(drawn("a\nb\n", "a\nb\r\n"), ["a", "b<LF>", "b<CRLF>"]);
        assert_eq!(drawn("a\n", "a"), ["a<line end>", "a<no line end>"]);
    }

    proptest! {
        #[test]
        fn different_texts_have_a_hunk_or_a_reason(old in "\u{feff}?[äö \r\n]{0,4}", new in "\u{feff}?[äö \r\n]{0,4}") {
            let [before, after] = [&old, &new].map(|text| crate::decode(text.as_bytes(), false, None).unwrap());
            let is_silent = diff(&before.text, &after.text).hunks.is_empty() && before.changes(&after).is_empty();
            prop_assert_eq!(is_silent, old == new);
        }
    }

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
