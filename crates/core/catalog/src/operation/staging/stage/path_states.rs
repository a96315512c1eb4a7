//! The states of the paths that a transaction reads on one branch.

use std::collections::{BTreeSet, HashMap};

use braid_tree::Value;
use braid_types::Result;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::sources::Source;
use super::staging::StagingBranch;
use super::write_batch::WriteBatch;
use super::{StagedOperation, table_entries};
use crate::context::Context;
use crate::record::path_change::PathState;
use crate::record::{BranchRecord, staged};
use crate::view::{Reads, Stack, Trace, look_up_value};

/// Maximum number of ranges read concurrently for the preconditions and deletes of one transaction.
const PARALLEL_LOOKUPS: usize = 16;

/// The states of all paths that the operations name on one branch.
#[derive(Debug, Default)]
pub(crate) struct PathStates {
    states: HashMap<Bytes, PathState>,
    /// Values in the trees below the staged layers, for the paths that need them.
    committed: HashMap<Bytes, Option<Value>>,
}

impl PathStates {
    pub(crate) fn state(&self, path: &[u8]) -> &PathState {
        self.states.get(path).expect("every path that is asked for was read")
    }

    pub(crate) fn set(&mut self, path: Bytes, state: PathState) {
        self.states.insert(path, state);
    }

    /// Returns the present value of a path.
    pub(super) fn current(&self, path: &str) -> Option<&Value> {
        self.value(path.as_bytes(), self.state(path.as_bytes()))
    }

    /// Returns the value of `path` in `state`.
    pub(crate) fn value<'a>(&'a self, path: &[u8], state: &'a PathState) -> Option<&'a Value> {
        match state {
            PathState::Put(value) => Some(value),
            PathState::Deleted => None,
            PathState::Committed { .. } | PathState::InDeltas { .. } => {
                self.committed.get(path).expect("every path whose value is asked for was looked up").as_ref()
            }
        }
    }
}

/// The paths of one branch to read.
#[derive(Debug, Default)]
pub(super) struct ReadSet {
    pub(super) all: BTreeSet<Bytes>,
    /// The paths whose values are needed.
    values: BTreeSet<Bytes>,
    /// The key of each link's note, and its path. The value is needed if the note exists.
    pub(super) links: Vec<(Bytes, Bytes)>,
}

/// Reads the paths of each branch together with the rows under `keys`, and returns the rows that exist. Ranges are opened only
/// for deletes, preconditions, tables and repeated links on paths that no layer mentions.
pub(super) async fn read_path_states(
    context: &Context,
    reads: &dyn Reads,
    branches: &[StagingBranch],
    asked: &[ReadSet],
    keys: Vec<Bytes>,
) -> Result<(Vec<PathStates>, HashMap<Bytes, Bytes>)> {
    let known = keys.len();
    let mut wanted = keys;
    let traces: Vec<Vec<Trace>> =
        branches.iter().zip(asked).map(|(on, asked)| traces(&on.record, asked)).collect();
    wanted.extend(traces.iter().flatten().flat_map(keys_of));
    let mut rows = reads.get_many(&wanted).await?;
    let mut layers = rows.split_off(known).into_iter();
    let rows: HashMap<_, _> =
        wanted.into_iter().zip(rows).filter_map(|(key, row)| Some((key, row?))).collect();
    let mut path_states = Vec::with_capacity(branches.len());
    for ((branch, asked), traces) in branches.iter().zip(asked).zip(traces) {
        let mut states = PathStates::default();
        for (path, trace) in asked.all.iter().zip(traces) {
            let state = newest_state(path, layers.by_ref().take(trace.staged.len()), trace)?;
            states.set(path.clone(), state);
        }
        let repeated = asked.links.iter().filter(|(note, _)| rows.contains_key(note)).map(|(_, path)| path);
        let values = asked.values.iter().chain(repeated).cloned().collect();
        look_up(context, branch, &mut states, &values).await?;
        path_states.push(states);
    }
    Ok((path_states, rows))
}

/// Returns the batches' read set for each branch.
pub(super) fn collect_read_sets(branches: usize, batches: &[&WriteBatch]) -> Vec<ReadSet> {
    let mut asked: Vec<ReadSet> = std::iter::repeat_with(ReadSet::default).take(branches).collect();
    for batch in batches {
        for key in batch.file.iter().flat_map(|file| file.operation.keys()) {
            asked[0].path(key.as_bytes(), true);
        }
        for (on, names) in &batch.file_names {
            names.keys().for_each(|key| asked[*on].path(key.as_bytes(), true));
        }
        for placed in &batch.preconditions {
            asked[placed.on].path(placed.what.path.as_bytes(), true);
        }
        for (index, placed) in batch.operations.iter().enumerate() {
            match &placed.what {
                StagedOperation::Put { path, condition, .. } => {
                    asked[placed.on].path(path.as_bytes(), condition.needs_value());
                }
                StagedOperation::Link { path, condition, .. } => {
                    asked[placed.on].path(path.as_bytes(), condition.needs_value());
                    let link = |note| (note, Bytes::copy_from_slice(path.as_bytes()));
                    asked[placed.on].links.extend(batch.note_key(index).map(link));
                }
                StagedOperation::Delete { path, .. } | StagedOperation::Edit { path, .. } => {
                    asked[placed.on].path(path.as_bytes(), true);
                }
                StagedOperation::Move { source, destination, overwrite } => {
                    asked[placed.on].path(source.as_bytes(), true);
                    asked[placed.on].path(destination.as_bytes(), !overwrite);
                }
                StagedOperation::Copy { source, path, condition, .. }
                | StagedOperation::CopyData { source, path, condition, .. } => {
                    asked[placed.on].path(path.as_bytes(), condition.needs_value());
                    if let Source::Staged(on) = batch.source(index) {
                        asked[on].path(source.path.as_bytes(), true);
                    }
                }
            }
        }
    }
    asked
}

impl ReadSet {
    fn path(&mut self, path: &[u8], value: bool) {
        let path = Bytes::copy_from_slice(path);
        if value || table_entries::applies_to(&path) {
            self.values.insert(path.clone());
        }
        self.all.insert(path);
    }
}

fn traces(branch: &BranchRecord, asked: &ReadSet) -> Vec<Trace> {
    let stack = Stack::staged(branch);
    asked.all.iter().map(|path| stack.trace(path)).collect()
}

fn keys_of(trace: &Trace) -> impl Iterator<Item = Bytes> {
    trace.staged.iter().map(|(token, path)| staged::key(token, path))
}

/// Returns a path's state, given its row in each staged layer, newest first. Consumes all rows.
fn newest_state(path: &[u8], layers: impl Iterator<Item = Option<Bytes>>, trace: Trace) -> Result<PathState> {
    match layers.fold(None, Option::or) {
        Some(row) => Ok(PathState::staged(staged::decode(&row)?)),
        None => Ok(trace.below_staged(path)),
    }
}

/// Returns the states of a branch's paths, in order.
pub(crate) async fn staged_states(
    reads: &dyn Reads,
    branch: &BranchRecord,
    paths: &[Bytes],
) -> Result<Vec<PathState>> {
    let stack = Stack::staged(branch);
    let traces: Vec<Trace> = paths.iter().map(|path| stack.trace(path)).collect();
    let keys: Vec<Bytes> = traces.iter().flat_map(keys_of).collect();
    let mut rows = reads.get_many(&keys).await?.into_iter();
    let state =
        |(path, trace): (&Bytes, Trace)| newest_state(path, rows.by_ref().take(trace.staged.len()), trace);
    paths.iter().zip(traces).map(state).collect()
}

/// Looks up in trees the paths that no staged layer determines.
async fn look_up(
    context: &Context,
    branch: &StagingBranch,
    states: &mut PathStates,
    values: &BTreeSet<Bytes>,
) -> Result<()> {
    let below = |path: &Bytes| match states.state(path) {
        state @ (PathState::Committed { .. } | PathState::InDeltas { .. }) => {
            Some((path.clone(), state.clone()))
        }
        PathState::Put(_) | PathState::Deleted => None,
    };
    let below: Vec<_> = values.iter().filter_map(below).collect();
    if below.is_empty() {
        return Ok(());
    }
    let ranges = context.ranges(&branch.repository).await?;
    let found: Vec<(Bytes, Option<Value>)> = stream::iter(below)
        .map(|(path, state)| {
            let ranges = &ranges;
            async move {
                let value = look_up_value(&**ranges, &path, &state).await?;
                Ok::<_, braid_types::Error>((path, value))
            }
        })
        .buffered(PARALLEL_LOOKUPS)
        .try_collect()
        .await?;
    states.committed.extend(found);
    Ok(())
}
