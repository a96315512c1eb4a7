//! The permissions of those who have started jobs.

use braid_boxed::boxed;
use braid_types::{BranchName, RepositoryName, Result};

use crate::model::import_source::ImportSource;
use crate::record::job_caller::JobCaller;

/// What a job does on behalf of its caller.
#[derive(Debug, Clone, Copy)]
pub enum JobAction<'a> {
    /// It imports into a branch.
    Import {
        /// The branch.
        branch: &'a BranchName,
        /// The sources and their destinations.
        sources: &'a [ImportSource],
        /// Whether it makes a commit.
        commits: bool,
        /// The manifest of the inventory that it reads.
        inventory: Option<&'a str>,
    },
    /// It deletes garbage.
    CollectGarbage,
    /// It deletes all data of the repository.
    DeleteData,
    /// It erases data that the repository has.
    Erase,
}

/// Knows what callers may do now.
#[boxed]
pub trait Callers: Send + Sync + 'static {
    /// Fails if the request that started a job would be refused now.
    async fn confirm(
        &self,
        caller: &JobCaller,
        repository: &RepositoryName,
        action: JobAction<'_>,
    ) -> Result<()>;
}
