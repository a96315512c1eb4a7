//! Taking some paths of one tree into another. Ranges that both trees have are not read.

use std::cmp::Ordering;
use std::collections::HashSet;
use std::sync::Arc;

use async_stream::try_stream;
use braid_tree::{
    Change, Cursor, Metarange, RangeDescriptor, RangeStore, Record, TreeCursor, TreeError, TreeId, Wanted,
    at_address_of, key_after, open_tree,
};
use braid_types::Result;
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt, try_join};

use super::plan::Plan;
use crate::path_set::PathSet;
use crate::record::RepositoryRecord;

type Records = BoxStream<'static, Result<Record, TreeError>>;

/// The tree whose address stays where both have the same data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Addresses {
    /// The tree that paths are taken from.
    Taken,
    /// The tree that they are put onto, as a merge has chosen its addresses.
    Merged,
}

impl Plan<'_> {
    /// Returns the tree that has the records of `from` at `paths`, and those of `onto` elsewhere.
    pub(crate) async fn take_paths(
        &self,
        repository: &RepositoryRecord,
        onto: TreeId,
        from: TreeId,
        paths: &PathSet,
        addresses: Addresses,
    ) -> Result<TreeId> {
        if onto == from || paths.intervals().is_empty() {
            return Ok(onto);
        }
        let ranges = self.ranges(repository).await?;
        let (old, new) = try_join!(open_tree(&*ranges, onto), open_tree(&*ranges, from))?;
        let changes = changes(
            records(&ranges, onto, unshared(&old, &new, paths)),
            records(&ranges, from, unshared(&new, &old, paths)),
            addresses,
        );
        let format = self.context.tree_format(repository)?;
        Ok(Box::pin(braid_tree::fold(&ranges, self.context.pool(), &format, onto, changes)).await?.tree)
    }
}

/// Returns the intervals of `paths` in which `tree` has ranges that `other` lacks.
fn unshared(tree: &Metarange, other: &Metarange, paths: &PathSet) -> Vec<(Bytes, Bytes)> {
    let others: HashSet<_> = other.ranges().iter().map(|range| range.id).collect();
    let mut intervals = Vec::new();
    for run in tree.ranges().split(|range: &RangeDescriptor| others.contains(&range.id)) {
        if let (Some(first), Some(last)) = (run.first(), run.last()) {
            intervals.extend(paths.between(&first.min_key, &key_after(&last.max_key)));
        }
    }
    intervals
}

fn records(ranges: &Arc<dyn RangeStore>, tree: TreeId, intervals: Vec<(Bytes, Bytes)>) -> Records {
    let mut cursor = TreeCursor::new(Arc::clone(ranges), tree);
    Box::pin(try_stream! {
        for (from, until) in intervals {
            cursor.expect(Wanted { end: Some(until.clone()), ..Wanted::default() });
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
