//! The names of blocks' files, and a pass over all of them.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use braid_types::erasure::DataId;

use super::object::{BLOCK_BYTES, BlockId, ObjectId};

pub(super) fn shard(folder: &Path, shard: u8) -> PathBuf {
    folder.join(format!("{shard:02x}"))
}

pub(super) fn name(BlockId { object, data, number, bytes }: BlockId) -> String {
    format!("{:032x}-{number}-{bytes}.{data}", u128::from_be_bytes(object.0))
}

/// Deletes the blocks that `keeps` refuses, and those of older releases, whose names do not say which data they hold. Other
/// files stay. It goes on after a failure, and returns the first. Blocks the thread.
pub(super) fn retain(folder: &Path, mut keeps: impl FnMut(BlockId) -> bool) -> io::Result<()> {
    let mut result = Ok(());
    for number in 0..=u8::MAX {
        result = result.and(unless_gone(retain_in(&shard(folder, number), &mut keeps)));
    }
    result
}

fn retain_in(shard: &Path, keeps: &mut impl FnMut(BlockId) -> bool) -> io::Result<()> {
    let mut result = Ok(());
    for file in fs::read_dir(shard)? {
        let name = file?.file_name();
        let Some(name) = name.to_str() else { continue };
        let stays = match name.split_once('.') {
            Some((stem, data)) => {
                data.parse().ok().and_then(|data| parse(stem, data)).is_none_or(&mut *keeps)
            }
            None => parse(name, DataId([0; 16])).is_none(),
        };
        if !stays {
            result = result.and(unless_gone(fs::remove_file(shard.join(name))));
        }
    }
    result
}

fn parse(stem: &str, data: DataId) -> Option<BlockId> {
    let (object, rest) = stem.split_once('-').filter(|(object, _)| object.len() == 32)?;
    let (number, bytes) = rest.split_once('-')?;
    let object = ObjectId(u128::from_str_radix(object, 16).ok()?.to_be_bytes());
    let block = BlockId { object, data, number: number.parse().ok()?, bytes: bytes.parse().ok()? };
    (block.bytes <= BLOCK_BYTES).then_some(block)
}

fn unless_gone(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(()),
        other => other,
    }
}
