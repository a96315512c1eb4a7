//! A cursor over a stored index, which has one level or two (an index of index blocks, the *partitions*).

use crate::block::Block;
use crate::block_cursor::{BlockCursor, KeyForm};
use crate::file_tail::{FileTail, Unread};
use crate::{BlockHandle, Corruption, Defect, TRAILER_LEN};

/// Iterates over the entries for data blocks in key order.
#[derive(Debug, Clone)]
pub(crate) struct IndexCursor {
    top: BlockCursor,
    /// The partition under `top`; empty before the first. `None` if the index has one level.
    partition: Option<BlockCursor>,
}

impl IndexCursor {
    /// Creates a cursor before the first entry of the index whose only or top-level block is `top`.
    pub(crate) fn new(top: Block, two_levels: bool) -> Self {
        let no_partition = BlockCursor::new(Block::empty(), KeyForm::Bound);
        Self { top: BlockCursor::new(top, KeyForm::Bound), partition: two_levels.then_some(no_partition) }
    }

    /// Advances to the next entry and returns the handle of its data block, or `None` at the end. `file` must
    /// contain all partitions.
    pub(crate) fn advance(&mut self, file: &FileTail) -> Result<Option<BlockHandle>, Corruption> {
        let Some(partition) = &mut self.partition else {
            return next_handle(&mut self.top);
        };
        loop {
            if let Some(handle) = next_handle(partition)? {
                return Ok(Some(handle));
            }
            let Some(handle) = next_handle(&mut self.top)? else {
                return Ok(None);
            };
            partition.enter(file.read(handle)?);
        }
    }

    /// Returns the separator of the current entry.
    pub(crate) fn separator(&self) -> &[u8] {
        self.lowest().user_key()
    }

    /// Returns that separator as stored, as an internal key.
    pub(crate) fn internal_separator(&self) -> &[u8] {
        self.lowest().key()
    }

    /// Builds a corruption error for the current entry. `what` receives the entry's offset.
    pub(crate) fn corruption(&self, what: impl FnOnce(usize) -> Defect) -> Corruption {
        self.lowest().corruption(what(self.lowest().at()))
    }

    fn lowest(&self) -> &BlockCursor {
        self.partition.as_ref().unwrap_or(&self.top)
    }
}

/// Checks that `file` contains the partitions that the top level of an index points to.
pub(crate) fn require_partitions(top: &Block, file: &FileTail) -> Result<(), Unread> {
    let mut partitions = Vec::new();
    walk(IndexCursor::new(top.clone(), false), file, |_, handle| {
        partitions.push(handle);
        Ok(())
    })?;
    file.require(&partitions)
}

/// Calls `each` with the cursor and the block handle of every entry. The blocks must lie within the file, in
/// order.
pub(crate) fn walk(
    mut cursor: IndexCursor,
    file: &FileTail,
    mut each: impl FnMut(&IndexCursor, BlockHandle) -> Result<(), Corruption>,
) -> Result<(), Corruption> {
    let mut previous_end = 0;
    while let Some(handle) = cursor.advance(file)? {
        file.check_place(handle)?;
        if handle.offset < previous_end {
            return Err(cursor.corruption(|at| Defect::IndexOverlap { at }));
        }
        previous_end = handle.offset + handle.size + TRAILER_LEN as u64;
        each(&cursor, handle)?;
    }
    Ok(())
}

fn next_handle(cursor: &mut BlockCursor) -> Result<Option<BlockHandle>, Corruption> {
    if cursor.advance()? { handle_at(cursor).map(Some) } else { Ok(None) }
}

/// Decodes the handle in the current entry's value.
pub(crate) fn handle_at(cursor: &BlockCursor) -> Result<BlockHandle, Corruption> {
    match BlockHandle::take(cursor.value()) {
        Some((handle, len)) if len == cursor.value().len() => Ok(handle),
        _ => Err(cursor.corruption(Defect::IndexValue { at: cursor.at() })),
    }
}
