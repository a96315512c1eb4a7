//! Algorithms on the commit graph. They use only [`Commits`] and are independent of repositories.
//!
//! All of them visit commits by descending generation. A commit's generation is greater than its parents', so
//! every reachable descendant is handled before the commit itself, and a commit's state is final when it
//! leaves the queue.

mod ancestry;
pub(crate) mod between;
mod fork;
mod known_ancestors;
pub(crate) mod links;
pub(crate) mod merge_base;
mod queue;
#[cfg(test)]
mod testing;
mod walk;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Commit, CommitId, Result};

pub(crate) use ancestry::{Ancestry, rank};
pub(crate) use between::find_commits_between;
pub(crate) use fork::{Fork, ForkSearch, SharedPick, Squashes, UndoneMerge};
pub(crate) use known_ancestors::KnownAncestors;
pub(crate) use links::find_undone_commits;
pub(crate) use merge_base::{merge_base, merge_base_while};
pub(crate) use walk::Walk;

/// Says what is wrong with a commit's generation, given the highest of its parents', which is 0 without parents.
///
/// Walks need only that it is higher. It may be higher by any amount: lakeFS counts a squash's from the source too, which is no parent.
pub fn find_generation_fault(commit: &Commit, highest: u32) -> Option<String> {
    let generation = commit.generation;
    (generation <= highest).then(|| match commit.parents.len() {
        0 => format!("its generation is {generation}, but must be at least 1"),
        _ => format!("its generation is {generation}, but must be above {highest}, that of a parent"),
    })
}

/// A source of commits.
#[boxed]
pub(crate) trait Commits: Send + Sync {
    /// Returns the commit with this id.
    ///
    /// # Errors
    /// [`braid_types::Code::CommitNotFound`].
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>>;
}
