//! A file whose bytes come from the server.

use std::io::{self, Read, stdin};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use parquet::errors::ParquetError;
use parquet::file::reader::{ChunkReader, Length};

use super::{FromDecoder, send};

/// The least that is asked for, so that a small file takes one request.
const BLOCK_BYTES: u64 = 256 << 10;

#[derive(Clone)]
pub(super) struct RemoteFile {
    size: u64,
    /// The ranges that were read, by their first byte. The server limits their sum.
    blocks: Arc<Mutex<Vec<(u64, Bytes)>>>,
}

pub(super) struct Reading {
    file: RemoteFile,
    position: u64,
}

impl RemoteFile {
    pub(super) fn new(size: u64) -> Self {
        Self { size, blocks: Arc::default() }
    }

    fn range(&self, start: u64, length: u64) -> io::Result<Bytes> {
        let end = start.checked_add(length).filter(|end| *end <= self.size);
        let end = end.ok_or_else(|| io::Error::other("it names bytes beyond its end"))?;
        let mut blocks = self.blocks.lock().unwrap_or_else(PoisonError::into_inner);
        let part = |(first, block): &(u64, Bytes)| {
            (*first <= start && end <= first + block.len() as u64)
                .then(|| block.slice((start - first) as usize..(end - first) as usize))
        };
        if let Some(known) = blocks.iter().rev().find_map(part) {
            return Ok(known);
        }
        let first = start.min(self.size.saturating_sub(BLOCK_BYTES));
        let length = (end - first).max(BLOCK_BYTES).min(self.size - first);
        send(&FromDecoder::Read { start: first, length })?;
        let mut block = Vec::new();
        stdin().take(length).read_to_end(&mut block)?;
        let block = (first, Bytes::from(block));
        let found = part(&block).ok_or(io::ErrorKind::UnexpectedEof)?;
        blocks.push(block);
        Ok(found)
    }
}

impl Length for RemoteFile {
    fn len(&self) -> u64 {
        self.size
    }
}

impl ChunkReader for RemoteFile {
    type T = Reading;

    fn get_read(&self, start: u64) -> Result<Reading, ParquetError> {
        Ok(Reading { file: self.clone(), position: start })
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        Ok(self.range(start, length as u64)?)
    }
}

impl Read for Reading {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = (buffer.len() as u64).min(self.file.size.saturating_sub(self.position));
        let bytes = self.file.range(self.position, length)?;
        buffer[..bytes.len()].copy_from_slice(&bytes);
        self.position += length;
        Ok(bytes.len())
    }
}
