//! A branch that a pull request or a running job uses does not expire.

use braid_kv::Transaction;

use crate::record::gc::{GcKey, PullsRevision};
use crate::record::{RepositoryRecord, Row, repository};

/// Makes a transaction conflict with the expiry of any branch, and makes later ones look again which branches are in use.
pub fn note_use_of_branches(txn: &mut dyn Transaction, repository: &RepositoryRecord) {
    txn.lock(repository::key(&repository.name));
    let revision = PullsRevision { stamp: txn.timestamp().into() };
    txn.put(GcKey::PullsRevision.key(&repository.id, &[]), revision.to_row());
}
