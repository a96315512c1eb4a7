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
use crate::range_file::{index_described, read_blocks};
use crate::{ListQuery, Metarange, RangeStore, TreeError, prefix_end};

/// Maximum number of ranges that are opened ahead of the current one.
const AHEAD: usize = 16;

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
        let key = prefix_end(&common_prefix(&metarange.ranges().get(place)?.max_key, query)?)?;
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

async fn land(
    store: &dyn RangeStore,
    metarange: &Metarange,
    (place, key): Target,
) -> Result<Landing, TreeError> {
    let range = &metarange.ranges()[place];
    let index = index_described(store, range).await?;
    let first_block = index.find(&key).ok_or_else(|| TreeError::ends_early(range.id))?;
    let blocks = read_blocks(store, &range.id, &index, first_block..first_block + 1).await?;
    Ok(Landing { place, index, first_block, blocks })
}
