//! Replacing key intervals of a tree by those of other trees, without reading the ranges inside them.

use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;
use futures::future::{self, FutureExt};
use futures::stream;

use crate::fold::{Assembly, Piece, Reused, Segment};
use crate::limits::Limits;
use crate::pages::Leaves;
use crate::run::Bounds;
use crate::{
    Cursor, Folded, Pool, RangeStore, Ranges, TreeCursor, TreeError, TreeFormat, TreeId, key_after, open_tree,
};

/// Adds the records of `inserted` to `base`, with the same result as a [`fold`](crate::fold()) of them. Only the ranges
/// where the two trees meet are read and written; the summary counts no paths.
///
/// Returns `None` if `base` has a key from the first to the last key of `inserted`.
///
/// # Errors
/// Those of the store.
#[boxed]
pub async fn insert_tree(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    base: TreeId,
    inserted: TreeId,
) -> Result<Option<Folded>, TreeError> {
    let (_, new) = future::try_join(open_tree(&**store, base), open_tree(&**store, inserted)).await?;
    let mut parts = Vec::new();
    if let (Some(first), Some(last)) = (new.children().first(), new.children().last()) {
        let mut cursor = TreeCursor::new(Arc::clone(store), base);
        cursor.seek(first.min_key()).await?;
        if cursor.next().await?.is_some_and(|next| next.key <= last.max_key()) {
            return Ok(None);
        }
        parts.push((
            Bounds { from: Some(first.min_key().clone()), until: Some(key_after(last.max_key())) },
            inserted,
        ));
    }
    splice(store, pool, format, base, &parts).await.map(Some)
}

/// For each part, replaces the records of `base` within the bounds by those that the part's tree has there. The result is that of
/// a [`fold`](crate::fold()), but only the ranges at the bounds are read and written, and the summary counts no paths.
///
/// # Errors
/// [`TreeError::Unordered`] unless the bounds ascend without overlapping, and errors of the store.
#[boxed]
pub async fn splice(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    base: TreeId,
    parts: &[(Bounds, TreeId)],
) -> Result<Folded, TreeError> {
    let (ends, top) = (ordered_ends(parts)?, open_tree(&**store, base).await?);
    let old = Leaves::open(&**store, &top, &ends).await?;
    let mut assembly = Assembly::new(store, pool, format, (base, top), Limits::of_fold(pool));
    let mut replaced = 0;
    for (index, (bounds, tree)) in parts.iter().enumerate() {
        let next = parts.get(index + 1).map(|(next, _)| next.from.clone().unwrap_or_default());
        let segment = segment(&old, replaced, bounds, next, taken(&**store, *tree, bounds).await?);
        replaced = segment.base.end;
        assembly.add_all(stream::iter([Ok(future::ok(segment.into()).boxed())])).await?;
    }
    Ok(assembly.finish(0).await?.expect("a splice has no conflicts"))
}

/// Returns the keys of all bounds, and checks their order.
fn ordered_ends(parts: &[(Bounds, TreeId)]) -> Result<Vec<Bytes>, TreeError> {
    let ends = parts
        .iter()
        .flat_map(|(bounds, _)| [Some(bounds.from.clone().unwrap_or_default()), bounds.until.clone()]);
    let ends: Vec<_> = ends.collect();
    for pair in ends.windows(2) {
        if let [previous, Some(key)] = pair
            && previous.as_ref().is_none_or(|previous| previous > key)
        {
            return Err(TreeError::Unordered {
                previous: previous.clone().unwrap_or_default(),
                key: key.clone(),
            });
        }
    }
    Ok(ends.into_iter().flatten().collect())
}

/// Returns a tree's ranges, cut to the bounds.
async fn taken(store: &dyn RangeStore, tree: TreeId, bounds: &Bounds) -> Result<Vec<Piece>, TreeError> {
    let (mut ranges, mut pieces) = (Ranges::open(store, tree, bounds.clone()).await?, Vec::new());
    while let Some(range) = ranges.next(store).await? {
        let part = bounds.within(&range);
        pieces.push(Piece::Reused(Reused { range, is_last: ranges.is_at_end(), is_taken: true, part }));
    }
    Ok(pieces)
}

/// Puts new pieces between what remains of the old ranges at the bounds. Earlier segments have dealt with `replaced` ranges, and
/// the next one starts at the key `next`.
fn segment(old: &Leaves, replaced: usize, bounds: &Bounds, next: Option<Bytes>, new: Vec<Piece>) -> Segment {
    let remains = |at: usize, from, until| {
        let part = Bounds { from, until }.within(&old[at]);
        Piece::Reused(Reused { part, ..Reused::whole(old[at].clone(), at + 1 == old.len()) })
    };
    let is_cut = |at: usize, key: &Option<Bytes>| {
        old.get(at).zip(key.as_ref()).is_some_and(|(range, key)| range.min_key < key)
    };
    let start = bounds.from.as_ref().map_or(0, |from| old.position(from));
    let end = bounds.until.as_ref().map_or(old.len(), |until| old.position(until));
    let before =
        (start >= replaced && is_cut(start, &bounds.from)).then(|| remains(start, None, bounds.from.clone()));
    let after = is_cut(end, &bounds.until).then(|| remains(end, bounds.until.clone(), next));
    let base = start..end + usize::from(after.is_some());
    Segment { base, pieces: before.into_iter().chain(new).chain(after).collect(), ..Segment::default() }
}
