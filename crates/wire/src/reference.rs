//! Branches, tags, ref expressions, and the requests about them.

use braid_types::{
    BranchName, Code, CommitId, Error, RefExpression, RefKind, RepositoryName, ResetScope, TagName,
};

use crate::field::{Field, conversions, enumeration, in_field, message};
use crate::mutation::mutation;
use crate::page::page;
use crate::proto;

/// A branch as callers see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Branch {
    /// Its name.
    pub name: BranchName,
    /// Its head commit.
    pub commit_id: CommitId,
}

/// A tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tag {
    /// Its name.
    pub name: TagName,
    /// The tagged commit.
    pub commit_id: CommitId,
}

/// A resolved ref expression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolvedRef {
    /// The commit.
    pub commit_id: CommitId,
    /// The kind of the expression's base.
    pub kind: RefKind,
}

/// A best common ancestor of two commits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergeBase {
    /// The commit that the left expression resolved to.
    pub left_commit_id: CommitId,
    /// The commit that the right expression resolved to.
    pub right_commit_id: CommitId,
    /// The ancestor.
    pub base_commit_id: CommitId,
}

/// Creates a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// The new branch's name.
    pub name: BranchName,
    /// The commit to start at.
    pub source: RefExpression,
    /// Whether lists omit the branch unless they request hidden branches.
    pub hidden: bool,
}

/// Returns one branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// Its name.
    pub branch: BranchName,
}

/// Returns a page of branches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListBranches {
    /// The repository.
    pub repository: RepositoryName,
    /// Only names with this prefix.
    pub prefix: String,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
    /// Only names after this one. Applies to the first page only.
    pub after: Option<String>,
    /// Whether hidden branches are listed as well.
    pub include_hidden: bool,
}

/// Deletes a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// Its name.
    pub branch: BranchName,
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
}

/// Moves a branch's head to another commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HardResetBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// Its name.
    pub branch: BranchName,
    /// The commit to move to.
    pub reference: RefExpression,
}

/// Creates a tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateTag {
    /// The repository.
    pub repository: RepositoryName,
    /// The new tag's name.
    pub name: TagName,
    /// The commit to tag.
    pub reference: RefExpression,
}

/// Returns one tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetTag {
    /// The repository.
    pub repository: RepositoryName,
    /// Its name.
    pub tag: TagName,
}

/// Returns a page of tags.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListTags {
    /// The repository.
    pub repository: RepositoryName,
    /// Only names with this prefix.
    pub prefix: String,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
    /// Only names after this one. Applies to the first page only.
    pub after: Option<String>,
}

/// Deletes a tag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteTag {
    /// The repository.
    pub repository: RepositoryName,
    /// Its name.
    pub tag: TagName,
}

/// Resolves a ref expression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolveRef {
    /// The repository.
    pub repository: RepositoryName,
    /// The expression.
    pub reference: RefExpression,
}

/// Finds a best common ancestor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FindMergeBase {
    /// The repository.
    pub repository: RepositoryName,
    /// One commit.
    pub left: RefExpression,
    /// The other.
    pub right: RefExpression,
}

message!(Branch = Branch { name, commit_id });
message!(Tag = Tag { name, commit_id });
message!(ResolvedRef = ResolvedRef { commit_id, kind });
message!(MergeBase = MergeBase { left_commit_id, right_commit_id, base_commit_id });
message!(CreateBranch = CreateBranchRequest { repository, name, source, hidden } mutation);
message!(GetBranch = GetBranchRequest { repository, branch });
message!(
    ListBranches = ListBranchesRequest { repository, prefix, page_size, page_token, after, include_hidden }
);
message!(DeleteBranch = DeleteBranchRequest { repository, branch } mutation);
message!(HardResetBranch = HardResetBranchRequest { repository, branch, reference } mutation);
message!(CreateTag = CreateTagRequest { repository, name, reference } mutation);
message!(GetTag = GetTagRequest { repository, tag });
message!(ListTags = ListTagsRequest { repository, prefix, page_size, page_token, after });
message!(DeleteTag = DeleteTagRequest { repository, tag } mutation);
message!(ResolveRef = ResolveRefRequest { repository, reference });
message!(FindMergeBase = FindMergeBaseRequest { repository, left, right });
page!(Branch = ListBranchesResponse.branches);
page!(Tag = ListTagsResponse.tags);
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
        })
    }

    fn write(self) -> Self::Wire {
        proto::ResetBranchRequest {
            repository: self.repository.write(),
            branch: self.branch.write(),
            scope: Some(write_scope(self.scope)),
            request_id: String::new(),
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
