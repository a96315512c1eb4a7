//! Blocks from the object store.

use std::ops::Range;
use std::sync::Arc;

use braid_objects::{ByteStream, ObjectError, ObjectStore, Stores, split_address};
use braid_types::{Code, Error, second_read};
use bytes::{Bytes, BytesMut};
use futures::future::{join, try_join_all};
use futures::{StreamExt, TryFutureExt, stream};
use md5::{Digest, Md5};

use super::object::{BLOCK_BYTES, DataObject};
use super::worker::{Block, Blocks};

/// Reads blocks of an object. Damage on the way would stay in the cache, and stores have no checksums of ranges. So the blocks
/// must be the whole object and have its MD5, or be read alike again.
pub(super) async fn read_blocks(
    stores: &dyn Stores,
    object: &DataObject,
    blocks: &Range<u64>,
) -> Result<Blocks, Error> {
    let (store, key) = locate(stores, &object.address)?;
    let (span, ranges) = (object.span(blocks), second_read::ranges(&object.span(blocks), object.size));
    let once = read_once(&*store, key, object, &span);
    let again = || {
        let reads: Vec<_> = ranges.iter().map(|range| store.get(key, Some(range.clone().into()))).collect();
        try_join_all(reads).map_err(|error| error.about(&object.address))
    };
    let ((contents, may_keep), second) = if span == (0..object.size) && !object.checksum.contains('-') {
        let first = once.await?;
        let md5 = first.0.iter().fold(Md5::new(), Md5::chain_update).finalize();
        (first, if hex::encode(md5) == object.checksum { Vec::new() } else { again().await? })
    } else {
        // The first read knows whether the object was replaced, so its error comes first.
        let (first, second) = join(once, again()).await;
        (first?, second?)
    };
    let is_alike = |(number, content): (u64, &Bytes)| {
        let block = object.span(&(number..number + 1));
        ranges
            .iter()
            .zip(&second)
            .all(|(range, data)| second_read::are_alike((&block, content), (range, data)))
    };
    if !blocks.clone().zip(&contents).all(is_alike) {
        let message = format!("the object store sent other bytes of '{}' each time", object.address);
        return Err(Error::new(Code::Unavailable, &object.address, message));
    }
    Ok(stream::iter(contents).map(move |content| Ok(Block { content, may_keep })).boxed())
}

/// Returns the store and the key of a physical address.
fn locate<'a>(stores: &dyn Stores, address: &'a str) -> Result<(Arc<dyn ObjectStore>, &'a str), Error> {
    let out_of_reach = || {
        let message = format!("physical address '{address}' is not in a storage that this worker reaches");
        Error::new(Code::InvalidArgument, address, message)
    };
    let (bucket, key) = split_address(address).ok_or_else(out_of_reach)?;
    Ok((stores.open(&bucket.parse().map_err(|_| out_of_reach())?).map_err(|_| out_of_reach())?, key))
}

/// Reads blocks with one request. Also returns whether they may be kept.
async fn read_once(
    store: &dyn ObjectStore,
    key: &str,
    object: &DataObject,
    span: &Range<u64>,
) -> Result<(Vec<Bytes>, bool), Error> {
    let address = &object.address;
    let reading = store.read(key, Some(span.clone().into())).await.map_err(|error| error.about(address))?;
    let may_keep = object.check(&reading.meta)?;
    let mut body = Body {
        address: address.clone(),
        chunks: reading.body,
        held: Bytes::new(),
        left: span.end - span.start,
    };
    let mut contents = Vec::new();
    while let Some(content) = body.next_block().await? {
        contents.push(content);
    }
    Ok((contents, may_keep))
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
