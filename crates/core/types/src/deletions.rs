//! The outcome of deleting several objects from a bucket.

use std::collections::HashSet;

use crate::Error;

/// What has become of a batch of deletions. Each object without a failure is gone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deletions<E> {
    /// An error for each object that may be left, which names it.
    pub failed: Vec<E>,
    /// Whether a request may still take effect, even if its retry has succeeded. It would delete an object that is written again.
    pub is_unsettled: bool,
}

impl<E> Default for Deletions<E> {
    fn default() -> Self {
        Self { failed: Vec::new(), is_unsettled: false }
    }
}

impl<E> Deletions<E> {
    /// Adds the outcome of another batch.
    pub fn add(&mut self, other: Self) {
        self.failed.extend(other.failed);
        self.is_unsettled |= other.is_unsettled;
    }

    /// Converts the errors.
    pub fn map<F>(self, convert: impl FnMut(E) -> F) -> Deletions<F> {
        Deletions { failed: self.failed.into_iter().map(convert).collect(), is_unsettled: self.is_unsettled }
    }

    /// Returns the first failure. It serves callers whose names are never written again, so that a late request does no harm.
    pub fn all_gone(self) -> Result<(), E> {
        self.failed.into_iter().next().map_or(Ok(()), Err)
    }
}

impl Deletions<Error> {
    /// Returns the keys of the objects that may be left.
    pub fn failed_keys(&self) -> HashSet<&str> {
        self.failed.iter().map(Error::subject).collect()
    }
}
