//! Blocks from the object store.

use std::ops::Range;
use std::sync::Arc;

use braid_objects::{ObjectStore, Stores, split_address};
use braid_types::{Code, Error};
use bytes::Bytes;
use futures::{StreamExt, stream};

use super::object::{BLOCK_BYTES, DataObject};
use super::worker::{Block, Blocks};
use crate::stored_data::StoredData;

/// Reads blocks of an object. None is returned before all are checked.
pub(super) async fn read_blocks(
    stores: &dyn Stores,
    object: &DataObject,
    blocks: &Range<u64>,
) -> Result<Blocks, Error> {
    let (store, key) = locate(stores, &object.address)?;
    let data = StoredData::new(store, key, object.recorded(), &object.address);
    let read = data.read(object.span(blocks)).await.map_err(|error| error.about(&object.address))?;
    let contents: Vec<Bytes> =
        read.bytes.chunks(BLOCK_BYTES as usize).map(|block| read.bytes.slice_ref(block)).collect();
    let may_keep = read.may_cache;
    Ok(stream::iter(contents).map(move |content| Ok(Block { content, may_keep })).boxed())
}

/// Returns the store and the key of a physical address.
fn locate(stores: &dyn Stores, address: &str) -> Result<(Arc<dyn ObjectStore>, String), Error> {
    let out_of_reach = || {
        let message = format!("physical address '{address}' is not in a storage that this worker reaches");
        Error::new(Code::InvalidArgument, address, message)
    };
    let (bucket, key) = split_address(address).ok_or_else(out_of_reach)?;
    Ok((
        stores.open(&bucket.parse().map_err(|_| out_of_reach())?).map_err(|_| out_of_reach())?,
        key.into_owned(),
    ))
}
