//! The request that drops uncommitted changes.

use braid_types::{BranchName, Code, Error, RepositoryName, ResetScope};

use crate::field::{Field, conversions, in_field};
use crate::mutation::mutation;
use crate::proto;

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

conversions!(ResetBranch = ResetBranchRequest);
mutation!(ResetBranchRequest);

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
