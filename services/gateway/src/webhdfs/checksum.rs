//! File checksums, equal to those of an HDFS with default settings: the MD5 of each block's MD5 of its chunks' CRC32Cs.
//!
//! No object store keeps that, so the file is read.

use std::sync::Arc;

use axum::body::Body;
use braid_metadata::{ObjectData, Service};
use braid_resources::memory_cache::Cache;
use braid_types::{Entry, Error};
use futures::{TryStreamExt, stream};
use md5::{Digest, Md5};
use serde_json::json;

use super::error::Exception;
use super::list::as_json;
use super::status::BLOCK_BYTES;
use super::{Answer, Call};

const CHUNK_BYTES: u64 = 512;

/// Number of checksums that are remembered, and the size of the smallest file that is worth it.
const REMEMBERED: u64 = 4096;
const REMEMBERED_FROM_BYTES: u64 = 1 << 20;

/// What the names of DistCp's unfinished copies contain.
const UNFINISHED_COPIES: [&str; 2] = [".distcp.tmp.", ".____distcpSplit____"];

/// Recent responses, by the address, the size and the ETag of the data.
#[derive(Clone)]
pub(super) struct Checksums(Arc<Cache<DataId, String>>);

type DataId = (String, u64, String);

fn id_of(entry: &Entry) -> DataId {
    (entry.address.clone(), entry.size, entry.checksum.clone())
}

impl Checksums {
    pub(super) fn new() -> Self {
        Self(Arc::new(Cache::new(REMEMBERED)))
    }

    /// Returns the response for a file whose bytes have all been hashed.
    fn finish(&self, entry: &Entry, hasher: FileHasher) -> String {
        let response = hasher.finish();
        if entry.size >= REMEMBERED_FROM_BYTES {
            self.0.insert(id_of(entry), response.clone());
        }
        response
    }
}

#[derive(Default)]
struct FileHasher {
    length: u64,
    chunk: u32,
    block: Md5,
    /// The MD5s of the finished blocks.
    blocks: Vec<u8>,
}

impl FileHasher {
    fn update(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            if self.length > 0 && self.length.is_multiple_of(CHUNK_BYTES) {
                self.end_chunk(self.length.is_multiple_of(BLOCK_BYTES));
            }
            let (fitting, rest) =
                bytes.split_at(bytes.len().min((CHUNK_BYTES - self.length % CHUNK_BYTES) as usize));
            self.chunk = crc32c::crc32c_append(self.chunk, fitting);
            self.length += fitting.len() as u64;
            bytes = rest;
        }
    }

    fn end_chunk(&mut self, ends_block: bool) {
        self.block.update(std::mem::take(&mut self.chunk).to_be_bytes());
        if ends_block {
            self.blocks.extend_from_slice(&std::mem::take(&mut self.block).finalize());
        }
    }

    fn finish(mut self) -> String {
        if self.length > 0 {
            self.end_chunk(true);
        }
        // HDFS hashes its whole buffer, which begins with 32 bytes and doubles.
        self.blocks.resize(self.blocks.len().next_power_of_two().max(32), 0);
        let (chunk, crc) = if self.length == 0 { (0, "CRC32") } else { (CHUNK_BYTES, "CRC32C") };
        let chunks = if self.length > BLOCK_BYTES { BLOCK_BYTES / CHUNK_BYTES } else { 0 };
        let bytes = format!("{chunk:08x}{chunks:016x}{}", hex::encode(Md5::digest(&self.blocks)));
        let algorithm = format!("MD5-of-{chunks}MD5-of-{chunk}{crc}");
        json!({"FileChecksum": {"algorithm": algorithm, "length": bytes.len() / 2, "bytes": bytes}})
            .to_string()
    }
}

impl Call {
    pub(super) async fn checksum(&self) -> Answer {
        let data = self.service.call(Service::read_object, self.location.object()?).await?;
        // DistCp would fail every copy from an HDFS with other settings. After an `IOException` it compares only the lengths.
        let name = data.object.path.as_str().rsplit('/').next().unwrap_or_default();
        if UNFINISHED_COPIES.iter().any(|part| name.contains(part)) {
            return Err(Exception::io("Braid computes no checksum of DistCp's temporary files"));
        }
        Ok(as_json(match self.checksums.0.get(&id_of(&data.object.entry)) {
            Some(known) => known.into(),
            None => compute(data, self.checksums.clone()).await?,
        }))
    }
}

/// Sends a space after each block, which keeps the client from timing out, and then the response. An error ends the connection.
async fn compute(data: ObjectData, checksums: Checksums) -> Result<Body, Error> {
    let chunks = data.read_for_copy(None).await.map_err(|error| error.about(data.object.path.as_str()))?;
    let start = Some((chunks, FileHasher::default(), data.object, checksums));
    Ok(Body::from_stream(stream::try_unfold(start, |state| async move {
        let Some((mut chunks, mut hasher, object, checksums)) = state else { return Ok::<_, Error>(None) };
        let blocks = hasher.blocks.len();
        while hasher.blocks.len() == blocks {
            match chunks.try_next().await.map_err(|error| error.about(object.path.as_str()))? {
                Some(bytes) => hasher.update(&bytes),
                None => return Ok(Some((checksums.finish(&object.entry, hasher), None))),
            }
        }
        Ok(Some((" ".to_owned(), Some((chunks, hasher, object, checksums)))))
    })))
}
