//! A piece of a path, with its blanks and punctuation.

use crate::terms::composed;

/// What must be beside a fragment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Edge {
    Anything,
    /// The fragment does not cut a word.
    Word,
    /// A slash, or nothing.
    Name,
    Nothing,
}

/// It matches in any Unicode normalization.
#[derive(Debug, Clone)]
pub(crate) struct Fragment {
    text: String,
    /// Before it, and after it.
    edges: [Edge; 2],
    keeps_case: bool,
}

impl Edge {
    fn allows(self, neighbour: Option<char>) -> bool {
        neighbour.is_none_or(|neighbour| match self {
            Self::Anything => true,
            Self::Word => !neighbour.is_alphanumeric(),
            Self::Name => neighbour == '/',
            Self::Nothing => false,
        })
    }
}

impl Fragment {
    pub(crate) fn in_any_case(text: &str, edges: [Edge; 2]) -> Self {
        Self { text: lower(&composed(text)), edges, keeps_case: false }
    }

    pub(crate) fn in_this_case(text: &str, edges: [Edge; 2]) -> Self {
        Self { text: composed(text).into_owned(), edges, keeps_case: true }
    }

    pub(crate) fn is_in(&self, path: &[u8]) -> bool {
        // Most paths lack the fragment's punctuation, which has no case. That shows without a copy.
        if self.text.bytes().find(|byte| b"=:-(".contains(byte)).is_some_and(|mark| !path.contains(&mark)) {
            return false;
        }
        let path = String::from_utf8_lossy(path);
        let path = if self.keeps_case { composed(&path).into_owned() } else { lower(&composed(&path)) };
        let [before, after] = self.edges;
        // Occurrences can overlap, so each position is tried.
        path.contains(self.text.as_str())
            && path.char_indices().any(|(at, _)| {
                path[at..].strip_prefix(self.text.as_str()).is_some_and(|rest| {
                    before.allows(path[..at].chars().next_back()) && after.allows(rest.chars().next())
                })
            })
    }
}

/// Lowers each character by itself, so that a part of a text becomes a part of the lowered text.
fn lower(text: &str) -> String {
    if text.is_ascii() {
        text.to_ascii_lowercase()
    } else {
        text.chars().flat_map(char::to_lowercase).collect()
    }
}
