//! Repositories and the requests about them.

use braid_types::{BranchName, RepositoryId, RepositoryName, Time};

use crate::field::record;
use crate::page::{batch, page};

record! {
    /// A repository as callers see it.
    Repository = Repository {
        /// Its name.
        name: RepositoryName,
        /// Its id, which is never reused.
        id: RepositoryId,
        /// The URI under which its objects are stored.
        storage_namespace: String,
        /// The branch that cannot be deleted.
        default_branch: BranchName,
        /// The creation time.
        created_at: Time as required,
        /// Whether nothing in it can be changed.
        read_only: bool,
    };

    /// Creates a repository.
    CreateRepository = CreateRepositoryRequest {
        /// Its name.
        name: RepositoryName,
        /// The location for its objects. The server chooses one if it is not given.
        storage_namespace: Option<String>,
        /// Its first branch; `main` if it is not given.
        default_branch: Option<BranchName>,
    } mutation;

    /// Returns one repository.
    GetRepository = GetRepositoryRequest {
        /// Its name.
        repository: RepositoryName,
    };

    /// Returns a page of repositories.
    #[derive(Default)]
    ListRepositories = ListRepositoriesRequest {
        /// Only names with this prefix.
        prefix: String,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
        /// Only names after this one. Applies to the first page only.
        after: Option<String>,
    };

    /// Counts the data that a repository stores in its storage namespace.
    MeasureRepositoryData = MeasureRepositoryDataRequest {
        /// Its name.
        repository: RepositoryName,
    };

    /// The progress of counting or deleting a repository's data.
    #[derive(Copy, Default)]
    RepositoryDataProgress = RepositoryDataProgress {
        /// Files of other repositories' trees that were searched for uses of the data.
        searched_files: u64,
        /// Objects that were counted or deleted.
        objects: u64,
        /// Their size in bytes.
        bytes: u64,
    };
}

record! {
    /// Deletes a repository.
    DeleteRepository = DeleteRepositoryRequest {
        /// Its name.
        repository: RepositoryName,
        /// Whether the repository counts as not found unless the deletion of its data has finished. That spares a new one of its name.
        only_if_data_deleted: bool,
        /// Whether to delete it even if it is read-only.
        force: bool,
    } mutation, new(repository: RepositoryName) without only_if_data_deleted, force
}

record! {
    /// Deletes the data that a repository stores in its storage namespace.
    DeleteRepositoryData = DeleteRepositoryDataRequest {
        /// Its name.
        repository: RepositoryName,
        /// Whether to delete the data even if the repository is read-only.
        force: bool,
    } mutation, new(repository: RepositoryName) without force
}

batch!(RepositoryDataProgress = RepositoryDataResponse.progress);
page!(Repository = ListRepositoriesResponse.repositories);
