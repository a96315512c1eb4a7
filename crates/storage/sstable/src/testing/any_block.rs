//! Arbitrary bytes as a stored block with a valid checksum.

use bytes::Bytes;

use crate::block::Block;
use crate::stored_block::BlockSealer;
use crate::{Compression, DataBlock, checksum, decode_block};

/// Upper bound on decompressed size. Snappy's is limited by the payload, and Zstandard's by this constant.
const MAX_BYTES: usize = 16 << 20;

/// Checks the bytes as a compression type and a payload, and then the payload as contents to compress.
pub fn any_stored_block(bytes: &[u8]) {
    let Some((&compression_type, payload)) = bytes.split_first() else { return };
    let checksum = checksum::masked(payload, compression_type).to_le_bytes();
    let stored = [payload, &[compression_type], &checksum].concat();
    if let Ok(contents) = decode_block(&stored.into(), 0) {
        assert!(contents.len() <= MAX_BYTES.max(22 * payload.len()), "a block of {} bytes", contents.len());
        read_block(contents);
    }
    for compression in [Compression::None, Compression::Snappy, Compression::Zstd { level: 1 }] {
        compress(payload, compression);
    }
}

/// Reads a block to its end or first defect. The keys read must ascend, and a seek must find them.
fn read_block(contents: Bytes) {
    let Ok(block) = Block::parse(contents, 0) else { return };
    let block = DataBlock::new(block);
    let mut cursor = block.cursor();
    let mut previous: Option<Vec<u8>> = None;
    while let Ok(Some((key, _))) = cursor.next() {
        assert!(previous.as_deref().is_none_or(|previous| previous < key), "keys ascend");
        // Damaged restart points may hide a record, but must not lead to another.
        let mut seeking = block.cursor();
        if seeking.seek(key).is_ok() {
            assert!(!matches!(seeking.next(), Ok(Some((found, _))) if found < key), "a seek goes back");
        }
        let read = previous.get_or_insert_default();
        read.clear();
        read.extend_from_slice(key);
    }
}

fn compress(contents: &[u8], compression: Compression) {
    let mut file = Vec::new();
    BlockSealer::new(compression).append(contents, &mut file);
    let back = decode_block(&file.into(), 0).expect("what was written is read");
    assert_eq!(back, contents, "what was written is what is read");
}
