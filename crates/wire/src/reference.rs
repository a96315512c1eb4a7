//! Branches, tags, ref expressions, and the requests about them.

use braid_types::{
    BranchName, Code, CommitId, Error, PathPrefix, RefExpression, RefKind, RepositoryName, ResetScope,
    TagName, Time,
};

use crate::field::{Field, conversions, enumeration, in_field, record};
use crate::mutation::mutation;
use crate::page::page;
use crate::proto;
use crate::response::single;

record! {
    /// A branch as callers see it.
    Branch = Branch {
        /// Its name.
        name: BranchName,
        /// Its head commit.
        commit_id: CommitId,
        /// When it was created or its head last moved. Only lists of branches have it.
        last_activity: Option<Time> as optional,
        /// Whether it takes no direct changes, but only merges. Only [`GetBranch`] tells that.
        is_protected: Option<bool>,
    };

    /// A tag.
    Tag = Tag {
        /// Its name.
        name: TagName,
        /// The tagged commit.
        commit_id: CommitId,
    };

    /// A resolved ref expression.
    ResolvedRef = ResolvedRef {
        /// The commit.
        commit_id: CommitId,
        /// The kind of the expression's base.
        kind: RefKind,
        /// Whether the commit's id gives the caller exactly what the expression gives under the request's `pin_prefix`.
        can_pin: bool,
    };

    /// A best common ancestor of two commits.
    MergeBase = MergeBase {
        /// The commit that the left expression resolved to.
        left_commit_id: CommitId,
        /// The commit that the right expression resolved to.
        right_commit_id: CommitId,
        /// The ancestor.
        base_commit_id: CommitId,
    };

    /// Creates a branch.
    CreateBranch = CreateBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// The new branch's name.
        name: BranchName,
        /// The commit to start at.
        source: RefExpression,
        /// Whether lists omit the branch unless they request hidden branches.
        hidden: bool,
    } mutation;

    /// Returns one branch.
    GetBranch = GetBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// Its name.
        branch: BranchName,
    };

    /// Returns a page of branches.
    ListBranches = ListBranchesRequest {
        /// The repository.
        repository: RepositoryName,
        /// Only names with this prefix.
        prefix: String,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
        /// Only names after this one. Applies to the first page only.
        after: Option<String>,
        /// Whether hidden branches are listed as well.
        include_hidden: bool,
    };

    /// Deletes a branch.
    DeleteBranch = DeleteBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// Its name.
        branch: BranchName,
        /// Fail unless it has this head.
        if_commit_id: Option<CommitId>,
        /// Fail unless its uncommitted changes have this [digest](crate::ChangesDigest).
        if_changes_digest: Option<String>,
    } mutation;
}

/// Drops uncommitted changes of a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResetBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// Its name.
    pub branch: BranchName,
    /// The changes to drop.
    pub scope: ResetScope,
    /// Fail unless they have this [digest](crate::ChangesDigest).
    pub if_changes_digest: Option<String>,
}

record! {
    /// Moves a branch's head to another commit.
    HardResetBranch = HardResetBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// Its name.
        branch: BranchName,
        /// The commit to move to.
        reference: RefExpression,
    } mutation;

    /// Creates a tag.
    CreateTag = CreateTagRequest {
        /// The repository.
        repository: RepositoryName,
        /// The new tag's name.
        name: TagName,
        /// The commit to tag.
        reference: RefExpression,
    } mutation;

    /// Returns one tag.
    GetTag = GetTagRequest {
        /// The repository.
        repository: RepositoryName,
        /// Its name.
        tag: TagName,
    };

    /// Returns a page of tags.
    ListTags = ListTagsRequest {
        /// The repository.
        repository: RepositoryName,
        /// Only names with this prefix.
        prefix: String,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
        /// Only names after this one. Applies to the first page only.
        after: Option<String>,
    };

    /// Deletes a tag.
    DeleteTag = DeleteTagRequest {
        /// The repository.
        repository: RepositoryName,
        /// Its name.
        tag: TagName,
        /// Fail unless it names this commit.
        if_commit_id: Option<CommitId>,
    } mutation;

    /// Resolves a ref expression.
    ResolveRef = ResolveRefRequest {
        /// The repository.
        repository: RepositoryName,
        /// The expression.
        reference: RefExpression,
        /// The prefix for which [`ResolvedRef::can_pin`] is wanted.
        pin_prefix: Option<PathPrefix> as optional,
    };

    /// Finds a best common ancestor.
    FindMergeBase = FindMergeBaseRequest {
        /// The repository.
        repository: RepositoryName,
        /// One commit.
        left: RefExpression,
        /// The other.
        right: RefExpression,
    };
}

page!(Branch = ListBranchesResponse.branches);
page!(Tag = ListTagsResponse.tags);
single!(Option<CommitId> = DeleteBranchResponse.commit_id);
single!(Option<CommitId> = DeleteTagResponse.commit_id);
conversions!(ResetBranch = ResetBranchRequest);
mutation!(ResetBranchRequest);
enumeration!(RefKind = RefKind { Branch => Branch, Tag => Tag, Commit => Commit });

impl Field for ResetBranch {
    type Wire = proto::ResetBranchRequest;

    fn read(wire: Self::Wire) -> Result<Self, Error> {
        Ok(Self {
            repository: in_field("repository", Field::read(wire.repository))?,
            branch: in_field("branch", Field::read(wire.branch))?,
            scope: read_scope(wire.scope)?,
            if_changes_digest: in_field("if_changes_digest", Field::read(wire.if_changes_digest))?,
        })
    }

    fn write(self) -> Self::Wire {
        proto::ResetBranchRequest {
            repository: self.repository.write(),
            branch: self.branch.write(),
            scope: Some(write_scope(self.scope)),
            request_id: String::new(),
            if_changes_digest: self.if_changes_digest.write(),
        }
    }
}

fn read_scope(wire: Option<proto::reset_branch_request::Scope>) -> Result<ResetScope, Error> {
    use proto::reset_branch_request::Scope;
    match wire {
        Some(Scope::All(proto::ResetAll {})) => Ok(ResetScope::All),
        Some(Scope::Path(path)) => in_field("path", Field::read(path)).map(ResetScope::Path),
        Some(Scope::Prefix(prefix)) => in_field("prefix", Field::read(prefix)).map(ResetScope::Prefix),
        None => Err(Error::new(
            Code::InvalidArgument,
            "scope",
            "scope: one of 'all', 'path' and 'prefix' must be given",
        )),
    }
}

fn write_scope(scope: ResetScope) -> proto::reset_branch_request::Scope {
    use proto::reset_branch_request::Scope;
    match scope {
        ResetScope::All => Scope::All(proto::ResetAll {}),
        ResetScope::Path(path) => Scope::Path(path.write()),
        ResetScope::Prefix(prefix) => Scope::Prefix(prefix.write()),
    }
}
