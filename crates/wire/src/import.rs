//! Imports of objects that are already in a bucket.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, ImportId, MetarangeId, RepositoryName, Time};

use crate::field::{enumeration, message};
use crate::page::page;

/// The kind of an import source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportSourceKind {
    /// All objects whose addresses start with the URI, imported as a directory.
    Prefix,
    /// One object, imported at a path.
    Object,
}

/// A source of an import, and its destination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportSource {
    /// The kind of source.
    pub kind: ImportSourceKind,
    /// The source's URI: `s3://bucket/…`.
    pub uri: String,
    /// A directory with a trailing slash, the root, or a path.
    pub destination: String,
}

/// The commit that an import creates.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ImportCommit {
    /// The commit message.
    pub message: String,
    /// The commit's metadata.
    pub metadata: BTreeMap<String, String>,
}

/// Imports objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartImport {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The sources and their destinations.
    pub sources: Vec<ImportSource>,
    /// The commit to create. Without one, the imported objects stay uncommitted.
    pub commit: Option<ImportCommit>,
}

impl StartImport {
    /// Returns the same import, but allows prefixes without objects to empty their destinations.
    #[must_use]
    pub fn allowing_empty(self) -> StartImportWithOptions {
        StartImportWithOptions { allow_empty: true, ..self.into() }
    }
}

/// Imports objects, with all options. Created from a [`StartImport`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StartImportWithOptions {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The sources and their destinations.
    pub sources: Vec<ImportSource>,
    /// The commit to create. Without one, the imported objects stay uncommitted.
    pub commit: Option<ImportCommit>,
    /// Whether prefixes without objects may empty their destinations. Otherwise they fail the import.
    pub allow_empty: bool,
}

impl From<StartImport> for StartImportWithOptions {
    fn from(start: StartImport) -> Self {
        let StartImport { repository, branch, sources, commit } = start;
        Self { repository, branch, sources, commit, allow_empty: false }
    }
}

/// Returns an import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetImport {
    /// The repository.
    pub repository: RepositoryName,
    /// The import's id.
    pub id: ImportId,
}

/// Returns a page of imports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListImports {
    /// The repository.
    pub repository: RepositoryName,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
}

/// Cancels an import before it changes anything.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CancelImport {
    /// The repository.
    pub repository: RepositoryName,
    /// The import's id.
    pub id: ImportId,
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

/// An import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Import {
    /// Its id.
    pub id: ImportId,
    /// The branch.
    pub branch: BranchName,
    /// Its status.
    pub status: ImportStatus,
    /// Number of objects found so far or, once finished, imported to the branch.
    pub objects: u64,
    /// The user who started it.
    pub started_by: String,
    /// The start time.
    pub started_at: Time,
    /// The time of the last update.
    pub updated_at: Time,
    /// The tree of the imported objects; none if there were none, and before it has finished.
    pub metarange_id: Option<MetarangeId>,
    /// The commit that was created, if one was requested.
    pub commit_id: Option<CommitId>,
    /// The name of the error with which it failed or, while it is running, with which the last attempt
    /// failed.
    pub error_code: Option<String>,
    /// The message of that error.
    pub error_message: Option<String>,
    /// Once finished, the number of objects that the destinations had before. Older servers do not report it.
    pub replaced_objects: Option<u64>,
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
message!(ImportSource = ImportSource { kind, uri, destination });
message!(ImportCommit = ImportCommit { message, metadata });
message!(
    StartImportWithOptions = StartImportRequest {
        repository,
        branch,
        sources,
        commit: optional,
        allow_empty,
    } mutation
);
message!(GetImport = GetImportRequest { repository, id });
message!(ListImports = ListImportsRequest { repository, page_size, page_token });
message!(CancelImport = CancelImportRequest { repository, id } mutation);
message!(
    Import = Import {
        id,
        branch,
        status,
        objects,
        started_by,
        started_at: required,
        updated_at: required,
        metarange_id,
        commit_id,
        error_code,
        error_message,
        replaced_objects,
    }
);
page!(Import = ListImportsResponse.imports);
