//! The reflog, and the requests that return a branch to an earlier state.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, RefExpression, RefKind, RepositoryName, Time};

use crate::MergeStrategy;
use crate::field::record;
use crate::page::page;

record! {
    /// One change of a branch or a tag.
    ReflogEntry = ReflogEntry {
        /// The name of the ref.
        name: String,
        /// Whether it is a branch or a tag.
        kind: RefKind,
        /// What was done, such as `commit`, `reset` or `delete`. Expect more to be added.
        action: String,
        /// When it was done.
        time: Time as required,
        /// Who did it.
        user: String,
        /// The ref's commit before; `None` if the ref was created or restored.
        old_commit_id: Option<CommitId>,
        /// The ref's commit afterwards; `None` if the ref was deleted or has expired.
        commit_id: Option<CommitId>,
    } with new
}

record! {
    /// Returns a page of the changes of branches and tags, newest first.
    ListReflog = ListReflogRequest {
        /// The repository.
        repository: RepositoryName,
        /// Only the branch or tag of this name, which may be deleted.
        name: Option<String>,
        /// Only the last deletion of each branch that does not exist now.
        deleted_branches: bool,
        /// Whether hidden branches are included. One that `name` gives always is.
        include_hidden: bool,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
    }, new(repository: RepositoryName) without name, deleted_branches, include_hidden, page_size, page_token
}

record! {
    /// Creates a deleted branch again at its last head.
    RestoreBranch = RestoreBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch's name.
        branch: BranchName,
        /// Fail unless it had this head when it was last deleted.
        if_commit_id: Option<CommitId>,
    } mutation, new(repository: RepositoryName, branch: BranchName) without if_commit_id
}

record! {
    /// Gives a branch the content of another ref, by a new commit.
    Rollback = RollbackRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch to commit to.
        branch: BranchName,
        /// The ref whose content it gets.
        reference: RefExpression,
        /// The commit message. The server generates one if it is not given.
        message: Option<String>,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// Only a table that cannot get its former rows conflicts. If the destination wins, such a table stays as it is.
        strategy: MergeStrategy,
    } mutation, new(repository: RepositoryName, branch: BranchName, reference: RefExpression)
        without message, metadata, strategy
}

page!(ReflogEntry = ListReflogResponse.entries);
