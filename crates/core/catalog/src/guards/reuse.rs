//! Traces of uses that a garbage collection would otherwise miss.
//!
//! GC dates garbage by the mark that found it unused, and a backup keeps only what became garbage after the backup began. But a mark sees
//! only the present. Garbage that is used again, backed up and dropped between two marks would keep its early date. So every such use
//! leaves a row that outlasts it, and the next mark restarts the quarantine:
//!
//! | use | its trace |
//! |---|---|
//! | a commit, also after an undo | the commit itself, which stays a root until it expires anew |
//! | a tree without a commit: a layer, a branch's base, a prepared commit, an import | [`note_uncommitted_trees`] |
//! | a link | the deadline of its announcement, from [`announce_link`](crate::announce_link) |
//! | an import | its record, and then [`note_end_of_use`] |
//! | the links that a restored repository brings | [`note_restore`] |
//! | any of these in a repository that was deleted | [`note_deletion`] |
//! | a table that is registered again | the row of [`revive_table`](crate::guards::gc::revive_table) |
//!
//! Copies, moves and merges need no trace: their source is in use at that moment, so it is a root or has left a trace itself.

use braid_gc::Address;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{CLOCK_SKEW, MetarangeId, RepositoryId, Result, Time};

use crate::record::gc::{self, FormerBorrower, GcDeadline, GcKey, NO_REPOSITORY};
use crate::record::{RepositoryRecord, Row};

/// Maximum number of prefixes in the row of a deleted repository. One that has more counts as having used everything.
const MAX_PREFIXES: usize = 100;

/// Notes trees in the transaction that begins or ends their use.
pub fn note_uncommitted_trees(txn: &mut dyn Transaction, repository: &RepositoryId, trees: &[MetarangeId]) {
    // A mark removes the rows that it has read, so a later use must get another key.
    let stamp = u64::from(txn.timestamp()).to_be_bytes();
    for tree in trees {
        let key = GcKey::UncommittedTree.key(repository, &[&tree.as_bytes()[..], &stamp].concat());
        txn.put(key, GcDeadline::default().to_row());
    }
}

/// Notes that a repository has used the addresses with these prefixes until `now`.
pub async fn note_end_of_use(
    txn: &mut dyn Transaction,
    repository: &RepositoryId,
    prefixes: &[&str],
    now: Time,
) -> Result<()> {
    let keys: Vec<_> =
        prefixes.iter().map(|prefix| GcKey::Borrowed.key(repository, prefix.as_bytes())).collect();
    for (row, key) in txn.get_many(&keys).await?.into_iter().zip(keys) {
        if let Some(row) = row {
            txn.put(key, GcDeadline { time: GcDeadline::from_row(&row)?.time.max(now.seconds) }.to_row());
        }
    }
    Ok(())
}

/// Notes a restore in the transaction that publishes the repository.
pub fn note_restore(txn: &mut dyn Transaction, repository: &RepositoryId, now: Time) {
    // The clock of a mark that just missed the repository may be ahead of this one.
    txn.put(GcKey::Restored.key(repository, &[]), GcDeadline { time: now.seconds + 2 * CLOCK_SKEW }.to_row());
}

/// Notes what a repository may have borrowed, in the transaction that deletes it.
pub(crate) async fn note_deletion(
    txn: &mut dyn Transaction,
    repository: &RepositoryRecord,
    now: Time,
) -> Result<()> {
    let prefixes = borrowed_prefixes(txn, &repository.id).await?;
    if !prefixes.is_empty() {
        let deleted = now.seconds + 2 * CLOCK_SKEW;
        let borrower = FormerBorrower { created: repository.created.seconds, deleted, prefixes };
        txn.put(GcKey::FormerBorrower.key(&NO_REPOSITORY, repository.id.as_bytes()), borrower.to_row());
    }
    Ok(())
}

/// Returns a few prefixes that cover all addresses of others that a repository may have used.
async fn borrowed_prefixes(txn: &mut dyn Transaction, id: &RepositoryId) -> Result<Vec<String>> {
    let everything = || vec![String::new()];
    let markers = [GcKey::Restored, GcKey::BorrowedComplete].map(|kind| kind.key(id, &[]));
    if let [Some(_), None] = txn.get_many(&markers).await?[..] {
        return Ok(everything());
    }
    let mut rest = GcKey::Borrowed.range(id);
    let mut prefixes = Vec::new();
    while let Some((key, _)) = txn.scan(&rest, ScanOptions::first(1)).await?.pop() {
        if prefixes.len() == MAX_PREFIXES {
            return Ok(everything());
        }
        let borrowed = String::from_utf8_lossy(gc::parse_subject(&key)?);
        let prefix = match Address::parse(&borrowed) {
            Some((place, _)) => format!("{place}data/"),
            None => borrowed.to_string(),
        };
        // No text has this byte, so the key follows all that the prefix covers.
        let covered = GcKey::Borrowed.key(id, &[prefix.as_bytes(), &[u8::MAX]].concat());
        rest = KeyRange::new(covered, rest.end);
        prefixes.push(prefix);
    }
    Ok(prefixes)
}
