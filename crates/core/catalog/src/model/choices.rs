//! Resolution of merge conflicts by path pattern.

use std::sync::Arc;

use braid_tree::Side as MergeSide;
use braid_types::{Code, Error, IdentityHasher, PathPattern, Result, limits};

/// Resolves the conflicts of paths that match patterns. If several match a path, the last one wins.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Choices {
    paths: Arc<[(PathPattern, MergeSide)]>,
    rows: Arc<[Arc<RowChoice>]>,
}

/// Decides conflicts within the files whose rows are merged. Its key is users' data, so no error or commit may have it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowChoice {
    /// The files.
    pub pattern: PathPattern,
    /// The row's cells in the key columns; empty for any row.
    pub key: Vec<String>,
    /// `None` for any column.
    pub column: Option<String>,
    /// The side that wins.
    pub side: MergeSide,
}

impl RowChoice {
    /// Returns whether it decides all that no other choice names.
    pub(crate) fn is_for_rest(&self) -> bool {
        self.key.is_empty() && self.column.is_none()
    }

    pub(crate) fn identify(&self, hasher: IdentityHasher) -> IdentityHasher {
        let hasher = hasher.string(self.pattern.as_str()).int64(-number_side(self.side));
        hasher.strings(&self.key).strings(self.column.as_slice())
    }
}

fn number_side(side: MergeSide) -> i64 {
    match side {
        MergeSide::Dest => 1,
        MergeSide::Source => 2,
    }
}

impl Choices {
    /// Creates the choices. An empty list leaves every conflict to the strategy.
    pub fn new(choices: Vec<(PathPattern, MergeSide)>) -> Self {
        Self { paths: choices.into(), rows: Arc::default() }
    }

    /// Adds the choices within files.
    #[must_use]
    pub fn with_rows(self, rows: Vec<RowChoice>) -> Self {
        Self { rows: rows.into_iter().map(Arc::new).collect(), ..self }
    }

    /// Returns the choices within files.
    pub(crate) fn rows(&self) -> &[Arc<RowChoice>] {
        &self.rows
    }

    /// Returns the winning side for a path, if a pattern matches it.
    pub fn side(&self, path: &str) -> Option<MergeSide> {
        self.paths.iter().rev().find(|(pattern, _)| pattern.matches(path)).map(|(_, side)| *side)
    }

    /// Returns the patterns, each with its winning side.
    pub(crate) fn as_slice(&self) -> &[(PathPattern, MergeSide)] {
        &self.paths
    }

    /// Returns whether no path is taken from a side.
    pub(crate) fn is_empty(&self) -> bool {
        self.paths.is_empty()
    }

    /// Converts the choices for use on trees, whose keys are bytes.
    pub(crate) fn of_keys(&self) -> braid_tree::Choices {
        if self.is_empty() {
            return braid_tree::Choices::default();
        }
        let choices = self.clone();
        braid_tree::Choices::new(move |key| choices.side(&String::from_utf8_lossy(key)))
    }

    /// Checks the limit on the number of choices.
    pub fn check(&self) -> Result<()> {
        let most = limits::CONFLICT_CHOICES;
        let count = self.paths.len() + self.rows.len();
        if count <= most {
            return Ok(());
        }
        let message = format!("a merge takes at most {most} patterns for conflicts, not {count}");
        Err(Error::new(Code::LimitExceeded, "choices", message))
    }

    /// Adds the choices to a request's identity. An empty list adds nothing, so older requests keep their
    /// identity.
    pub fn identify(&self, hasher: IdentityHasher) -> IdentityHasher {
        let hasher = self.paths.iter().fold(hasher, |hasher, (pattern, side)| {
            hasher.string(pattern.as_str()).int64(number_side(*side))
        });
        self.rows.iter().fold(hasher, |hasher, choice| choice.identify(hasher))
    }
}
