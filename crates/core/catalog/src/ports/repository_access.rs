//! The access that was given to the name of a repository.

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::{RepositoryName, Result};

/// Knows who has access to a repository by its name.
#[boxed]
pub trait RepositoryAccess: Sync {
    /// Ends that access in the pessimistic transaction that deletes the repository, so that no crash leaves it to the next
    /// repository of the name.
    async fn end(&self, txn: &mut dyn Transaction, repository: &RepositoryName) -> Result<()>;
}
