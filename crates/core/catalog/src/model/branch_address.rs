//! The address of a branch.

use braid_types::{BranchName, RepositoryName};

/// A branch, qualified by its repository.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BranchAddress {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
}

impl BranchAddress {
    /// Creates the address of a branch.
    pub fn new(repository: &RepositoryName, branch: &BranchName) -> Self {
        Self { repository: repository.clone(), branch: branch.clone() }
    }
}

/// Returns whether a name is one that lakeFS's SDK gives the branch of a transaction: `tx-` and a UUID.
pub fn is_transaction(name: &str) -> bool {
    let is_uuid =
        |id: &str| id.len() == 36 && id.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
    name.strip_prefix("tx-").is_some_and(is_uuid)
}
