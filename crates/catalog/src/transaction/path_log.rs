//! Writing the log of staged changes.

use braid_kv::Pass;
use braid_types::{BranchName, RepositoryId};

use crate::context::known_stagers::{KnownStagers, NewStagers};
use crate::record::moved_change::Origin;
use crate::record::path_change::{self, PathChange};
use crate::record::pending_changes::{self, PendingChanges};
use crate::record::{BranchRecord, Row};
use crate::transaction::stagers::store_stagers;
use crate::transaction::write::Write;

/// Number of changes that one pending row covers. The feed sequences them together, and they fit in one
/// transaction even at maximum size.
const PENDING_CHANGES: usize = 32;

/// Logs changes of a branch's open layer under the numbers that its fence assigned, and queues them for the
/// feed. Returns the stagers to note once the transaction has committed.
pub(crate) fn log_paths(
    txn: &mut Write,
    known: &KnownStagers,
    repository: &RepositoryId,
    name: &BranchName,
    branch: &BranchRecord,
    pass: Pass,
    mut changes: Vec<PathChange>,
) -> NewStagers {
    let (token, lane) = (branch.open.token, pass.lane);
    let stagers = store_stagers(txn, known, token, &pass, &changes);
    for (first, changes) in (pass.number..).step_by(PENDING_CHANGES).zip(changes.chunks_mut(PENDING_CHANGES))
    {
        let key = pending_changes::key(repository, changes[0].stamp, Origin { token, lane, number: first });
        let mut pending = PendingChanges {
            branch: name.to_string(),
            layer: branch.last_layer + 1,
            count: changes.len() as u64,
            bytes: 0,
        };
        for (number, change) in (first..).zip(changes) {
            change.pending = Some(first);
            let row = change.encode();
            pending.bytes += row.len() as u64;
            txn.put(path_change::key(&token, lane, number), row);
        }
        txn.put(key, pending.to_row());
    }
    stagers
}
