//! Asking whether a tree has many paths and directories, in ranges that are read whole.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_sstable::{Corruption, Table};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use crate::range_file::open_described;
use crate::{Pool, RangeDescriptor, RangeStore, TreeCursor, TreeError, TreeId};

const RANGES_AT_ONCE: usize = 16;
/// Up to this many probes are not worth another thread.
const INLINE_PROBES: usize = 64;

/// Looks for paths in a tree, for a caller that reads the same ranges whole anyway, as a merge does.
///
/// A range is read only if a path falls between its first and its last key, and neither of those answers the question.
pub struct PathProbe {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    ranges: TreeCursor,
}

/// A path to look for, with its index among the questions.
type Probe = (usize, Bytes);

impl PathProbe {
    /// Creates a search in `tree`. Nothing is read yet.
    pub fn new(store: &Arc<dyn RangeStore>, pool: &Pool, tree: TreeId) -> Self {
        let ranges = TreeCursor::new(Arc::clone(store), tree);
        Self { store: Arc::clone(store), pool: pool.clone(), ranges }
    }

    /// Returns for each of the ascending paths whether the tree has it. One that ends in `/` stands for all paths that begin with it.
    #[boxed]
    pub async fn has(&mut self, paths: &[Bytes]) -> Result<Vec<bool>, TreeError> {
        let mut found = vec![false; paths.len()];
        let mut by_range = Vec::<(RangeDescriptor, Vec<Probe>)>::new();
        for (index, path) in paths.iter().enumerate() {
            let Some(range) = self.ranges.range_from(path).await? else { break };
            if is_hit(path, &range.min_key) || is_hit(path, &range.max_key) {
                found[index] = true;
            } else if range.min_key < *path {
                match by_range.last_mut() {
                    Some((last, probes)) if last.id == range.id => probes.push((index, path.clone())),
                    _ => by_range.push((range.clone(), vec![(index, path.clone())])),
                }
            }
        }
        let pool = &if paths.len() <= INLINE_PROBES { Pool::inline() } else { self.pool.clone() };
        let store = &*self.store;
        let mut searches = Vec::new();
        for (range, probes) in by_range {
            searches.push(async move {
                let table = open_described(store, &range).await?;
                let indices = pool.run(move || hits(&table, &probes)).await;
                indices.map_err(|corruption| TreeError::corruption(range.id, &corruption))
            });
        }
        let indices: Vec<usize> = stream::iter(searches).buffered(RANGES_AT_ONCE).try_concat().await?;
        for index in indices {
            found[index] = true;
        }
        Ok(found)
    }

    /// Returns the first range that does not end before `key`, without reading it.
    pub(crate) async fn range_from(&mut self, key: &Bytes) -> Result<Option<&RangeDescriptor>, TreeError> {
        self.ranges.range_from(key).await
    }
}

pub(crate) fn is_hit(path: &[u8], next_key: &[u8]) -> bool {
    if path.ends_with(b"/") { next_key.starts_with(path) } else { path == next_key }
}

/// Returns the indices of the ascending probes that a range has.
fn hits(table: &Table, probes: &[Probe]) -> Result<Vec<usize>, Corruption> {
    let mut records = table.cursor();
    let mut next_key = Vec::new();
    let mut indices = Vec::new();
    for (index, path) in probes {
        if next_key[..] < path[..] {
            records.seek(path)?;
            let Some((key, _)) = records.next()? else { break };
            key.clone_into(&mut next_key);
        }
        if is_hit(path, &next_key) {
            indices.push(*index);
        }
    }
    Ok(indices)
}
