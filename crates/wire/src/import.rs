//! Imports of objects that are already in a bucket.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, ImportId, MetarangeId, RepositoryName, Time};

use crate::field::{enumeration, record};
use crate::page::page;

/// The kind of an import source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportSourceKind {
    /// All objects whose addresses start with the URI, imported as a directory. The name of a directory is refused if it also
    /// matches its neighbours.
    Prefix,
    /// One object, imported at a path.
    Object,
}

record! {
    /// A source of an import, and its destination.
    ImportSource = ImportSource {
        /// The kind of source.
        kind: ImportSourceKind,
        /// The source's URI: `s3://bucket/…`.
        uri: String,
        /// A directory with a trailing slash, the root, or a path.
        destination: String,
    };

    /// The commit that an import creates.
    #[derive(Default)]
    ImportCommit = ImportCommit {
        /// The commit message.
        message: String,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
    };
}

record! {
    /// Imports objects.
    StartImport = StartImportRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The sources and their destinations.
        sources: Vec<ImportSource>,
        /// The commit to create. Without one, the imported objects stay uncommitted.
        commit: Option<ImportCommit> as optional,
        /// Whether prefixes without objects may empty their destinations. Otherwise they fail the import. With this, a commit
        /// is also made if nothing changes.
        allow_empty: bool,
    } mutation;
}

record! {
    /// Imports a prefix, and reads an S3 Inventory instead of listing it.
    StartInventoryImport = StartInventoryImportRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The address of the inventory's `manifest.json`.
        manifest: String,
        /// A prefix in the bucket that the inventory lists, and its destination.
        source: ImportSource as required,
        /// The commit to create. Without one, the imported objects stay uncommitted.
        commit: Option<ImportCommit> as optional,
        /// As in [`StartImport`].
        allow_empty: bool,
    } mutation, new(repository: RepositoryName, branch: BranchName, manifest: String, source: ImportSource) without commit, allow_empty
}

record! {
    /// Returns an import.
    GetImport = GetImportRequest {
        /// The repository.
        repository: RepositoryName,
        /// The import's id.
        id: ImportId,
    };

    /// Returns a page of imports.
    ListImports = ListImportsRequest {
        /// The repository.
        repository: RepositoryName,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
    };

    /// Cancels an import before it changes anything.
    CancelImport = CancelImportRequest {
        /// The repository.
        repository: RepositoryName,
        /// The import's id.
        id: ImportId,
    } mutation;
}

/// The status of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ImportStatus {
    /// It is in progress.
    Running,
    /// The imported objects are on the branch.
    Finished,
    /// It failed without changing anything.
    Failed,
    /// It was cancelled before it changed anything.
    Cancelled,
}

record! {
    /// An import.
    Import = Import {
        /// Its id.
        id: ImportId,
        /// The branch.
        branch: BranchName,
        /// Its status.
        status: ImportStatus,
        /// Number of objects found so far or, once finished, imported to the branch.
        objects: u64,
        /// The user who started it.
        started_by: String,
        /// The start time.
        started_at: Time as required,
        /// The time of the last update.
        updated_at: Time as required,
        /// The tree of the imported objects; none if there were none, and before it has finished.
        metarange_id: Option<MetarangeId>,
        /// The commit that was created, if one was requested. If there was nothing to change, it is the branch's head.
        commit_id: Option<CommitId>,
        /// The name of the error with which it failed or, while it is running, with which the last attempt
        /// failed.
        error_code: Option<String>,
        /// The message of that error.
        error_message: Option<String>,
        /// Once finished, the number of objects that the destinations had before.
        replaced_objects: Option<u64>,
        /// Once finished, the number of objects that kept their entries, because their address, size and checksum were the
        /// same.
        kept_objects: Option<u64>,
        /// Number of objects that had attributes, and were replaced by other data.
        objects_losing_attributes: u64,
        /// Whether it has finished without a change of the branch and without a commit, because there was nothing to change.
        is_skipped: bool,
    }
}

enumeration!(ImportSourceKind = ImportSourceKind { Prefix => Prefix, Object => Object });
enumeration!(
    ImportStatus = ImportStatus {
        Running => Running,
        Finished => Finished,
        Failed => Failed,
        Cancelled => Cancelled,
    }
);
page!(Import = ListImportsResponse.imports);
