//! Requests about files that the gRPC contract has no type for.

use std::collections::BTreeMap;

use braid_objects::Source;
use braid_types::{AttributeEdit, BranchName, FilePath, RepositoryName};
use braid_wire as wire;

/// A path on a branch.
#[derive(Debug, Clone)]
pub struct FileAddress {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The file or directory.
    pub path: FilePath,
}

/// Changes the attributes of a file or a directory.
#[derive(Debug, Clone)]
pub struct EditFile {
    /// The file or directory.
    pub at: FileAddress,
    /// The change.
    pub edit: AttributeEdit,
    /// A key, and whether it must exist or must not.
    pub expects: Option<(String, bool)>,
}

/// Creates a file whose data passes through this process.
#[derive(Debug, Clone)]
pub struct WriteFile {
    /// The file.
    pub at: FileAddress,
    /// Whether it may replace a file.
    pub overwrite: bool,
    /// Whether missing directories around it are created.
    pub parents: bool,
    /// Its attributes.
    pub attributes: BTreeMap<String, String>,
}

/// How a file's content changes. It becomes a new object.
#[derive(Debug)]
pub enum Rewrite {
    /// Data is added at the end.
    Append(Source),
    /// These files of the same directory are added at the end, and deleted.
    Concat(Vec<FilePath>),
    /// It is cut to this length.
    Truncate(u64),
}

/// Reads the version of a file that `name_version` of the feature for files has named, whatever its path holds now.
#[derive(Debug, Clone)]
pub struct ReadVersion(pub wire::StatObject, pub String);

/// Opens a file again for a reader that first opened it after this time, and cannot name its version.
#[derive(Debug, Clone)]
pub struct ReopenFile(pub wire::StatObject, pub braid_types::Time);
