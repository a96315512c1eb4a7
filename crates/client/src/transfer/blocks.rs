//! The record of the blocks that an unfinished download has received. It follows the object's bytes in the same file.
//!
//! Each block has a CRC-32, which is 0 until the block is written. After the CRCs comes a title that names the object. Nothing is
//! synced: a block counts only if its bytes have its CRC, so a power cut costs no more than what the disk has lost.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use braid_types::Entry;
use crc_fast::CrcAlgorithm;

pub(super) const BLOCK_CRC: CrcAlgorithm = CrcAlgorithm::Crc32IsoHdlc;
const CRC_BYTES: u64 = 4;

/// The record in the file of one download. Its methods block the thread.
#[derive(Debug, Clone)]
pub(super) struct BlockRecord {
    file: Arc<File>,
    size: u64,
    pub(super) block_bytes: u64,
    title: Arc<str>,
}

impl BlockRecord {
    /// Describes the record for an entry's data, which the store sends with `etag`.
    pub(super) fn new(file: &Arc<File>, entry: &Entry, etag: &str, block_bytes: u64) -> Self {
        let Entry { size, checksum, address, .. } = entry;
        let title = format!("braid download 1\n{size}\n{checksum}\n{etag}\n{address}");
        Self { file: Arc::clone(file), size: *size, block_bytes, title: title.into() }
    }

    /// Replaces whatever the file has with a record without blocks.
    pub(super) fn reset(&self) -> io::Result<()> {
        // On ext4, a file that was truncated to nothing is flushed when it is closed.
        if self.file.metadata()?.len() > 0 {
            self.file.set_len(0)?;
        }
        self.file.write_all_at(self.title.as_bytes(), self.locate_title())
    }

    /// Leaves only the object's bytes in the file.
    pub(super) fn remove(&self) -> io::Result<()> {
        self.file.set_len(self.size)
    }

    /// Returns the block that has the byte at `offset`.
    pub(super) fn find_block(&self, offset: u64) -> Range<u64> {
        let start = offset - offset % self.block_bytes;
        start..(start + self.block_bytes).min(self.size)
    }

    pub(super) fn write_crc(&self, block: &Range<u64>, crc: u64) -> io::Result<()> {
        self.file.write_all_at(&(crc as u32).to_be_bytes(), self.locate_crc(block))
    }

    /// Returns the missing and damaged blocks, joined into ranges until these have `longest` bytes. Returns `None` if the file has no
    /// record of this object.
    pub(super) fn find_missing(&self, longest: u64) -> io::Result<Option<Vec<Range<u64>>>> {
        if !self.has_title()? {
            return Ok(None);
        }
        let (mut missing, mut buffer) = (Vec::<Range<u64>>::new(), Vec::new());
        for block in self.list_blocks() {
            if self.is_intact(&block, &mut buffer)? {
                continue;
            }
            match missing.last_mut() {
                Some(last) if last.end == block.start && last.end - last.start < longest => {
                    last.end = block.end;
                }
                _ => missing.push(block),
            }
        }
        Ok(Some(missing))
    }

    /// Passes the object's bytes to `take`, in order.
    pub(super) fn read_all(&self, mut take: impl FnMut(&[u8])) -> io::Result<()> {
        let mut buffer = Vec::new();
        for block in self.list_blocks() {
            self.read_block(&block, &mut buffer)?;
            take(&buffer);
        }
        Ok(())
    }

    fn has_title(&self) -> io::Result<bool> {
        if self.file.metadata()?.len() != self.locate_title() + self.title.len() as u64 {
            return Ok(false);
        }
        let mut title = vec![0; self.title.len()];
        self.file.read_exact_at(&mut title, self.locate_title())?;
        Ok(title == self.title.as_bytes())
    }

    fn is_intact(&self, block: &Range<u64>, buffer: &mut Vec<u8>) -> io::Result<bool> {
        let mut recorded = [0; CRC_BYTES as usize];
        self.file.read_exact_at(&mut recorded, self.locate_crc(block))?;
        let recorded = u64::from(u32::from_be_bytes(recorded));
        if recorded == 0 {
            return Ok(false);
        }
        self.read_block(block, buffer)?;
        Ok(crc_fast::checksum(BLOCK_CRC, buffer) == recorded)
    }

    fn read_block(&self, block: &Range<u64>, buffer: &mut Vec<u8>) -> io::Result<()> {
        buffer.resize((block.end - block.start) as usize, 0);
        self.file.read_exact_at(buffer, block.start)
    }

    fn list_blocks(&self) -> impl Iterator<Item = Range<u64>> {
        (0..self.size.div_ceil(self.block_bytes)).map(move |index| self.find_block(index * self.block_bytes))
    }

    fn locate_crc(&self, block: &Range<u64>) -> u64 {
        self.size + block.start / self.block_bytes * CRC_BYTES
    }

    fn locate_title(&self) -> u64 {
        self.size + self.size.div_ceil(self.block_bytes) * CRC_BYTES
    }
}
