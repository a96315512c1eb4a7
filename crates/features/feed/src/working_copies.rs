//! Commits of working copies.
//!
//! A working copy uploads to a hidden branch of its own, and squashes that into its branch. All of this is
//! stored. Readers get what the user did: one commit, with one event for each object.

use braid_types::{Event, EventFilter, EventKind, upload_branch};

/// Returns whether a reader is not told about a branch, because it belongs to a working copy and the reader has not named it.
pub(super) fn is_left_out(branch: &str, filter: &EventFilter) -> bool {
    filter.refs.is_empty() && upload_branch::is_one(branch)
}

/// Returns whether a reader gets a stored event.
pub(super) fn is_wanted(event: &Event, filter: &EventFilter) -> bool {
    let is_of_branch = !matches!(event.kind, EventKind::TagCreated | EventKind::TagDeleted);
    let is_restore = event.kind == EventKind::FeedIncomplete && event.reference.is_empty();
    is_restore || (filter.matches(event) && !(is_of_branch && is_left_out(&event.reference, filter)))
}

/// Turns the merge of a working copy's branch into a commit. It is stored as a merge, whose changes follow.
pub(super) fn as_commit(event: &mut Event) {
    if event.kind == EventKind::BranchMerged && upload_branch::is_one(&event.source) {
        (event.kind, event.source) = (EventKind::BranchCommitted, String::new());
    }
}
