//! Repositories and the requests about them.

use braid_types::{BranchName, RepositoryId, RepositoryName, Time};

use crate::field::message;
use crate::page::{batch, page};

/// A repository as callers see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repository {
    /// Its name.
    pub name: RepositoryName,
    /// Its id, which is never reused.
    pub id: RepositoryId,
    /// The URI under which its objects are stored.
    pub storage_namespace: String,
    /// The branch that cannot be deleted.
    pub default_branch: BranchName,
    /// The creation time.
    pub created_at: Time,
    /// Whether nothing in it can be changed.
    pub read_only: bool,
}

/// Creates a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateRepository {
    /// Its name.
    pub name: RepositoryName,
    /// The location for its objects. The server chooses one if it is not given.
    pub storage_namespace: Option<String>,
    /// Its first branch; `main` if it is not given.
    pub default_branch: Option<BranchName>,
}

/// Returns one repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetRepository {
    /// Its name.
    pub repository: RepositoryName,
}

/// Returns a page of repositories.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListRepositories {
    /// Only names with this prefix.
    pub prefix: String,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
    /// Only names after this one. Applies to the first page only.
    pub after: Option<String>,
}

/// Deletes a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteRepository {
    /// Its name.
    pub repository: RepositoryName,
}

/// Counts the data that a repository stores in its storage namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MeasureRepositoryData {
    /// Its name.
    pub repository: RepositoryName,
}

/// Deletes the data that a repository stores in its storage namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteRepositoryData {
    /// Its name.
    pub repository: RepositoryName,
}

/// The progress of counting or deleting a repository's data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RepositoryDataProgress {
    /// Files of other repositories' trees that were searched for uses of the data.
    pub searched_files: u64,
    /// Objects that were counted or deleted.
    pub objects: u64,
    /// Their size in bytes.
    pub bytes: u64,
}

message!(
    Repository = Repository { name, id, storage_namespace, default_branch, created_at: required, read_only }
);
message!(CreateRepository = CreateRepositoryRequest { name, storage_namespace, default_branch } mutation);
message!(GetRepository = GetRepositoryRequest { repository });
message!(ListRepositories = ListRepositoriesRequest { prefix, page_size, page_token, after });
message!(DeleteRepository = DeleteRepositoryRequest { repository } mutation);
message!(MeasureRepositoryData = MeasureRepositoryDataRequest { repository });
message!(DeleteRepositoryData = DeleteRepositoryDataRequest { repository } mutation);
message!(RepositoryDataProgress = RepositoryDataProgress { searched_files, objects, bytes });
batch!(RepositoryDataProgress = RepositoryDataResponse.progress);
page!(Repository = ListRepositoriesResponse.repositories);
