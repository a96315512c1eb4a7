//! Atomic sealing of several branches, which cuts them at one point in time.

use std::collections::BTreeMap;

use braid_types::{BranchName, LayerId, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::operation::layers::seal::seal_open_layer;
use crate::record::{BranchRecord, RepositoryRecord};
use crate::transaction::attempt::{Attempt, finish, repeat_if_unknown, retry};
use crate::transaction::branch_state::{depth, is_empty};
use crate::transaction::whole_fence::hold_branch;
use crate::view::Reads;

/// Branches by key, which is also the lock order.
pub(crate) type Branches = BTreeMap<Bytes, (RepositoryRecord, BranchName)>;

/// A consistent cut across branches: for each branch key, its newest sealed layer at that moment, if any,
/// and its number. Layers sealed later are outside the cut.
#[derive(Debug, Clone, Default)]
pub(crate) struct Cut(BTreeMap<Bytes, (Option<LayerId>, u64)>);

impl Cut {
    fn note(&mut self, key: &Bytes, record: &BranchRecord) {
        self.0.insert(key.clone(), (record.sealed.last().map(|layer| layer.id), record.last_layer));
    }

    /// Cuts a branch above this layer.
    pub(crate) fn set(&mut self, key: &Bytes, newest: LayerId, number: u64) {
        self.0.insert(key.clone(), (Some(newest), number));
    }

    pub(crate) fn has(&self, key: &Bytes) -> bool {
        self.0.contains_key(key)
    }

    /// Returns whether every layer of the cut is still on its branch. A concurrent commit or fold removes it,
    /// possibly together with newer layers.
    pub(crate) async fn is_whole(&self, reads: &dyn Reads) -> Result<bool> {
        let keys: Vec<Bytes> = self.0.keys().cloned().collect();
        let rows = reads.get_many(&keys).await?;
        for (row, (newest, _)) in rows.into_iter().zip(self.0.values()) {
            let record = row.map(|row| BranchRecord::decode(&row)).transpose()?;
            // A deleted branch is reported where it is needed.
            if record.is_some_and(|record| depth(&record, *newest).is_none()) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Trims a branch's sealed layers to the cut, if the branch is part of it. The cut must be intact.
    pub(crate) fn apply(&self, key: &Bytes, record: &mut BranchRecord) {
        if let Some((newest, number)) = self.0.get(key) {
            let depth = depth(record, *newest).expect("the cut was seen to be whole in this state");
            record.sealed.truncate(depth);
            record.last_layer = *number;
        }
    }
}

/// Seals the non-empty open layers of these branches in one transaction. A transaction that spans several
/// of them is either entirely inside the returned cut or entirely outside it.
pub(crate) async fn seal_all(context: &Context, branches: &Branches) -> Result<Cut> {
    retry(context, || async {
        let mut txn = context.begin_exclusive().await?;
        let (mut changed, mut cut) = (Vec::new(), Cut::default());
        for (key, (repository, name)) in branches {
            let (record, held) = hold_branch(context, &mut *txn, repository, name).await?;
            if is_empty(&txn, &record.open).await? {
                held.keep_open(&mut *txn);
                cut.note(key, &record);
                continue;
            }
            let record = seal_open_layer(context, record, held.lanes_used());
            held.seal(&mut *txn);
            cut.note(key, &record);
            txn.put(key.clone(), record.encode());
            changed.push((repository, name, record));
        }
        let Some((_, first, _)) = changed.first() else {
            return Ok(Attempt::Done(cut));
        };
        let sealed = repeat_if_unknown(finish(txn, first.as_str()).await)?;
        Ok(sealed.map(|()| {
            for (repository, name, record) in changed {
                context.hints().note(repository, name, &record);
            }
            cut
        }))
    })
    .await
}
