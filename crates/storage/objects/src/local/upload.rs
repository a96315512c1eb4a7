//! Writing of content to the disk in bounded memory.

use std::io;
use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;
use crc_fast::CrcAlgorithm;
use md5::{Digest, Md5};

use super::blocks::BlockWriter;
use super::error::disk_error;
use super::files::Files;
use super::pins::FileGuard;
use super::record::{FileId, Segment};
use crate::ObjectError;

/// Number of bytes buffered before they are handed to a thread for writing.
pub(super) const GATHER_BYTES: usize = 256 << 10;

/// Content being written to its own file. Dropping this removes the file.
#[derive(Debug)]
pub struct Upload {
    key: String,
    /// A copy, because a chunk can keep a much larger buffer of its connection alive.
    gathered: Vec<u8>,
    /// Size limit in bytes for storing the content in the index.
    small: usize,
    /// Whether anything was handed to the sink.
    has_begun: bool,
    sink: Option<Box<Sink>>,
}

/// Content that is not referenced yet. It is durable unless it is small.
#[derive(Debug)]
pub struct Written {
    /// Content to be stored in the index.
    pub(super) small: Option<Bytes>,
    pub(super) segment: Option<Segment>,
    /// The MD5 of the content.
    pub md5: [u8; 16],
    /// The CRC64NVME of a part.
    pub(super) crc64: Option<u64>,
    /// Its entity tag, if that is not the MD5.
    pub tag: Option<String>,
    pub(super) guard: Option<FileGuard>,
}

#[derive(Debug)]
struct Sink {
    files: Arc<dyn Files>,
    file: FileId,
    guard: FileGuard,
    md5: Md5,
    crc64: Option<crc_fast::Digest>,
    writer: Option<BlockWriter>,
}

impl Upload {
    /// Starts writing content for the object at `key` to the new file of `guard`. No file is created for
    /// content of at most `small` bytes.
    pub(super) fn begin(
        key: &str,
        files: Arc<dyn Files>,
        file: FileId,
        guard: FileGuard,
        small: usize,
    ) -> Self {
        let sink = Sink { files, file, guard, md5: Md5::new(), crc64: None, writer: None };
        let (gathered, has_begun) = (Vec::new(), false);
        Self { key: key.to_owned(), gathered, small, has_begun, sink: Some(Box::new(sink)) }
    }

    /// Also computes the checksum from which that of a multipart object is derived.
    pub(super) fn with_crc64(mut self) -> Self {
        if let Some(sink) = &mut self.sink {
            sink.crc64 = Some(crc_fast::Digest::new(CrcAlgorithm::Crc64Nvme));
        }
        self
    }

    /// Appends content.
    ///
    /// # Errors
    /// [`ObjectError::NoSpace`] or another disk error; nothing more can be appended then.
    #[boxed]
    pub async fn write(&mut self, bytes: Bytes) -> Result<(), ObjectError> {
        if self.gathered.len() + bytes.len() < GATHER_BYTES {
            self.gathered.extend_from_slice(&bytes);
            return Ok(());
        }
        self.has_begun = true;
        let (mut gathered, mut sink) = (std::mem::take(&mut self.gathered), self.take_sink()?);
        let work = move || {
            sink.append(&gathered)?;
            sink.append(&bytes)?;
            gathered.clear();
            Ok((gathered, Some(sink)))
        };
        (self.gathered, self.sink) = on_disk(&self.key, work).await?;
        Ok(())
    }

    /// Makes the content durable in a file of its own.
    async fn finish_file(mut self) -> Result<Written, ObjectError> {
        let gathered = std::mem::take(&mut self.gathered);
        let mut sink = self.take_sink()?;
        on_disk(&self.key, move || {
            sink.append(&gathered)?;
            sink.finish()
        })
        .await
    }

    /// Makes the content durable. Small object content becomes durable later, with the index.
    #[boxed]
    pub async fn finish(mut self) -> Result<Written, ObjectError> {
        if self.has_begun || self.gathered.is_empty() || self.gathered.len() > self.small {
            return self.finish_file().await;
        }
        // No file was created.
        self.take_sink()?.guard.keep();
        let content = Bytes::from(self.gathered);
        let md5 = Md5::digest(&content).into();
        Ok(Written { segment: None, md5, crc64: None, tag: None, guard: None, small: Some(content) })
    }

    fn take_sink(&mut self) -> Result<Box<Sink>, ObjectError> {
        self.sink.take().ok_or_else(|| ObjectError::Io {
            key: self.key.clone(),
            reason: "an earlier write of this content failed".to_owned(),
        })
    }
}

impl Sink {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        self.md5.update(bytes);
        if let Some(crc64) = &mut self.crc64 {
            crc_fast::Digest::update(crc64, bytes);
        }
        self.writer()?.append(bytes)
    }

    /// Returns the file's writer. The file is created on the first byte, so empty content has none.
    fn writer(&mut self) -> io::Result<&mut BlockWriter> {
        if self.writer.is_none() {
            let file = self.files.create(&self.file.temporary_path())?;
            self.writer = Some(BlockWriter::new(file));
        }
        Ok(self.writer.as_mut().expect("it was just made"))
    }

    fn finish(self) -> io::Result<Written> {
        let md5 = self.md5.finalize().into();
        let crc64 = self.crc64.as_ref().map(crc_fast::Digest::finalize);
        let Some(mut writer) = self.writer else {
            self.guard.keep();
            return Ok(Written { small: None, segment: None, md5, crc64, tag: None, guard: None });
        };
        let size = writer.finish()?;
        self.files.rename(&self.file.temporary_path(), &self.file.path())?;
        self.files.sync_dir(&self.file.shard())?;
        let segment = Some(Segment { file: self.file, size });
        Ok(Written { small: None, segment, md5, crc64, tag: None, guard: Some(self.guard) })
    }
}

impl Written {
    pub(super) fn size(&self) -> u64 {
        let small = self.small.as_ref().map_or(0, |small| small.len() as u64);
        self.segment.map_or(small, |segment| segment.size)
    }

    pub(super) fn etag(&self) -> String {
        self.tag.clone().unwrap_or_else(|| hex::encode(self.md5))
    }
}

/// Returns the entity tag of a multipart object, as S3 computes it: the MD5 of the parts' MD5s, and the part
/// count.
pub(super) fn etag_of_parts<'a>(etags: impl ExactSizeIterator<Item = &'a str>) -> String {
    let count = etags.len();
    let mut md5 = Md5::new();
    for etag in etags {
        md5.update(hex::decode(etag).expect("a part's etag is the MD5 we made"));
    }
    format!("{}-{count}", hex::encode(md5.finalize()))
}

/// Runs `work` on a thread that may block.
pub(super) async fn on_disk<T: Send + 'static>(
    key: &str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, ObjectError> {
    let done = tokio::task::spawn_blocking(work).await;
    let stopped = |_| ObjectError::Io { key: key.to_owned(), reason: "the disk thread stopped".to_owned() };
    done.map_err(stopped)?.map_err(|error| disk_error(key, &error))
}
