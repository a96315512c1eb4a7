//! Branches, tags, merge bases and deletions.

use std::fmt;

use braid_client::{Branch, MergeBase, Tag};
use braid_types::CommitId;
use serde::Serialize;

use crate::text::{Plain, ShortId};

/// A branch or a tag, in full.
#[derive(Serialize)]
pub(crate) struct RefView {
    name: String,
    commit_id: String,
}

impl From<Branch> for RefView {
    fn from(branch: Branch) -> Self {
        Self { name: branch.name.to_string(), commit_id: branch.commit_id.to_hex() }
    }
}

impl From<Tag> for RefView {
    fn from(tag: Tag) -> Self {
        Self { name: tag.name.to_string(), commit_id: tag.commit_id.to_hex() }
    }
}

impl fmt::Display for RefView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "name:   {}", Plain(&self.name))?;
        write!(f, "commit: {}", self.commit_id)
    }
}

/// A branch or a tag, on one line.
#[derive(Serialize)]
#[serde(transparent)]
pub(crate) struct RefLine(RefView);

impl<T: Into<RefView>> From<T> for RefLine {
    fn from(reference: T) -> Self {
        Self(reference.into())
    }
}

impl fmt::Display for RefLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}", self.0.commit_id, Plain(&self.0.name))
    }
}

/// A branch with its last activity, on one line.
#[derive(Serialize)]
pub(crate) struct BranchLine {
    #[serde(flatten)]
    branch: RefLine,
    last_activity: Option<String>,
}

impl From<Branch> for BranchLine {
    fn from(branch: Branch) -> Self {
        let last_activity = branch.last_activity.map(|time| time.whole_seconds().to_string());
        Self { branch: branch.into(), last_activity }
    }
}

impl fmt::Display for BranchLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let RefLine(RefView { name, commit_id }) = &self.branch;
        match &self.last_activity {
            Some(time) => write!(f, "{commit_id}  {name:<20}  {time}"),
            None => self.branch.fmt(f),
        }
    }
}

/// A branch that was moved to another commit.
#[derive(Serialize)]
pub(crate) struct MovedView {
    #[serde(flatten)]
    branch: RefView,
    old_commit_id: Option<String>,
}

impl MovedView {
    pub(crate) fn new(branch: Branch, former_head: Option<CommitId>) -> Self {
        Self { branch: branch.into(), old_commit_id: former_head.map(|id| id.to_hex()) }
    }
}

impl fmt::Display for MovedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.branch.fmt(f)?;
        self.old_commit_id.iter().try_for_each(|id| write!(f, "\nwas:    {id}"))
    }
}

/// A best common ancestor.
#[derive(Serialize)]
pub(crate) struct MergeBaseView {
    left_commit_id: String,
    right_commit_id: String,
    base_commit_id: String,
}

impl From<MergeBase> for MergeBaseView {
    fn from(base: MergeBase) -> Self {
        Self {
            left_commit_id: base.left_commit_id.to_hex(),
            right_commit_id: base.right_commit_id.to_hex(),
            base_commit_id: base.base_commit_id.to_hex(),
        }
    }
}

impl fmt::Display for MergeBaseView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.base_commit_id)
    }
}

/// Result of a deletion: the deleted address.
#[derive(Serialize)]
pub(crate) struct DeletedView {
    pub(crate) deleted: String,
}

impl fmt::Display for DeletedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "deleted {}", Plain(&self.deleted))
    }
}

/// Result of deleting a branch or a tag: its address, and the commit that it was at.
#[derive(Serialize)]
pub(crate) struct DeletedRefView {
    #[serde(flatten)]
    deleted: DeletedView,
    commit_id: Option<String>,
}

impl DeletedRefView {
    pub(crate) fn new(address: &impl fmt::Display, commit: Option<CommitId>) -> Self {
        Self {
            deleted: DeletedView { deleted: address.to_string() },
            commit_id: commit.map(|id| id.to_hex()),
        }
    }
}

impl fmt::Display for DeletedRefView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.deleted.fmt(f)?;
        self.commit_id.iter().try_for_each(|id| write!(f, " (was {})", ShortId(id)))
    }
}
