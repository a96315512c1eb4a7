//! Writing consecutive bytes of a download at their place in its file, on another thread.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::FutureExt;
use tokio::io::AsyncWrite;
use tokio::task::{JoinHandle, spawn_blocking};

use super::blocks::{BLOCK_CRC, BlockRecord};

/// A position in the file of a download. If the file has a record, each block that is completed goes into it.
#[derive(Debug, Clone)]
pub(super) struct FileWriter {
    file: Arc<File>,
    record: Option<BlockRecord>,
    offset: u64,
    /// The CRC of the current block so far.
    crc: Box<crc_fast::Digest>,
}

impl FileWriter {
    pub(super) fn new(file: Arc<File>, record: Option<BlockRecord>) -> Self {
        Self { file, record, offset: 0, crc: Box::new(crc_fast::Digest::new(BLOCK_CRC)) }
    }

    /// Returns the last offset up to `offset` at which a writer may start.
    pub(super) fn align(&self, offset: u64) -> u64 {
        self.record.as_ref().map_or(offset, |record| offset - offset % record.block_bytes)
    }

    /// Returns a writer that starts at an [aligned](Self::align) offset.
    pub(super) fn start_at(&self, offset: u64) -> Self {
        Self { offset, ..Self::new(Arc::clone(&self.file), self.record.clone()) }
    }

    /// Starts to write a chunk, which must end within the object. The task returns the writer for what follows.
    pub(super) fn spawn_write(&self, chunk: Bytes) -> JoinHandle<io::Result<Self>> {
        let mut writer = self.clone();
        spawn_blocking(move || writer.write(&chunk).map(|()| writer))
    }

    fn write(&mut self, mut chunk: &[u8]) -> io::Result<()> {
        self.file.write_all_at(chunk, self.offset)?;
        let Some(record) = &self.record else {
            self.offset += chunk.len() as u64;
            return Ok(());
        };
        while !chunk.is_empty() {
            let block = record.find_block(self.offset);
            assert!(self.offset < block.end, "a download has no more bytes than its object");
            let (now, later) = chunk.split_at(chunk.len().min((block.end - self.offset) as usize));
            crc_fast::Digest::update(&mut self.crc, now);
            self.offset += now.len() as u64;
            chunk = later;
            if self.offset == block.end {
                record.write_crc(&block, crc_fast::Digest::finalize_reset(&mut self.crc))?;
            }
        }
        Ok(())
    }
}

/// A [`FileWriter`] as the sink of a download that comes in order.
pub(super) struct FileSink {
    writer: FileWriter,
    pending: Option<JoinHandle<io::Result<FileWriter>>>,
}

impl FileSink {
    pub(super) fn new(writer: FileWriter) -> Self {
        Self { writer, pending: None }
    }
}

impl AsyncWrite for FileSink {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        data: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(context))?;
        let pending = self.writer.spawn_write(Bytes::copy_from_slice(data));
        self.pending = Some(pending);
        Poll::Ready(Ok(data.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if let Some(pending) = &mut self.pending {
            let written = ready!(pending.poll_unpin(context));
            self.pending = None;
            self.writer = written.map_err(io::Error::other).flatten()?;
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}
