//! Taking some paths of one tree into another. Ranges that both trees have are not read.

use std::cmp::Ordering;
use std::sync::Arc;

use async_stream::try_stream;
use braid_tree::{
    Change, Cursor, RangeDescriptor, RangeStore, Record, TreeCursor, TreeError, TreeId, Wanted,
    at_address_of, key_after, splice, unshared_ranges,
};
use braid_types::Result;
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};

use crate::context::Context;
use crate::model::path_set::PathSet;
use crate::record::RepositoryRecord;

/// If more ranges than this differ for each interval of paths, only those at the edges are read.
const MAX_READ: usize = 16;

type Records = BoxStream<'static, Result<Record, TreeError>>;

/// The tree whose address stays where both have the same data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Addresses {
    /// The tree that paths are taken from.
    Taken,
    /// The tree that they are put onto, as a merge has chosen its addresses.
    Merged,
}

/// Returns the tree that has the records of `from` at `paths`, and those of `onto` elsewhere.
pub(crate) async fn take_paths(
    context: &Context,
    repository: &RepositoryRecord,
    ranges: &Arc<dyn RangeStore>,
    onto: TreeId,
    from: TreeId,
    paths: &PathSet,
    addresses: Addresses,
) -> Result<TreeId> {
    if onto == from || paths.intervals().is_empty() {
        return Ok(onto);
    }
    let [old, new] = unshared_ranges(&**ranges, onto, from).await?.map(|unshared| within(&unshared, paths));
    let format = context.tree_format(repository)?;
    if addresses == Addresses::Taken && old.len() + new.len() > MAX_READ * paths.intervals().len() {
        let parts: Vec<_> = paths.intervals().iter().map(|bounds| (bounds.clone(), from)).collect();
        return Ok(splice(ranges, context.pool(), &format, onto, &parts).await?.tree);
    }
    let changes = changes(records(ranges, onto, old), records(ranges, from, new), addresses);
    Ok(Box::pin(braid_tree::fold(ranges, context.pool(), &format, onto, changes)).await?.tree)
}

/// Returns the intervals of `paths` in these ranges.
fn within(ranges: &[RangeDescriptor], paths: &PathSet) -> Vec<(Bytes, Bytes)> {
    let mut intervals = Vec::new();
    for range in ranges {
        intervals.extend(paths.between(&range.min_key, &key_after(&range.max_key)));
    }
    intervals
}

fn records(ranges: &Arc<dyn RangeStore>, tree: TreeId, intervals: Vec<(Bytes, Bytes)>) -> Records {
    let mut cursor = TreeCursor::new(Arc::clone(ranges), tree);
    Box::pin(try_stream! {
        for (from, until) in intervals {
            cursor.expect(Wanted { end: Some(until.clone()), first: u64::MAX, ..Wanted::default() });
            cursor.seek(&from).await?;
            while let Some(record) = cursor.next().await?.filter(|record| record.key < until) {
                yield record;
            }
        }
    })
}

/// Returns the changes from old records to new ones. Whole records are compared, so a new address is a change.
fn changes(
    mut old: Records,
    mut new: Records,
    addresses: Addresses,
) -> BoxStream<'static, Result<Change, TreeError>> {
    let changes = try_stream! {
        let (mut next_old, mut next_new) = (old.try_next().await?, new.try_next().await?);
        loop {
            let order = match (&next_old, &next_new) {
                (None, None) => break,
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (Some(old), Some(new)) => old.key.cmp(&new.key),
            };
            let (mut before, mut after) = (None, None);
            if order.is_le() {
                before = std::mem::replace(&mut next_old, old.try_next().await?);
            }
            if order.is_ge() {
                after = std::mem::replace(&mut next_new, new.try_next().await?);
            }
            if let (Addresses::Merged, Some(merged), Some(taken)) = (addresses, &before, &mut after) {
                taken.value = at_address_of(&taken.value, merged.value.clone());
            }
            match (before, after) {
                (before, Some(after)) if before.as_ref() != Some(&after) => yield Change::from(after),
                (Some(before), None) => yield Change::delete(before.key),
                _ => {}
            }
        }
    };
    changes.boxed()
}
