//! Blocks from the object store.

use std::ops::Range;

use braid_objects::{ByteStream, ObjectError, Stores, split_address};
use braid_types::{Code, Error};
use bytes::{Bytes, BytesMut};
use futures::{StreamExt, stream};

use super::object::{BLOCK_BYTES, DataObject};
use super::worker::{Block, Blocks};

/// Streams blocks of an object with one request.
pub(super) async fn read_blocks(
    stores: &dyn Stores,
    object: &DataObject,
    blocks: &Range<u64>,
) -> Result<Blocks, Error> {
    let address = &object.address;
    let out_of_reach = || {
        let message = format!("physical address '{address}' is not in a storage that this worker reaches");
        Error::new(Code::InvalidArgument, address, message)
    };
    let (bucket, key) = split_address(address).ok_or_else(out_of_reach)?;
    let store = stores.open(&bucket.parse().map_err(|_| out_of_reach())?).map_err(|_| out_of_reach())?;
    let span = object.span(blocks);
    let reading = store.read(key, Some(span.clone().into())).await.map_err(|error| error.about(address))?;
    let may_keep = object.check(&reading.meta)?;
    let body = Body {
        address: address.clone(),
        chunks: reading.body,
        held: Bytes::new(),
        left: span.end - span.start,
    };
    let blocks = stream::try_unfold(body, move |mut body| async move {
        Ok(body.next_block().await?.map(|content| (Block { content, may_keep }, body)))
    });
    Ok(blocks.boxed())
}

/// A response of the store, which is cut into blocks.
struct Body {
    address: String,
    chunks: ByteStream<ObjectError>,
    /// What came beyond the last block.
    held: Bytes,
    left: u64,
}

impl Body {
    async fn next_block(&mut self) -> Result<Option<Bytes>, Error> {
        let bytes = self.left.min(BLOCK_BYTES) as usize;
        if bytes == 0 {
            return Ok(None);
        }
        let mut block = BytesMut::with_capacity(bytes);
        while block.len() < bytes {
            if self.held.is_empty() {
                self.held = self.next_chunk().await?.ok_or_else(|| self.wrong_length())?;
            }
            block.extend_from_slice(&self.held.split_to(self.held.len().min(bytes - block.len())));
        }
        self.left -= bytes as u64;
        if self.left == 0 {
            self.end().await?;
        }
        Ok(Some(block.freeze()))
    }

    /// Reads to the end of the response: only then can its connection be used again.
    async fn end(&mut self) -> Result<(), Error> {
        while self.held.is_empty() {
            let Some(chunk) = self.next_chunk().await? else { return Ok(()) };
            self.held = chunk;
        }
        Err(self.wrong_length())
    }

    async fn next_chunk(&mut self) -> Result<Option<Bytes>, Error> {
        self.chunks.next().await.transpose().map_err(|error| error.about(&self.address))
    }

    fn wrong_length(&self) -> Error {
        let message = format!("the object store sent more or less of '{}' than was asked for", self.address);
        Error::new(Code::Unavailable, &self.address, message)
    }
}
