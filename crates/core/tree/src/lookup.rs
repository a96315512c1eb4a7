//! Point lookups.

use braid_boxed::boxed;
use bytes::Bytes;

use crate::descriptor::Child;
use crate::pages::open_page;
use crate::range_file::{index_described, read_blocks};
use crate::{Known, RangeStore, Record, TreeError, TreeId, Value};

/// Finds a path's record. Opens at most one metarange file of each level and one range's index, and reads at most one block.
#[boxed]
pub async fn lookup(store: &dyn RangeStore, tree: TreeId, key: &[u8]) -> Result<Option<Record>, TreeError> {
    let Some(tree) = tree else { return Ok(None) };
    let mut metarange = match store.known(&tree, key).await? {
        Known::Tree(metarange) => metarange,
        Known::Value(value) => {
            return Ok(value.map(|value| Record { key: Bytes::copy_from_slice(key), value }));
        }
    };
    while let Some(Child::Page(page)) = metarange.has_pages().then(|| metarange.covering(key)).flatten() {
        metarange = open_page(store, page).await?;
    }
    let Some(Child::Range(range)) = metarange.covering(key) else {
        return Ok(None);
    };
    let index = index_described(store, range).await?;
    let Some(block) = index.find(key) else {
        return Err(TreeError::ends_early(range.id));
    };
    let blocks = read_blocks(store, &range.id, &index, block..block + 1).await?;
    let value = blocks[0].get(key).map_err(|corruption| TreeError::corruption(range.id, &corruption))?;
    let Some(value) = value else {
        return Ok(None);
    };
    let value = Value::from_bytes(value).map_err(|error| TreeError::corrupt(range.id, error.to_string()))?;
    Ok(Some(Record { key: Bytes::copy_from_slice(key), value }))
}
