//! Making a blob of ranges of others. Azure copies them, or they pass through this process where it cannot.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_boxed::boxed;
use futures::{StreamExt, TryStreamExt, stream};
use http::Method;
use serde::Deserialize;

use super::blob::{header, quoted};
use super::container::{Container, unless_absent};
use super::error::parse_xml;
use super::write::{MAX_BLOCKS, Write, block_id};
use crate::{ByteStream, MAX_PART_NUMBER, ObjectError, ObjectMeta, PutResult};

/// The size of a copied block, unless a blob would then have too many.
const COPIED_BYTES: u64 = 100 << 20;
const COPIES_AT_ONCE: usize = 32;
/// The pause between two looks at a copy that is under way, and the most looks.
const COPY_PAUSE: Duration = Duration::from_millis(500);
const COPY_LOOKS: u32 = 1200;

/// A range of the blob with this name and write tag.
#[derive(Debug, Clone)]
pub(super) struct Piece {
    blob: String,
    write_tag: String,
    range: Range<u64>,
}

impl Piece {
    pub(super) fn of(meta: &ObjectMeta, range: Range<u64>) -> Self {
        Self { blob: meta.key.clone(), write_tag: meta.store_etag().to_owned(), range }
    }

    fn len(&self) -> u64 {
        self.range.end - self.range.start
    }

    /// Depends only on the content, so that another attempt finds the blocks of this one.
    fn block_id(&self) -> String {
        block_id(&format!("{} {} {:?}", self.blob, self.write_tag, self.range))
    }

    /// Makes an error about the source name it.
    fn blamed(&self, error: ObjectError) -> ObjectError {
        match error {
            ObjectError::NotFound { .. } | ObjectError::Changed { .. } => error.renamed(&self.blob),
            other => other,
        }
    }
}

/// Cuts pieces into blocks. Each piece may end with a short one.
fn blocks_of(pieces: &[Piece]) -> Vec<Piece> {
    let total: u64 = pieces.iter().map(Piece::len).sum();
    let size = COPIED_BYTES.max(total.div_ceil(MAX_BLOCKS - u64::from(MAX_PART_NUMBER)));
    let mut blocks = Vec::new();
    for piece in pieces {
        for index in 0..piece.len().div_ceil(size) {
            let start = piece.range.start + index * size;
            blocks.push(Piece { range: start..piece.range.end.min(start + size), ..piece.clone() });
        }
    }
    blocks
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct BlockList {
    uncommitted_blocks: Blocks,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Blocks {
    block: Vec<Block>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Block {
    name: String,
}

#[boxed]
impl Container {
    /// Writes a blob that has these pieces. It appears at once, or not at all.
    pub(super) async fn assemble(
        &self,
        write: &Write<'_>,
        pieces: Vec<Piece>,
    ) -> Result<PutResult, ObjectError> {
        if !self.lacks_block_copies.load(Ordering::Relaxed) {
            match self.copy_blocks(write.blob, blocks_of(&pieces)).await {
                Ok(ids) => return self.commit(write, &ids, None).await,
                Err(ObjectError::Unsupported { .. }) => {
                    self.lacks_block_copies.store(true, Ordering::Relaxed);
                }
                // A firewall can keep the service from reading the source. Blocks that still arrive are never committed.
                Err(error @ (ObjectError::Denied { .. } | ObjectError::Unknown { .. })) => {
                    tracing::debug!(%error, "Azure does not copy blocks");
                }
                Err(error) => return Err(error),
            }
        }
        self.stream_pieces(write, pieces).await
    }

    /// Writes a blob from pieces that pass through this process, which so learns its MD5.
    pub(super) async fn stream_pieces(
        &self,
        write: &Write<'_>,
        mut pieces: Vec<Piece>,
    ) -> Result<PutResult, ObjectError> {
        pieces.retain(|piece| piece.len() > 0);
        let (container, length) = (self.clone(), pieces.iter().map(Piece::len).sum());
        let chunks = stream::iter(pieces).then(move |piece| {
            let container = container.clone();
            async move {
                let reading =
                    container.read_blob(&piece.blob, Some(piece.range.into()), Some(&piece.write_tag));
                reading.await.map(|reading| reading.body)
            }
        });
        self.put_stream(write, ByteStream::new(chunks.try_flatten()), Some(length)).await
    }

    /// Returns the ids of the blocks. A large copy goes on where an attempt that ran out of time has ended.
    async fn copy_blocks(&self, blob: &str, blocks: Vec<Piece>) -> Result<Vec<String>, ObjectError> {
        let ids = blocks.iter().map(Piece::block_id).collect();
        let done =
            if blocks.len() > COPIES_AT_ONCE { self.uncommitted_blocks(blob).await? } else { HashSet::new() };
        let missing = blocks.iter().filter(|block| !done.contains(&block.block_id()));
        let copies: Vec<_> = missing.map(|block| self.copy_block(blob, block)).collect();
        stream::iter(copies).buffer_unordered(COPIES_AT_ONCE).try_collect::<()>().await?;
        Ok(ids)
    }

    async fn copy_block(&self, blob: &str, block: &Piece) -> Result<(), ObjectError> {
        let request = self.block_request(blob, &block.block_id()).moving(block.len());
        let request = request
            .header("x-ms-copy-source", self.source_url(&block.blob).await?)
            .header("x-ms-source-range", format!("bytes={}-{}", block.range.start, block.range.end - 1))
            .header("x-ms-source-if-match", quoted(&block.write_tag));
        self.account.call(&request).await.map(drop).map_err(|error| block.blamed(error))
    }

    async fn uncommitted_blocks(&self, blob: &str) -> Result<HashSet<String>, ObjectError> {
        let request =
            self.request(Method::GET, blob).query("comp", "blocklist").query("blocklisttype", "uncommitted");
        let Some(answer) = unless_absent(self.account.call(&request).await)? else {
            return Ok(HashSet::new());
        };
        let list: BlockList = parse_xml(blob, &answer.body)?;
        Ok(list.uncommitted_blocks.block.into_iter().map(|block| block.name).collect())
    }

    /// Copies a whole blob with its checksum. Within an account, Azure usually finishes before it answers.
    ///
    /// Every reader of the copy is shown its source's URL, so that must have no signature. The key or the identity of the request
    /// covers the source too, but a SAS does not.
    pub(super) async fn copy_blob(&self, source: &ObjectMeta, blob: &str) -> Result<PutResult, ObjectError> {
        let request =
            self.request(Method::PUT, blob).header("x-ms-copy-source", self.unsigned_url(&source.key));
        let request = request.header("x-ms-source-if-match", quoted(source.store_etag()));
        let begun = self.account.call(&request).await;
        let mut headers = begun.map_err(|error| Piece::of(source, 0..0).blamed(error))?.headers;
        for _ in 0..COPY_LOOKS {
            match header(&headers, "x-ms-copy-status") {
                Some("success") => return Ok(PutResult { etag: source.etag.clone() }),
                Some("pending") => tokio::time::sleep(COPY_PAUSE).await,
                _ => break,
            }
            headers = self.head_blob(blob).await?.1;
        }
        let said = ["x-ms-copy-status", "x-ms-copy-status-description"]
            .map(|name| header(&headers, name).unwrap_or_default());
        let reason = format!("the copy has not succeeded: {}", said.join(" ").trim());
        Err(ObjectError::Unknown { key: blob.to_owned(), reason })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_upload_has_no_more_blocks_and_no_larger_ones_than_azure_takes() {
        let part = Piece { blob: String::new(), write_tag: String::new(), range: 0..5000 << 20 };
        let blocks = blocks_of(&vec![part; MAX_PART_NUMBER.into()]);
        assert!(blocks.len() as u64 <= MAX_BLOCKS && blocks.iter().all(|block| block.len() <= 4000 << 20));
        assert_eq!(blocks.iter().map(Piece::len).sum::<u64>(), 50_000_000 << 20);
    }
}
