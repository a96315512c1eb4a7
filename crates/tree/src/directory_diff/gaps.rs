//! Ranges that lie between two neighboring keys of the other tree, as those of a deleted or an added directory do.
//!
//! By their descriptors they overlap the range that has those two keys. Once that one is read, they are known to differ in all paths.

use std::ops::Range;

use futures::future::try_join_all;

use crate::range_file::open_described;
use crate::run::{Bounds, Opened, Run};
use crate::{RangeDescriptor, RangeStore, TreeError};

/// Returns a range of `outer` that spans several of `inner`, and their indices.
pub(super) fn spanning(
    outer: &[RangeDescriptor],
    inner: &[RangeDescriptor],
) -> Option<(RangeDescriptor, Range<usize>)> {
    let spans = outer.iter().map(|range| {
        let first = inner.partition_point(|other| other.min_key <= range.min_key);
        (range, first..inner.partition_point(|other| other.max_key < range.max_key))
    });
    let (range, spanned) = spans.max_by_key(|(_, spanned)| spanned.len())?;
    (spanned.len() > 1).then(|| (range.clone(), spanned))
}

/// Returns whether `outer` has no key from the first to the last of `range`.
pub(super) fn is_in_gap(outer: &Opened, range: &RangeDescriptor) -> Result<bool, TreeError> {
    let mut run = Run::new(vec![outer.clone()], Bounds { from: Some(range.min_key.clone()), until: None });
    Ok(!run.advance()? || run.key().is_some_and(|key| key > &range.max_key[..]))
}

/// Opens ranges concurrently. One of them may be open already.
pub(super) async fn open_all(
    store: &dyn RangeStore,
    ranges: Vec<RangeDescriptor>,
    open: &Opened,
) -> Result<Vec<Opened>, TreeError> {
    try_join_all(ranges.into_iter().map(|range| async move {
        let table = if range.id == open.range.id {
            open.table.clone()
        } else {
            open_described(store, &range).await?
        };
        Ok(Opened { range, table })
    }))
    .await
}
