//! Write batches under the [rules of a file system](crate::model::file_rules). Each is on one branch.

use std::collections::HashSet;
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_types::Result;
use bytes::Bytes;

use super::decide::{BatchDecision, Step};
use super::path_states::PathStates;
use super::staging::StagingTransaction;
use super::write_batch::WriteBatch;
use crate::context::Context;
use crate::model::file_rules::{Effect, Existing, FileChange, FileOperation};
use crate::record::path_change::PathState;
use crate::transaction::write::TransactionState;
use crate::view::View;

/// Returns the directories that exist among those that the batches ask for.
pub(super) async fn read_directories(
    context: &Context,
    mut staging: StagingTransaction,
    states: &PathStates,
    batches: &[&WriteBatch],
) -> Result<(StagingTransaction, HashSet<String>)> {
    let operations = || batches.iter().filter_map(|batch| batch.file.as_ref()).map(|file| &file.operation);
    let names: Vec<_> = operations().flat_map(FileOperation::names).collect();
    let mut objects =
        operations().flat_map(FileOperation::keys).filter(|key| states.current(key).is_some()).collect();
    operations().for_each(|operation| operation.look_behind_file(&mut objects));
    let view =
        View::staged(&staging.branches[0].record, context.ranges(&staging.branches[0].repository).await?);
    let state = Arc::new(TransactionState(staging.txn));
    let snapshot: Arc<dyn Snapshot> = state.clone();
    let directories = view.directories(&snapshot, &names, &objects).await?;
    drop(snapshot);
    staging.txn = Arc::into_inner(state).expect("the cursors are dropped").0;
    Ok((staging, directories))
}

/// Decides a change of files on top of the batches before it.
pub(super) fn decide_file(
    file: &FileChange,
    states: &PathStates,
    directories: &HashSet<String>,
) -> Result<Effect> {
    file.decide(&Existing { object: &|path| states.current(path).cloned(), directories })
}

/// Adds the writes and claims of an effect to a batch's decision.
pub(super) fn add_effect(decision: &mut BatchDecision, effect: Effect, states: &PathStates) {
    let Effect::Entries { writes, claims } = effect else { return };
    decision.relied.extend(claims.into_iter().map(|name| (0, Bytes::from(name))));
    decision.steps.extend(writes.into_iter().map(|(path, value)| {
        let old = states.state(path.as_bytes()).clone();
        Step { on: 0, path: path.into(), old, new: PathState::staged(value) }
    }));
}
