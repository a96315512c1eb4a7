//! Lookup of one path in the trees below the staged layers.

use braid_tree::{RangeStore, TreeError, Value, lookup};
use futures::future::{try_join, try_join_all};

use crate::record::path_change::PathState;

/// Returns the value that a path has in a state. If that names several trees, they are read concurrently.
pub async fn look_up_value(
    ranges: &dyn RangeStore,
    path: &[u8],
    state: &PathState,
) -> Result<Option<Value>, TreeError> {
    let (deltas, tree, at) = match state {
        PathState::Put(value) => return Ok(Some(value.clone())),
        PathState::Deleted => return Ok(None),
        PathState::Committed { tree, at } => {
            return Ok(lookup(ranges, *tree, at.as_deref().unwrap_or(path))
                .await?
                .map(|record| record.value));
        }
        PathState::InDeltas { deltas, tree, at } => (deltas, tree, at),
    };
    let above: Vec<_> =
        deltas.iter().map(|(tree, at)| lookup(ranges, Some(*tree), at.as_deref().unwrap_or(path))).collect();
    let below = lookup(ranges, *tree, at.as_deref().unwrap_or(path));
    let (above, below) = try_join(try_join_all(above), below).await?;
    Ok(match above.into_iter().flatten().next() {
        Some(newest) => newest.value.unless_tombstone(),
        None => below.map(|record| record.value),
    })
}
