//! Random access to a large file of which only the MD5 is known.
//!
//! A first pass checks the MD5, and notes a checksum of each block. So nothing damaged is parsed, even if the damage comes later.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::ops::Range;

use braid_types::{Code, Error, Result};
use bytes::Bytes;
use md5::{Digest, Md5};
use xxhash_rust::xxh3::xxh3_64;

use crate::error::invalid;

const BLOCK_BYTES: u64 = if cfg!(test) { 100 } else { 1 << 20 };
/// Number of blocks that the first pass reads at once, and that stay in memory later: one for each column.
const BLOCKS: usize = 8;

/// Reads bytes of a file, and blocks meanwhile.
pub type ReadSpan = Box<dyn Fn(Range<u64>) -> Result<Bytes>>;

/// A file that has the MD5 which its manifest names.
pub struct VerifiedFile {
    read: ReadSpan,
    size: u64,
    checksums: Vec<u64>,
    /// The last blocks that were read, by their offsets.
    recent: RefCell<VecDeque<(u64, Bytes)>>,
}

impl VerifiedFile {
    /// Reads `size` bytes once.
    ///
    /// # Errors
    /// If they have another MD5, and any error of `read`.
    pub fn open(read: ReadSpan, size: u64, md5: &str) -> Result<Self> {
        let step = BLOCK_BYTES * BLOCKS as u64;
        let mut hasher = Md5::new();
        let mut checksums = Vec::new();
        for start in (0..size).step_by(step as usize) {
            let end = size.min(start + step);
            let bytes = read(start..end)?;
            if bytes.len() as u64 != end - start {
                return Err(invalid("it is shorter than its manifest says"));
            }
            hasher.update(&bytes);
            checksums.extend(bytes.chunks(BLOCK_BYTES as usize).map(xxh3_64));
        }
        if !hex::encode(hasher.finalize()).eq_ignore_ascii_case(md5) {
            return Err(invalid("its MD5 is not the one in its manifest"));
        }
        Ok(Self { read, size, checksums, recent: RefCell::default() })
    }

    /// Returns the bytes of a span, as far as the file has them.
    pub fn read_span(&self, span: Range<u64>) -> Result<Bytes> {
        let length = self.size.min(span.end).saturating_sub(span.start) as usize;
        let mut bytes = Vec::with_capacity(length);
        while bytes.len() < length {
            let part = self.read_from(span.start + bytes.len() as u64)?;
            bytes.extend_from_slice(&part[..part.len().min(length - bytes.len())]);
        }
        Ok(bytes.into())
    }

    /// Returns the bytes from an offset to the end of its block; none at the end of the file.
    pub(super) fn read_from(&self, offset: u64) -> Result<Bytes> {
        if offset >= self.size {
            return Ok(Bytes::new());
        }
        let within = offset % BLOCK_BYTES;
        Ok(self.block(offset - within)?.slice(within as usize..))
    }

    fn block(&self, start: u64) -> Result<Bytes> {
        let mut recent = self.recent.borrow_mut();
        if let Some((_, block)) = recent.iter().find(|(offset, _)| *offset == start) {
            return Ok(block.clone());
        }
        let end = self.size.min(start + BLOCK_BYTES);
        let block = (self.read)(start..end)?;
        if block.len() as u64 != end - start
            || xxh3_64(&block) != self.checksums[(start / BLOCK_BYTES) as usize]
        {
            return Err(Error::new(
                Code::Unavailable,
                "inventory",
                "a file of the inventory changed while it was read",
            ));
        }
        recent.push_front((start, block.clone()));
        recent.truncate(BLOCKS);
        Ok(block)
    }
}
