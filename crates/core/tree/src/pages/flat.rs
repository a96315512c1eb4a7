//! The flat copy of a paged tree, which lakeFS reads. It is stored under the root's id, because commit ids contain that id.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::MetarangeId;
use bytes::Bytes;

use super::PageWriter;
use crate::descriptor::Child;
use crate::metarange::{Encoder, read};
use crate::{Bounds, MetarangeKind, Pool, RangeStore, Ranges, TreeError, TreeFormat};

/// Number of descriptors that are encoded at a time.
const BATCH: usize = 4096;

/// Returns one metarange file with all ranges of a tree.
#[boxed]
pub async fn flatten(
    store: &dyn RangeStore,
    pool: &Pool,
    format: &TreeFormat,
    tree: MetarangeId,
) -> Result<Bytes, TreeError> {
    let mut ranges = Ranges::open(store, Some(tree), Bounds::default()).await?;
    let mut encoder = Encoder::new(format.table);
    while !ranges.is_at_end() {
        let mut batch = Vec::new();
        while batch.len() < BATCH
            && let Some(range) = ranges.next(store).await?
        {
            batch.push(Child::Range(range));
        }
        encoder = pool.run(move || encoder.with(&batch)).await;
    }
    Ok(pool.run(move || encoder.finish(MetarangeKind::Flat, &BTreeMap::new()).1).await)
}

/// Writes the pages and the root of a tree from its flat copy.
///
/// # Errors
/// [`TreeError::Corrupt`] if the copy is damaged, or is that of another tree.
#[boxed]
pub async fn unflatten(
    store: &Arc<dyn RangeStore>,
    pool: &Pool,
    format: &TreeFormat,
    tree: MetarangeId,
    copy: Bytes,
) -> Result<(), TreeError> {
    let decoded = pool.run(move || read(MetarangeKind::Flat, copy)).await;
    let (ranges, _) = decoded.map_err(|what| TreeError::corrupt(tree, format!("its flat copy: {what}")))?;
    match PageWriter::new(store, pool, format, None).write(ranges).await? == Some(tree) {
        true => Ok(()),
        false => Err(TreeError::corrupt(tree, "its flat copy lists the ranges of another tree")),
    }
}
