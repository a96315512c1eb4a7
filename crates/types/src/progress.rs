//! Progress of long operations.

/// How far a check has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FsckProgress {
    /// Commits whose records were checked.
    pub commits: u64,
    /// Trees whose files were all checked.
    pub trees: u64,
    /// Files that were checked.
    pub files: u64,
    /// Files that there are to check, as far as it is known.
    pub files_total: u64,
    /// Stored bytes of the files that were checked.
    pub bytes: u64,
    /// Entries that were read in them.
    pub entries: u64,
    /// Faults that were told.
    pub faults: u64,
}

/// How far a dump or a restore has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RefsProgress {
    /// Commits that were written.
    pub commits: u64,
    /// Commits that there are to write; 0 while it is not known.
    pub commits_total: u64,
    /// Branches that were written.
    pub branches: u64,
    /// Tags that were written.
    pub tags: u64,
    /// Restored commits whose parents were found.
    pub checked: u64,
}

/// How much of a repository's history is packed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PackProgress {
    /// Commits that are packed, those of earlier runs included.
    pub commits: u64,
    /// All commits.
    pub commits_total: u64,
    /// Changes of paths that the packed commits made.
    pub changes: u64,
    /// The size of the published packs.
    pub bytes: u64,
}
