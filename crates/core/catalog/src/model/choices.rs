//! Resolution of merge conflicts by path pattern.

use std::sync::Arc;

use braid_tree::Side as MergeSide;
use braid_types::{Code, Error, IdentityHasher, PathPattern, Result, limits};

/// Resolves the conflicts of paths that match patterns. If several match a path, the last one wins.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Choices(Arc<[(PathPattern, MergeSide)]>);

impl Choices {
    /// Creates the choices. An empty list leaves every conflict to the strategy.
    pub fn new(choices: Vec<(PathPattern, MergeSide)>) -> Self {
        Self(choices.into())
    }

    /// Returns the winning side for a path, if a pattern matches it.
    pub fn side(&self, path: &str) -> Option<MergeSide> {
        self.0.iter().rev().find(|(pattern, _)| pattern.matches(path)).map(|(_, side)| *side)
    }

    /// Returns the patterns, each with its winning side.
    pub(crate) fn as_slice(&self) -> &[(PathPattern, MergeSide)] {
        &self.0
    }

    /// Returns whether every conflict is left to the strategy.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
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
        if self.0.len() <= most {
            return Ok(());
        }
        let message = format!("a merge takes at most {most} patterns for conflicts, not {}", self.0.len());
        Err(Error::new(Code::LimitExceeded, "choices", message))
    }

    /// Adds the choices to a request's identity. An empty list adds nothing, so older requests keep their
    /// identity.
    pub fn identify(&self, hasher: IdentityHasher) -> IdentityHasher {
        self.0.iter().fold(hasher, |hasher, (pattern, side)| {
            hasher.string(pattern.as_str()).int64(match side {
                MergeSide::Dest => 1,
                MergeSide::Source => 2,
            })
        })
    }
}
