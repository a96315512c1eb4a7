//! Asking whether a tree has paths with many prefixes, in ranges that are not read whole.
//!
//! All indexes are read together, and then all blocks. So the number of round trips does not grow with the prefixes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_sstable::TableIndex;
use braid_types::RangeId;
use bytes::Bytes;
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt, stream};

use crate::pages::Leaves;
use crate::range_file::{index_described, read_blocks};
use crate::{RangeDescriptor, RangeStore, TreeError, TreeId, open_tree};

/// Maximum number of indexes, or of blocks, that are read concurrently.
const READS_AT_ONCE: usize = 256;

/// A prefix that only the records of a range can tell about.
struct Probe<'a> {
    /// Its index among the prefixes.
    number: usize,
    prefix: &'a [u8],
    range: &'a RangeDescriptor,
}

/// Returns for each of the ascending prefixes whether a path of the tree begins with it.
///
/// # Errors
/// Errors of the store.
#[boxed]
pub async fn has_prefixes(
    store: &dyn RangeStore,
    tree: TreeId,
    prefixes: &[Bytes],
) -> Result<Vec<bool>, TreeError> {
    debug_assert!(prefixes.is_sorted(), "callers sort their prefixes");
    let mut found = vec![false; prefixes.len()];
    if prefixes.is_empty() {
        return Ok(found);
    }
    let leaves = Leaves::open(store, &open_tree(store, tree).await?, prefixes).await?;
    let mut probes = Vec::new();
    for (number, prefix) in prefixes.iter().enumerate() {
        let Some(range) = leaves.get(leaves.position(prefix)) else { break };
        found[number] = range.min_key.starts_with(prefix) || range.max_key.starts_with(prefix);
        if !found[number] && range.min_key < *prefix {
            probes.push(Probe { number, prefix, range });
        }
    }
    let by_range: Vec<_> = probes.chunk_by(|one, other| one.range.id == other.range.id).collect();
    for ranges in by_range.chunks(READS_AT_ONCE) {
        for number in hits_in_ranges(store, ranges).await? {
            found[number] = true;
        }
    }
    Ok(found)
}

/// Returns the numbers of the prefixes that exist. Each group of probes has one range.
async fn hits_in_ranges(store: &dyn RangeStore, groups: &[&[Probe<'_>]]) -> Result<Vec<usize>, TreeError> {
    let mut reads = Vec::new();
    for probes in groups {
        reads.push(index_described(store, probes[0].range));
    }
    let indexes = try_join_all(reads).await?;
    let mut searches = Vec::new();
    for (mut rest, index) in groups.iter().copied().zip(&indexes) {
        while let Some(first) = rest.first() {
            let block = index.find(first.prefix).ok_or_else(|| TreeError::ends_early(first.range.id))?;
            let others = rest[1..].iter().take_while(|probe| index.find(probe.prefix) == Some(block));
            let probes;
            (probes, rest) = rest.split_at(1 + others.count());
            searches.push(hits_from_block(store, &first.range.id, index, block, probes));
        }
    }
    stream::iter(searches).buffer_unordered(READS_AT_ONCE).try_concat().await
}

/// Returns the numbers of the prefixes that exist. The first path from each on is in block `first`, or begins the next.
async fn hits_from_block(
    store: &dyn RangeStore,
    range: &RangeId,
    index: &Arc<TableIndex>,
    first: usize,
    mut probes: &[Probe<'_>],
) -> Result<Vec<usize>, TreeError> {
    let corrupt = |corruption| TreeError::corruption(*range, &corruption);
    let mut hits = Vec::new();
    for block in first..index.blocks() {
        let mut records = read_blocks(store, range, index, block..block + 1).await?[0].cursor();
        while let Some(probe) = probes.first() {
            records.seek(probe.prefix).map_err(corrupt)?;
            let Some((key, _)) = records.next().map_err(corrupt)? else { break };
            hits.extend(key.starts_with(probe.prefix).then_some(probe.number));
            probes = &probes[1..];
        }
        if probes.is_empty() {
            return Ok(hits);
        }
    }
    Err(TreeError::ends_early(*range))
}
