//! The lines in which two texts differ.

mod inline;
mod look_alikes;

use std::ops::Range;
use std::time::{Duration, Instant};

use similar::{Algorithm, DiffTag, capture_diff_slices_deadline, group_diff_ops};

pub(crate) use self::inline::excerpts;
pub use self::inline::{Span, changed_words};
pub(crate) use self::look_alikes::hidden_change;
use crate::sentences::Sentences;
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
            spans: inline::context(self.old[old].0),
            end: None,
        };
        let lines: Vec<_> = old.zip(new).take(self.room).map(line).collect();
        self.room -= lines.len();
        lines
    }

    /// Returns the removed lines and then the added ones. If not all fit, both kinds share the room.
    fn changed(&mut self, old: Range<usize>, new: Range<usize>) -> Vec<Line> {
        let share = |other: usize| self.room.div_ceil(2).max(self.room.saturating_sub(other));
        let line = |kind, old, new, text| Line { kind, old, new, spans: inline::whole(text), end: None };
        let removed = old.clone().take(share(new.len()));
        let mut removed: Vec<_> =
            removed.map(|at| line(LineKind::Removed, Some(at + 1), None, self.old[at].0)).collect();
        let added = new.clone().take(share(old.len()));
        let mut added: Vec<_> =
            added.map(|at| line(LineKind::Added, None, Some(at + 1), self.new[at].0)).collect();
        let (before, after) = (&self.old[old], &self.new[new]);
        for (left, right) in partners(&before[..removed.len()], &after[..added.len()]) {
            let ((old, old_end), (new, new_end)) = (before[left], after[right]);
            [removed[left].spans, added[right].spans] = inline::marked(old, new, self.deadline);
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
        let shared = |other: &usize| inline::common_ends(text, new[*other].0).iter().sum::<usize>();
        let best = (next..=last).rev().max_by_key(shared).unwrap_or(next);
        pairs.push((at, best));
        next = best + 1;
    }
    pairs
}

#[cfg(test)]
mod tests {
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
}
