//! Read-ahead for a listing of large directories.
//!
//! Such a listing jumps over whole ranges from one directory to the next. The metarange tells where it will land, so those
//! ranges are opened concurrently.

use std::iter;
use std::sync::Arc;

use braid_sstable::{DataBlock, TableIndex};
use bytes::Bytes;
use futures::future;

use crate::list::common_prefix;
use crate::pages::Leaf;
use crate::range_file::{index_described, read_blocks};
use crate::{ListQuery, Metarange, RangeStore, TreeError, prefix_end};

/// Maximum number of ranges that are opened ahead of the current one.
pub(crate) const AHEAD: usize = 16;

/// The index of a range in the metarange, and the key that is sought there.
pub(crate) type Target = (usize, Bytes);

/// A range's index, and the block that has a target's key.
pub(crate) struct Landing {
    pub(crate) place: usize,
    pub(crate) index: Arc<TableIndex>,
    pub(crate) first_block: usize,
    pub(crate) blocks: Vec<DataBlock>,
}

/// Returns the targets of the jumps that follow the range at `place`. At most `short_jumps` of them lead just to the next range:
/// a range of small directories may complete the page.
pub(crate) fn targets(
    metarange: &Metarange,
    place: usize,
    query: &ListQuery,
    mut short_jumps: usize,
) -> impl Iterator<Item = Target> {
    let mut after = move |place: usize| {
        let key = prefix_end(&common_prefix(metarange.children().get(place)?.max_key(), query)?)?;
        let next = metarange.position(&key);
        short_jumps = short_jumps.checked_sub((next == place + 1).into())?;
        Some((next, key))
    };
    iter::successors(after(place), move |(place, _)| after(*place)).take(AHEAD.min(query.limit))
}

/// Opens the range that is needed now, and those ahead. One ahead that fails is left out, as the page may end before it.
pub(crate) async fn open(
    store: &dyn RangeStore,
    metarange: &Metarange,
    now: Target,
    ahead: Vec<Target>,
) -> Result<(Landing, Vec<Landing>), TreeError> {
    let land = |target| land(store, metarange, target);
    let (now, ahead) = future::join(land(now), future::join_all(ahead.into_iter().map(land))).await;
    Ok((now?, ahead.into_iter().flatten().collect()))
}

/// Loads the next `most` targets of a listing into the store's cache, from its jump to `key` in `leaf` on. They can be in as many
/// pages. Errors are left to the reads that need these files.
pub(crate) async fn prefetch(
    store: &dyn RangeStore,
    top: Arc<Metarange>,
    (leaf, key): (&Leaf, Bytes),
    query: &ListQuery,
    most: usize,
) {
    let Some(parent) = &leaf.parent else { return };
    let from = |file: &Metarange, key: Bytes| -> Vec<Target> {
        let place = file.position(&key);
        let all = iter::once((place, key)).chain(targets(file, place, query, most));
        all.take_while(|(place, _)| *place < file.children().len()).take(most).collect()
    };
    let keys: Vec<_> = from(parent, key).into_iter().map(|(_, key)| key).collect();
    let Ok(leaves) = Leaf::open(store, top, &keys).await else { return };
    let mut landings = Vec::new();
    for (leaf, key) in leaves.iter().zip(keys) {
        landings.extend(from(&leaf.file, key).into_iter().map(|target| land(store, &leaf.file, target)));
    }
    landings.truncate(most);
    future::join_all(landings).await;
}

async fn land(
    store: &dyn RangeStore,
    metarange: &Metarange,
    (place, key): Target,
) -> Result<Landing, TreeError> {
    let range = metarange.range(place).expect("a target is a range of this file");
    let index = index_described(store, range).await?;
    let first_block = index.find(&key).ok_or_else(|| TreeError::ends_early(range.id))?;
    let blocks = read_blocks(store, &range.id, &index, first_block..first_block + 1).await?;
    Ok(Landing { place, index, first_block, blocks })
}
