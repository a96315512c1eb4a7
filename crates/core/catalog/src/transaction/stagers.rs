//! Writing and reading who has staged a branch's changes.

use std::collections::BTreeMap;

use braid_kv::Pass;
use braid_types::{Result, StagingToken};
use futures::future::try_join_all;

use crate::context::known_stagers::{KnownStagers, NewStagers};
use crate::record::branch::list_sealed_tokens;
use crate::record::path_change::PathChange;
use crate::record::stager::{self, Stager};
use crate::record::{Row, SealedLayer};
use crate::transaction::write::RequestTransaction;
use crate::view::{Reads, scan_all};

/// Stores the users of these changes, unless a known row covers them. Returns what it has stored.
pub(super) fn store_stagers(
    txn: &mut RequestTransaction,
    known: &KnownStagers,
    token: StagingToken,
    pass: &Pass,
    changes: &[PathChange],
) -> NewStagers {
    // Each has the number of its first change that no stored row covers.
    let mut users = BTreeMap::<&str, (Stager, Option<u64>)>::new();
    for (number, PathChange { by, path, .. }) in (pass.number..).zip(changes) {
        let user = by.principal.as_str();
        let (stager, uncovered) = users.entry(user).or_insert_with(|| match known.get(token, user) {
            Some(stored) => (stored, None),
            None => (Stager::new(user, path), Some(number)),
        });
        if stager.include(path) {
            uncovered.get_or_insert(number);
        }
    }
    let mut stored = NewStagers::new();
    for (stager, uncovered) in users.into_values() {
        if let Some(number) = uncovered {
            txn.put(stager::key(&token, pass.lane, number), stager.to_row());
            stored.push((token, stager));
        }
    }
    stored
}

/// Returns who has made the changes of these layers. Those of earlier releases have no stagers.
pub(crate) async fn load_stagers(reads: &dyn Reads, layers: &[SealedLayer]) -> Result<Vec<Stager>> {
    let scans: Vec<_> = list_sealed_tokens(layers)
        .map(|token| scan_all(reads, stager::range(&token), |_, row| Stager::from_row(row)))
        .collect();
    let stored = try_join_all(scans).await?.into_iter().flatten();
    Ok(stager::joined(stored.chain(layers.iter().flat_map(|layer| layer.stagers.clone()))))
}
