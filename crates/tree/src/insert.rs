//! Insertion of a whole tree between two keys of another.

use std::sync::Arc;

use braid_boxed::boxed;
use futures::future::{self, FutureExt};
use futures::stream;

use crate::fold::{Assembly, Piece, Reused, Segment};
use crate::limits::Limits;
use crate::run::Bounds;
use crate::{
    Cursor, Folded, Metarange, Pool, RangeStore, TreeCursor, TreeError, TreeFormat, TreeId, open_tree,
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
    let (old, new) = future::try_join(open_tree(&**store, base), open_tree(&**store, inserted)).await?;
    if let (Some(first), Some(last)) = (new.ranges().first(), new.ranges().last()) {
        let mut cursor = TreeCursor::new(Arc::clone(store), base);
        cursor.seek(&first.min_key).await?;
        if cursor.next().await?.is_some_and(|next| next.key <= last.max_key) {
            return Ok(None);
        }
    }
    let job = future::ok(segment(&old, &new).into()).boxed();
    let mut assembly = Assembly::new(store, pool, format, (base, old), Limits::of_fold(pool));
    assembly.add_all(stream::iter([Ok(job)])).await?;
    Ok(Some(assembly.finish(0).await?.expect("an insertion has no conflicts")))
}

/// Returns the new ranges at their place: between two old ranges, or between two parts of one.
fn segment(old: &Metarange, new: &Metarange) -> Segment {
    let Some(first) = new.ranges().first().map(|range| &range.min_key) else {
        return Segment::default();
    };
    let whole =
        |tree: &Metarange, at: usize| Reused::whole(tree.ranges()[at].clone(), at + 1 == tree.ranges().len());
    let taken = (0..new.ranges().len()).map(|at| Piece::Reused(Reused { is_taken: true, ..whole(new, at) }));
    let at = old.position(first);
    if old.ranges().get(at).is_none_or(|range| range.min_key > first) {
        return Segment { base: at..at, pieces: taken.collect(), ..Segment::default() };
    }
    let part = |from, until| [Piece::Reused(Reused { part: Bounds { from, until }, ..whole(old, at) })];
    let pieces =
        part(None, Some(first.clone())).into_iter().chain(taken).chain(part(Some(first.clone()), None));
    Segment { base: at..at + 1, pieces: pieces.collect(), ..Segment::default() }
}
