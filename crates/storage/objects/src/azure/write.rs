//! Writing blobs: in one request, or as blocks that a last request commits. Azure checks the MD5 of every body.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_boxed::boxed;
use bytes::Bytes;
use futures::TryStreamExt;
use http::Method;
use md5::{Digest, Md5};

use super::account::Request;
use super::blob::{PARTS_TAG, WRITER, header, quoted};
use super::container::{Container, unless_absent};
use super::error::malformed;
use crate::{ByteStream, ObjectError, PartBuffer, PutResult};

/// The most blocks that a blob can have.
pub(super) const MAX_BLOCKS: u64 = 50_000;
/// The size of a block, unless a stream of known length needs larger ones.
const BLOCK_BYTES: u64 = 8 << 20;

/// What a write does besides setting the content.
pub(super) struct Write<'a> {
    pub(super) blob: &'a str,
    content_type: Option<String>,
    /// The write tag that the blob must have, or `None` if it must be absent; and the id by which the write is recognized.
    condition: Option<(Option<String>, String)>,
    /// The entity tag, if it is not the MD5.
    pub(super) parts_tag: Option<String>,
    pub(super) metadata: Vec<(&'static str, String)>,
}

impl<'a> Write<'a> {
    pub(super) fn of(blob: &'a str, content_type: Option<String>) -> Self {
        Self { blob, content_type, condition: None, parts_tag: None, metadata: Vec::new() }
    }

    /// Lets it replace only the blob with this write tag, or none.
    pub(super) fn replacing(self, write_tag: Option<String>, writer: String) -> Self {
        Self { condition: Some((write_tag, writer)), ..self }
    }

    fn headers(&self) -> Vec<(&'static str, String)> {
        let mut headers = self.metadata.clone();
        // Entries have their own type, and URLs override the blob's, so one that Azure cannot store is left out.
        let content_type =
            self.content_type.clone().filter(|kind| kind.is_ascii() && !kind.trim().is_empty());
        headers.extend(content_type.map(|kind| ("x-ms-blob-content-type", kind)));
        headers.extend(self.parts_tag.clone().map(|tag| (PARTS_TAG, tag)));
        if let Some((write_tag, writer)) = &self.condition {
            headers.push((WRITER, writer.clone()));
            headers.push(
                write_tag
                    .as_deref()
                    .map_or(("if-none-match", "*".to_owned()), |tag| ("if-match", quoted(tag))),
            );
        }
        headers
    }
}

/// Returns the id of the block that `text` stands for. All ids of a blob must have one length.
pub(super) fn block_id(text: &str) -> String {
    STANDARD.encode(hex::encode(Md5::digest(text)))
}

/// The blocks that a stream has written so far.
struct Blocks<'a> {
    container: &'a Container,
    blob: &'a str,
    /// It keeps the ids apart from those of other writers.
    writer: String,
    ids: Vec<String>,
    md5: Md5,
}

impl Blocks<'_> {
    async fn put(&mut self, block: Bytes) -> Result<(), ObjectError> {
        if self.ids.len() as u64 == MAX_BLOCKS {
            let rule = "a stream of unknown length can have at most 390 GiB: give its length, or send parts";
            return Err(ObjectError::InvalidRequest { key: self.blob.to_owned(), rule: rule.to_owned() });
        }
        self.md5.update(&block);
        let (id, md5) =
            (block_id(&format!("{}{}", self.writer, self.ids.len())), STANDARD.encode(Md5::digest(&block)));
        let request = self.container.block_request(self.blob, &id).header("content-md5", md5).body(block);
        self.container.account.call(&request).await?;
        self.ids.push(id);
        Ok(())
    }
}

#[boxed]
impl Container {
    /// Writes a blob in one request.
    pub(super) async fn put_blob(&self, write: &Write<'_>, body: Bytes) -> Result<PutResult, ObjectError> {
        let md5 = Md5::digest(&body);
        let request = self.request(Method::PUT, write.blob).header("x-ms-blob-type", "BlockBlob");
        self.publish(write, request.header("content-md5", STANDARD.encode(md5)).body(body)).await?;
        Ok(PutResult { etag: hex::encode(md5) })
    }

    /// Writes a blob from a stream. If that fails, Azure drops its blocks after a week.
    pub(super) async fn put_stream(
        &self,
        write: &Write<'_>,
        mut chunks: ByteStream<ObjectError>,
        length: Option<u64>,
    ) -> Result<PutResult, ObjectError> {
        let block_bytes =
            length.map_or(BLOCK_BYTES, |length| BLOCK_BYTES.max(length.div_ceil(MAX_BLOCKS)).min(length));
        let mut buffer =
            PartBuffer::new(write.blob, usize::try_from(block_bytes.max(1)).unwrap_or(usize::MAX));
        let mut blocks = Blocks {
            container: self,
            blob: write.blob,
            writer: self.new_id(),
            ids: Vec::new(),
            md5: Md5::new(),
        };
        while let Some(mut chunk) = chunks.try_next().await? {
            while !chunk.is_empty() {
                if buffer.room() == 0 {
                    blocks.put(buffer.take().await?).await?;
                }
                buffer.push(&chunk.split_to(chunk.len().min(buffer.room()))).await?;
            }
        }
        let last = buffer.take().await?;
        // Put Blob always stores the MD5, which would hide the tag of the parts.
        if blocks.ids.is_empty() && write.parts_tag.is_none() {
            return self.put_blob(write, last).await;
        }
        if !last.is_empty() {
            blocks.put(last).await?;
        }
        self.commit(write, &blocks.ids, write.parts_tag.is_none().then(|| blocks.md5.finalize().into())).await
    }

    /// Makes blocks the content of their blob.
    pub(super) async fn commit(
        &self,
        write: &Write<'_>,
        blocks: &[String],
        md5: Option<[u8; 16]>,
    ) -> Result<PutResult, ObjectError> {
        // `Latest` also finds a block that an attempt without a response has committed.
        let list: String = blocks.iter().flat_map(|id| ["<Latest>", id, "</Latest>"]).collect();
        let body = format!(r#"<?xml version="1.0" encoding="utf-8"?><BlockList>{list}</BlockList>"#);
        let request = self.request(Method::PUT, write.blob).query("comp", "blocklist").body(body.into());
        let request = request.headers(md5.map(|md5| ("x-ms-blob-content-md5", STANDARD.encode(md5))));
        let write_tag = self.publish(write, request).await?;
        Ok(PutResult { etag: md5.map(hex::encode).or_else(|| write.parts_tag.clone()).unwrap_or(write_tag) })
    }

    /// Sends the request that makes a blob visible, and returns its write tag.
    async fn publish(&self, write: &Write<'_>, request: Request<'_>) -> Result<String, ObjectError> {
        let (key, request) = (write.blob.to_owned(), request.headers(write.headers()));
        let (expected, writer) = match (self.account.call(&request).await, &write.condition) {
            (Err(ObjectError::AlreadyExists { .. } | ObjectError::Changed { .. }), Some(condition)) => {
                condition
            }
            (answer, _) => {
                let etag = header(&answer?.headers, "etag").map(|etag| etag.trim_matches('"').to_owned());
                return etag.ok_or_else(|| malformed(&key, "a write has no ETag"));
            }
        };
        // The condition may have failed because an earlier attempt succeeded.
        if request.is_unsettled() {
            match unless_absent(self.head_blob(&key).await) {
                Ok(Some((meta, headers))) if header(&headers, WRITER) == Some(writer) => {
                    return Ok(meta.store_etag().to_owned());
                }
                Ok(Some(_)) => {}
                Ok(None) => {
                    return Err(ObjectError::Unknown {
                        key,
                        reason: "it was written and deleted".to_owned(),
                    });
                }
                Err(error) => return Err(ObjectError::Unknown { key, reason: error.to_string() }),
            }
        }
        Err(match expected {
            None => ObjectError::AlreadyExists { key },
            Some(_) => ObjectError::Changed { key, found: None },
        })
    }
}

impl Container {
    pub(super) fn block_request<'a>(&self, blob: &'a str, id: &str) -> Request<'a> {
        self.request(Method::PUT, blob).query("comp", "block").query("blockid", id)
    }
}
