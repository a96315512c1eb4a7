//! Staging puts and deletes in open layers, by jobs: load, [mod@decide], write, commit.

mod condition;
mod decide;
mod group;
mod job;
mod path_states;
mod run;
mod sources;
mod staging;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_types::{
    AttributeEdit, BranchName, Entry, Error, ObjectPath, RefExpression, RepositoryId, RepositoryName, Result,
    limits,
};

use crate::branch_address::BranchAddress;
use crate::record::RepositoryRecord;
use crate::request_context::RequestContext;

pub use condition::Condition;
pub(crate) use decide::Step;
pub(crate) use group::GroupCommits;
pub(crate) use job::{Job, OnBranch, PathCondition};
pub(crate) use path_states::staged_states;
pub(crate) use staging::{Ahead, StagingBranch};

/// One change to the staging area of a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StagedOperation {
    /// Maps a path to an entry.
    Put {
        /// The path.
        path: ObjectPath,
        /// What it maps to from now on.
        entry: Entry,
        /// What must hold of the path.
        condition: Condition,
    },
    /// Removes a path. Removing one that is not there changes nothing.
    Delete {
        /// The path.
        path: ObjectPath,
        /// What must hold of the path.
        condition: Condition,
    },
    /// Maps a path to what another one maps to, and removes that one.
    Move {
        /// The path that is there.
        source: ObjectPath,
        /// Its new name.
        destination: ObjectPath,
        /// Whether an object at the new name may be lost.
        overwrite: bool,
    },
    /// Maps a path to what another one maps to. Both share the data.
    Copy {
        /// What is copied.
        source: CopySource,
        /// The path that is to show it.
        path: ObjectPath,
        /// The user's own keys and values of the copy; none: those of the source.
        metadata: Option<BTreeMap<String, String>>,
        /// What must hold of the path.
        condition: Condition,
    },
    /// Changes attributes of an object, and answers as a copy does.
    Edit {
        /// The path.
        path: ObjectPath,
        /// The change.
        edit: AttributeEdit,
        /// What is put if there is no object: the marker of a directory.
        marker: Option<Entry>,
        /// What must hold of the path.
        condition: Condition,
    },
}

/// What an object is copied from, in the repository of the copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CopySource {
    /// At which state: a bare branch name is the branch with what is staged on it, by the transaction itself too. None: the
    /// branch of the copy.
    pub reference: Option<RefExpression>,
    /// The source's path.
    pub path: ObjectPath,
}

/// How one operation ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Applied {
    /// The entry was put.
    Put,
    /// The path was removed.
    Deleted,
    /// The object has its new name.
    Moved,
    /// The path shows this now.
    Copied(Entry),
    /// There was nothing at the path.
    Missing,
}

/// One change to a branch, of a request of its own.
#[derive(Debug)]
pub struct StagedChange {
    /// The repository, exactly this one.
    pub repository: Arc<RepositoryRecord>,
    /// The branch.
    pub branch: BranchName,
    /// What is to be done.
    pub operation: StagedOperation,
    /// For whom, and under which request id.
    pub by: RequestContext,
}

impl StagedChange {
    fn job(&self) -> Result<Job> {
        let Self { repository, branch, operation, by } = self;
        let at = BranchAddress::new(&repository.name, branch);
        Job::on_branch(at, Some(repository.id), std::slice::from_ref(operation), by)
    }
}

impl GroupCommits {
    pub(crate) async fn stage_each(&self, changes: Vec<StagedChange>) -> Vec<Result<Vec<Applied>>> {
        assert!(changes.len() <= limits::LINK_EACH_CALLS, "the caller limits the changes");
        let mut ended = Vec::with_capacity(changes.len());
        let mut jobs = Vec::with_capacity(changes.len());
        for change in changes {
            let job = change.job();
            ended.push(job.as_ref().map(|_| Vec::new()).map_err(Error::clone));
            jobs.extend(job);
        }
        let mut done = self.run_together(jobs).await.into_iter();
        let made = ended.iter_mut().filter(|ended| ended.is_ok());
        made.for_each(|ended| *ended = done.next().expect("every job has ended"));
        ended
    }

    pub(crate) async fn stage(
        &self,
        repository: &RepositoryName,
        pin: Option<RepositoryId>,
        branch: &BranchName,
        operations: &[StagedOperation],
        by: &RequestContext,
    ) -> Result<Vec<Applied>> {
        let at = BranchAddress::new(repository, branch);
        let job = Job::on_branch(at, pin, operations, by)?;
        self.run_job(job).await
    }
}
