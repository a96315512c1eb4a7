//! Staging of puts and deletes in open layers. Each write batch goes through load, [mod@decide], write and commit.

pub(crate) mod condition;
mod decide;
mod file_names;
mod files;
mod group;
mod local_results;
mod path_states;
mod run;
mod shared_paths;
mod sources;
pub(crate) mod staging;
mod table_entries;
mod write_batch;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_types::{
    AttributeEdit, BranchName, Entry, Error, ObjectPath, RefExpression, RepositoryId, RepositoryName, Result,
    StagingToken, Time, limits,
};
use bytes::Bytes;

use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::record::RepositoryRecord;
use crate::record::upload::note;
use crate::scope::Scope;
pub(crate) use condition::Condition;
pub(crate) use decide::Step;
pub(crate) use group::GroupCommits;
pub(crate) use path_states::staged_states;
pub(crate) use staging::{Ahead, StagingBranch};
pub(crate) use write_batch::{OnBranch, PathCondition, WriteBatch};

/// One change to the staging area of a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StagedOperation {
    /// Maps a path to an entry.
    Put {
        /// The path.
        path: ObjectPath,
        /// The new entry.
        entry: Entry,
        /// The condition on the path.
        condition: Condition,
    },
    /// Maps a path to the entry of an upload, which takes effect once. While the path has this upload, linking it again changes
    /// nothing, unless the entry differs from that of the last link. Once the path has another object, it is refused.
    Link {
        /// The path.
        path: ObjectPath,
        /// The new entry.
        entry: Entry,
        /// The [checksums](braid_tree::Value::checksums) of its data.
        checksums: Bytes,
        /// The time until which the upload can be linked; the same in each link of it. `None` if no caller can link it again.
        expires: Option<Time>,
        /// The token that was [open](crate::check_upload_to_layer) when the upload was issued; the same in each link of it.
        issued_under: Option<StagingToken>,
        /// Whether it may be linked again once the path has no object.
        restores: bool,
        /// The condition on the path.
        condition: Condition,
    },
    /// Removes a path. Removing a missing path does nothing.
    Delete {
        /// The path.
        path: ObjectPath,
        /// The condition on the path.
        condition: Condition,
    },
    /// Moves an entry to another path.
    Move {
        /// The existing path.
        source: ObjectPath,
        /// The new path.
        destination: ObjectPath,
        /// Whether an object at the new path may be overwritten.
        overwrite: bool,
    },
    /// Copies an entry to another path. Both share the data.
    Copy {
        /// The source.
        source: CopySource,
        /// The destination path.
        path: ObjectPath,
        /// User metadata of the copy; `None` keeps the source's.
        metadata: Option<BTreeMap<String, String>>,
        /// The condition on the destination path.
        condition: Condition,
    },
    /// As `Copy`, for one version of the source. The copy has nothing of the source but its data.
    CopyData {
        /// The source.
        source: CopySource,
        /// The [generation](Entry::generation) that the source must have.
        generation: u64,
        /// The destination path.
        path: ObjectPath,
        /// MIME type of the copy; may be empty.
        content_type: String,
        /// User metadata of the copy.
        metadata: BTreeMap<String, String>,
        /// The [checksums](braid_tree::Value::checksums) of the data.
        checksums: Bytes,
        /// The time of the copy.
        mtime: Time,
        /// The condition on the destination path.
        condition: Condition,
    },
    /// Edits the attributes of an object. The result is the same as for a copy.
    Edit {
        /// The path.
        path: ObjectPath,
        /// The change.
        edit: AttributeEdit,
        /// The directory marker to put if there is no object.
        marker: Option<Entry>,
        /// The condition on the path.
        condition: Condition,
    },
}

impl StagedOperation {
    /// Returns the key of the note that an upload was linked, for an operation that needs one.
    fn note_key(&self, repository: &RepositoryId) -> Option<Bytes> {
        let Self::Link { entry, expires: Some(expires), issued_under, .. } = self else { return None };
        Some(note::linked_key(*expires, repository, issued_under.as_ref(), &entry.address))
    }
}

/// The source of a copy, in the same repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CopySource {
    /// The ref to read. A bare branch name includes the branch's staged changes, even those of this
    /// transaction. `None` means the destination branch.
    pub reference: Option<RefExpression>,
    /// The source's path.
    pub path: ObjectPath,
}

/// The outcome of one operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Applied {
    /// The entry was put.
    Put,
    /// The path was removed.
    Deleted,
    /// The object was moved.
    Moved,
    /// The path now has this entry.
    Copied(Entry),
    /// There was nothing at the path.
    Missing,
}

/// One change to a branch, as a separate request.
#[derive(Debug)]
pub struct StagedChange {
    /// The repository, exactly this one.
    pub repository: Arc<RepositoryRecord>,
    /// The branch.
    pub branch: BranchName,
    /// The operation.
    pub operation: StagedOperation,
    /// The caller and the request id.
    pub by: RequestContext,
}

impl StagedChange {
    fn batch(&self) -> Result<WriteBatch> {
        let Self { repository, branch, operation, by } = self;
        let at = BranchAddress::new(&repository.name, branch);
        WriteBatch::on_branch(at, Some(repository.id), std::slice::from_ref(operation), by)
    }
}

impl GroupCommits {
    pub(crate) async fn stage_each(
        &self,
        scope: &dyn Scope,
        changes: Vec<StagedChange>,
    ) -> Vec<Result<Vec<Applied>>> {
        assert!(changes.len() <= limits::LINK_EACH_CALLS, "the caller limits the changes");
        let mut ended = Vec::with_capacity(changes.len());
        let mut batches = Vec::with_capacity(changes.len());
        for change in changes {
            let batch = change.batch();
            ended.push(batch.as_ref().map(|_| Vec::new()).map_err(Error::clone));
            batches.extend(batch);
        }
        let mut done = self.run_together(scope, batches).await.into_iter();
        let made = ended.iter_mut().filter(|ended| ended.is_ok());
        made.for_each(|ended| *ended = done.next().expect("every job has ended"));
        ended
    }

    pub(crate) async fn stage(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        pin: Option<RepositoryId>,
        branch: &BranchName,
        operations: &[StagedOperation],
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        let at = BranchAddress::new(repository, branch);
        let batch = WriteBatch::on_branch(at, pin, operations, by)?;
        self.run_batch(scope, batch).await
    }
}
