//! Files whose bytes come from the parent process.

use std::collections::HashMap;
use std::io::{self, Read};
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;

use crate::decoder::Parent;
use crate::job::Blob;

/// The least that is asked for, so that a small file takes one request, and the most.
pub(crate) const MIN_READ_BYTES: u64 = 256 << 10;
pub(crate) const MAX_READ_BYTES: u64 = 8 << 20;
pub(crate) const SMALL_FILE_BYTES: u64 = 1 << 20;
/// How much is kept for later passes, as a multiple of what is read ahead.
const KEPT_READS: usize = 4;

/// Reads from the parent. It keeps the first small blocks, such as footers and small files, which each pass needs again.
#[derive(Clone)]
pub(crate) struct Blobs {
    parent: Arc<dyn Parent>,
    kept: Arc<Mutex<Kept>>,
    /// The most that is read before it is needed.
    read_ahead: u64,
}

#[derive(Default)]
struct Kept {
    blocks: HashMap<usize, Vec<Block>>,
    bytes: usize,
}

#[derive(Clone, Default)]
struct Block {
    start: u64,
    bytes: Bytes,
}

impl Block {
    /// Returns its bytes from a position of the file on, if it has any.
    fn rest(&self, position: u64) -> Option<Bytes> {
        let offset = position.checked_sub(self.start).filter(|offset| *offset < self.bytes.len() as u64)?;
        Some(self.bytes.slice(offset as usize..))
    }
}

impl Blobs {
    pub(crate) fn new(parent: &Arc<dyn Parent>, read_ahead: u64) -> Self {
        Self { parent: parent.clone(), kept: Arc::default(), read_ahead }
    }

    pub(crate) fn open(&self, blob: &Blob) -> Reader {
        let (id, size, ahead) = (blob.id, blob.size, self.read_ahead);
        Reader { blobs: self.clone(), id, size, ahead, ahead_end: size, position: 0, block: Arc::default() }
    }

    /// Returns bytes from the start of a range on. They may be more or fewer than the range has.
    fn read(&self, id: usize, range: Range<u64>, size: u64) -> io::Result<Block> {
        let (start, kept) = (range.start, || self.kept.lock().unwrap_or_else(PoisonError::into_inner));
        if let Some(bytes) = kept().blocks.get(&id).into_iter().flatten().find_map(|block| block.rest(start))
        {
            return Ok(Block { start, bytes });
        }
        let block =
            Block { start, bytes: self.parent.read(id, start, (range.end - start).min(MAX_READ_BYTES))? };
        let mut kept = kept();
        let is_small = (start == 0 || range.end == size) && block.bytes.len() as u64 <= SMALL_FILE_BYTES;
        if is_small && kept.bytes + block.bytes.len() <= KEPT_READS * self.read_ahead as usize {
            kept.bytes += block.bytes.len();
            kept.blocks.entry(id).or_default().push(block.clone());
        }
        Ok(block)
    }
}

/// A file with a buffer, which its clones share.
#[derive(Clone)]
pub(crate) struct Reader {
    blobs: Blobs,
    id: usize,
    pub(crate) size: u64,
    /// The most that it reads before it is needed.
    pub(crate) ahead: u64,
    ahead_end: u64,
    position: u64,
    block: Arc<Mutex<Block>>,
}

impl Reader {
    pub(crate) fn at(&self, position: u64) -> Self {
        Self { position, ..self.clone() }
    }

    /// Returns a reader with a copy of the buffer, which reads at most `ahead` bytes ahead, and not beyond `end`.
    pub(crate) fn fork(&self, ahead: u64, end: u64) -> Self {
        let block = self.block.lock().unwrap_or_else(PoisonError::into_inner).clone();
        Self {
            ahead: ahead.min(self.ahead),
            ahead_end: end.min(self.size),
            block: Arc::new(Mutex::new(block)),
            ..self.clone()
        }
    }

    /// Fills the buffer so that it holds a range, if one request can bring it.
    pub(crate) fn prefetch(&self, range: Range<u64>) -> io::Result<()> {
        let length = range.end.saturating_sub(range.start);
        let mut block = self.block.lock().unwrap_or_else(PoisonError::into_inner);
        let is_held = block.rest(range.start).is_some_and(|rest| rest.len() as u64 >= length);
        if !is_held && (1..=self.ahead).contains(&length) && range.end <= self.size {
            // Short ranges share a request with those that follow.
            let end =
                if length <= self.ahead / 8 { self.size.min(range.start + self.ahead) } else { range.end };
            *block = self.blobs.read(self.id, range.start..end, self.size)?;
        }
        Ok(())
    }

    /// Fills the buffer with the end of the file, or with all of a small one.
    pub(crate) fn prefetch_end(&self) -> io::Result<()> {
        let start =
            if self.size <= self.ahead.min(SMALL_FILE_BYTES) { 0 } else { self.size - MIN_READ_BYTES };
        self.prefetch(start..self.size)
    }

    pub(crate) fn range(&self, start: u64, length: u64) -> io::Result<Bytes> {
        if start.checked_add(length).is_none_or(|end| end > self.size) {
            return Err(io::Error::other("it names bytes beyond its end"));
        }
        let mut all = Vec::new();
        while (all.len() as u64) < length {
            let part = self.some(start + all.len() as u64, length - all.len() as u64)?;
            if part.len() as u64 == length {
                return Ok(part);
            }
            all.reserve_exact(length as usize - all.len());
            all.extend_from_slice(&part);
        }
        Ok(all.into())
    }

    /// Returns at least the first byte of a range within the file.
    fn some(&self, start: u64, length: u64) -> io::Result<Bytes> {
        let mut block = self.block.lock().unwrap_or_else(PoisonError::into_inner);
        if block.rest(start).is_none() {
            *block = self.blobs.read(
                self.id,
                start..(start + self.ahead).min(self.ahead_end).max(start + length),
                self.size,
            )?;
        }
        let mut bytes = block.rest(start).ok_or(io::ErrorKind::UnexpectedEof)?;
        bytes.truncate(length as usize);
        Ok(bytes)
    }
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = (buffer.len() as u64).min(self.ahead_end.saturating_sub(self.position));
        let bytes = if length == 0 { Bytes::new() } else { self.some(self.position, length)? };
        buffer[..bytes.len()].copy_from_slice(&bytes);
        self.position += bytes.len() as u64;
        Ok(bytes.len())
    }
}
