//! Branches, tags, merge bases and deletions.

use std::fmt;

use braid_client::{Branch, MergeBase, Tag};
use braid_types::CommitId;
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, ShortId, fit_id};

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
        let commit = fit_id(&self.commit_id, f);
        write!(f, "commit: {commit}")
    }
}

/// A branch or a tag that was looked up. Its commit is the answer, so a terminal gets the whole id too.
#[derive(Serialize)]
#[serde(transparent)]
pub(crate) struct RefDetails(pub(crate) RefView);

impl fmt::Display for RefDetails {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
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

impl TableRow for RefLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![TableCell::of_commit(&self.0.commit_id), TableCell::new("NAME", &self.0.name).padded(20)]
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

impl TableRow for BranchLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let mut cells = self.branch.list_cells();
        cells.push(TableCell::optional("LAST ACTIVITY", self.last_activity.as_ref()));
        cells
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
        let former = self.old_commit_id.as_deref().map(|id| fit_id(id, f));
        former.iter().try_for_each(|id| write!(f, "\nwas:    {id}"))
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
