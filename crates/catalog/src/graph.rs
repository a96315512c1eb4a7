//! Algorithms on the commit graph. They use only [`Commits`] and are independent of repositories.
//!
//! All of them visit commits by descending generation. A commit's generation is greater than its parents', so
//! every reachable descendant is handled before the commit itself, and a commit's state is final when it
//! leaves the queue.

mod ancestry;
pub(crate) mod between;
mod fork;
mod known_ancestors;
mod links;
pub(crate) mod merge_base;
mod queue;
#[cfg(test)]
mod testing;
mod walk;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Commit, CommitId, Result};

pub(crate) use ancestry::{Ancestry, rank};
pub(crate) use between::between;
pub(crate) use fork::{Fork, Search, SharedPick, Squashes, UndoneMerge};
pub(crate) use known_ancestors::KnownAncestors;
pub(crate) use links::undone_commits;
pub(crate) use merge_base::{merge_base, merge_base_while};
pub(crate) use walk::Walk;

/// A source of commits.
#[boxed]
pub(crate) trait Commits: Send + Sync {
    /// Returns the commit with this id.
    ///
    /// # Errors
    /// [`braid_types::Code::CommitNotFound`].
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>>;
}
