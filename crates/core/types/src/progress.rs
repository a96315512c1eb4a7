//! Progress of long operations.

/// Progress of a check.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FsckProgress {
    /// Commits whose records were checked.
    pub commits: u64,
    /// Trees whose files were all checked.
    pub trees: u64,
    /// Files that were checked.
    pub files: u64,
    /// Total files to check, as far as known.
    pub files_total: u64,
    /// Stored bytes of the files that were checked.
    pub bytes: u64,
    /// Entries that were read in them.
    pub entries: u64,
    /// Faults that were reported.
    pub faults: u64,
}

/// Progress of a dump or a restore.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RefsProgress {
    /// Commits that were written.
    pub commits: u64,
    /// Total commits to write; 0 while unknown.
    pub commits_total: u64,
    /// Branches that were written.
    pub branches: u64,
    /// Tags that were written.
    pub tags: u64,
    /// Restored commits whose parents were found.
    pub checked: u64,
}

/// Progress of packing a repository's history.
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
