//! Writing the log of staged changes.

use braid_kv::Pass;
use braid_types::{BranchName, RepositoryId};

use crate::context::known_stagers::{KnownStagers, NewStagers};
use crate::record::moved_change::ChangeLogPosition;
use crate::record::path_change::{self, LogRow, PathChange};
use crate::record::pending_changes::{self, PendingChanges};
use crate::record::{BranchRecord, Row};
use crate::transaction::stagers::store_stagers;
use crate::transaction::write::RequestTransaction;

/// The log of a branch's open layer, at the numbers that its fence has given to a transaction.
pub(crate) struct PathLog<'a> {
    pub(crate) repository: &'a RepositoryId,
    pub(crate) name: &'a BranchName,
    pub(crate) branch: &'a BranchRecord,
    pub(crate) pass: Pass,
    /// Whether the transaction makes the lane a watched one.
    pub(crate) starts_watch: bool,
    /// See [`LogRow::nonce`].
    pub(crate) nonce: u64,
}

impl PathLog<'_> {
    /// Logs changes, and queues them for the feed unless that watches the lane. Returns the stagers to note once the transaction has
    /// committed.
    pub(crate) fn append(
        self,
        txn: &mut RequestTransaction,
        known: &KnownStagers,
        changes: &[PathChange],
    ) -> NewStagers {
        let Self { repository, name, branch, pass, starts_watch, nonce } = self;
        let mut first = ChangeLogPosition { token: branch.open.token, lane: pass.lane, number: pass.number };
        let (mut rest, mut is_watched) = (changes, pass.is_watched);
        while !rest.is_empty() {
            let row = LogRow::pack(name.as_str(), branch.last_layer + 1, nonce, rest);
            txn.put(path_change::key(&first.token, first.lane, first.number), row.encode());
            let count = row.summary.count;
            if !is_watched {
                let key = pending_changes::key(repository, row.stamp.into(), first);
                txn.put(key, PendingChanges { starts_watch, ..row.summary }.to_row());
                is_watched = starts_watch;
            }
            first.number += count;
            rest = &rest[count as usize..];
        }
        store_stagers(txn, known, first.token, &pass, changes)
    }
}
