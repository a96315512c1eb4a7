//! Skipping of blocks that two tables have in common, without decoding them.

use crate::{Corruption, Cursor};

/// Advances both cursors over the following data blocks that are byte-identical in both tables, so that a
/// diff need not read them. Does nothing unless each cursor is at the start of a block, as it is after the
/// last record of the previous block. Returns the number of blocks skipped.
///
/// The tables must have the same key order up to this point, so that equal blocks hold equal records and
/// contain no difference. One checksum per pair is verified, because both blocks may have the same
/// corruption. Key order is then checked from the separator of the last skipped block.
///
/// # Errors
/// [`Corruption`] of a block. Both cursors then stay before that block.
pub fn skip_equal_blocks(one: &mut Cursor, other: &mut Cursor) -> Result<u64, Corruption> {
    let (Some(first), Some(other_first)) = (one.next_block(), other.next_block()) else {
        return Ok(0);
    };
    let mut skipped = 0;
    let result = loop {
        match are_equal(one, first + skipped, other, other_first + skipped) {
            Ok(true) => skipped += 1,
            Ok(false) => break Ok(skipped as u64),
            Err(corruption) => break Err(corruption),
        }
    };
    if skipped > 0 {
        one.skip_to(first + skipped);
        other.skip_to(other_first + skipped);
    }
    result
}

/// Returns whether both blocks exist and are equal and intact.
fn are_equal(one: &Cursor, block: usize, other: &Cursor, other_block: usize) -> Result<bool, Corruption> {
    let (one, other) = (one.table(), other.table());
    if block >= one.index().blocks() || other_block >= other.index().blocks() {
        return Ok(false);
    }
    let (stored, other_stored) = (one.stored_data(block)?, other.stored_data(other_block)?);
    // Blocks that differ usually differ in their length or their trailing checksum.
    let are_equal = stored.len() == other_stored.len()
        && stored.last_chunk::<4>() == other_stored.last_chunk()
        && stored == other_stored;
    if are_equal {
        one.check_checksum(block, stored)?;
    }
    Ok(are_equal)
}
