//! Searches in history, and packs.

use braid_types::{CommitId, ObjectPath, PackProgress, PathPrefix, RefExpression, RepositoryName, Time};

use crate::field::{message, record};
use crate::page::batch;

record! {
    /// Returns, for each committed object under a prefix, the commit that put it there.
    Blame = BlameRequest {
        /// The repository.
        repository: RepositoryName,
        /// The commit whose objects are listed.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
    };

    /// An object, and the commit that put it there.
    BlameLine = BlameLine {
        /// The object's path.
        path: ObjectPath,
        /// The commit.
        commit_id: CommitId,
        /// Its committer.
        committer: String,
        /// Its time.
        created_at: Time as required,
        /// The first line of its message, up to 200 characters.
        summary: String,
    };

    /// Returns the commits that have an object of this size and checksum, at any path.
    ListCommitsContaining = ListCommitsContainingRequest {
        /// The repository.
        repository: RepositoryName,
        /// The size in bytes.
        size: u64,
        /// The checksum, in the form that objects report.
        checksum: String,
    };

    /// Packs the history of a repository.
    Pack = PackRequest {
        /// The repository.
        repository: RepositoryName,
        /// Drop the existing packs first.
        rebuild: bool,
    };
}

batch!(BlameLine = BlameResponse.lines);
message!(PackProgress = PackProgress { commits, commits_total, changes, bytes });
batch!(PackProgress = PackResponse.progress);
