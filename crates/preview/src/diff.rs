//! The lines in which two texts differ.

use std::time::Duration;

use similar::ChangeTag;

use crate::table::cell;

/// Maximum number of lines in a diff.
const LINES: usize = 1000;
/// Number of equal lines around a change.
const CONTEXT: usize = 3;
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
    /// Whether there are more lines than `hunks` has.
    pub is_cut: bool,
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
    pub text: String,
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

/// Compares two texts line by line.
pub fn diff(old: &str, new: &str) -> TextDiff {
    let compared = similar::TextDiff::configure().timeout(SEARCH).diff_lines(old, new);
    let (mut diff, mut room) = (TextDiff::default(), LINES);
    for group in compared.grouped_ops(CONTEXT) {
        let mut hunk = Vec::new();
        for change in group.iter().flat_map(|operation| compared.iter_changes(operation)) {
            let kind = match change.tag() {
                ChangeTag::Equal => LineKind::Same,
                ChangeTag::Insert => LineKind::Added,
                ChangeTag::Delete => LineKind::Removed,
            };
            diff.added += usize::from(kind == LineKind::Added);
            diff.removed += usize::from(kind == LineKind::Removed);
            diff.is_cut |= room == 0;
            if room > 0 {
                let [old, new] =
                    [change.old_index(), change.new_index()].map(|index| index.map(|index| index + 1));
                hunk.push(Line { kind, old, new, text: cell(change.value().trim_end_matches(['\r', '\n'])) });
                room -= 1;
            }
        }
        diff.hunks.extend((!hunk.is_empty()).then_some(hunk));
    }
    diff
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_lines_have_their_numbers() {
        let found = diff("a\nb\n", "a\nc\nd\n");
        let lines: Vec<_> =
            found.hunks[0].iter().map(|line| (line.old, line.new, line.text.as_str())).collect();
        assert_eq!(
            lines,
            [(Some(1), Some(1), "a"), (Some(2), None, "b"), (None, Some(2), "c"), (None, Some(3), "d")]
        );
        assert_eq!((found.added, found.removed, found.is_cut), (2, 1, false));
    }

    #[test]
    fn a_long_diff_is_cut_and_still_counted() {
        let found = diff("", &"a\n".repeat(3000));
        assert_eq!((found.hunks[0].len(), found.added, found.is_cut), (LINES, 3000, true));
    }
}
