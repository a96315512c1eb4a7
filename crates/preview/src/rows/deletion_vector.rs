//! The deletion vectors of Delta and Iceberg: Roaring bitmaps of 64 bits in their portable format.

use std::ops::Range;

use bytes::{Buf, Bytes};

use super::Result;
use crate::blobs::{MIN_READ_BYTES, Reader};

const MAGIC: u32 = 1_681_511_377;
/// A bitmap of 32 bits starts with one of these.
const WITHOUT_RUNS: u16 = 12_346;
const WITH_RUNS: u16 = 12_347;
/// A container with more values is a bitset.
const MAX_ARRAY: usize = 4096;

/// Reads a vector from between its length and its checksum.
pub(super) fn read(file: &Reader, offset: u64) -> Result<Bytes> {
    let file = file.fork(MIN_READ_BYTES, file.size);
    let range = |start, length| file.range(start, length).map_err(|error| error.to_string());
    let length = u64::from(range(offset, 4)?.get_u32());
    let (vector, mut checksum) = (range(offset + 4, length)?, flate2::Crc::new());
    checksum.update(&vector);
    if range(offset + 4 + length, 4)?.get_u32() != checksum.sum() {
        return Err("its deletion vector has a wrong checksum".to_owned());
    }
    Ok(vector)
}

/// Gives the deleted rows of a file that has `rows`.
pub(crate) fn decode(bytes: &[u8], rows: u64, on_row: &mut dyn FnMut(u64)) -> Result<()> {
    bitmaps(bytes, &mut |run| (run.start..run.end.min(rows)).for_each(&mut *on_row))
        .ok_or_else(|| "its deletion vector is damaged, or has an unknown format".to_owned())
}

fn bitmaps(mut bytes: &[u8], on_run: &mut dyn FnMut(Range<u64>)) -> Option<()> {
    bytes.try_get_u32_le().ok().filter(|magic| *magic == MAGIC)?;
    for _ in 0..bytes.try_get_u64_le().ok()? {
        let high = u64::try_from(bytes.try_get_i32_le().ok()?).ok()? << 32;
        bitmap(&mut bytes, high, on_run)?;
    }
    Some(())
}

fn bitmap(bytes: &mut &[u8], high: u64, on_run: &mut dyn FnMut(Range<u64>)) -> Option<()> {
    let (count, run_flags) = match (bytes.try_get_u16_le().ok()?, usize::from(bytes.try_get_u16_le().ok()?)) {
        (WITHOUT_RUNS, 0) => (bytes.try_get_u32_le().ok()? as usize, &[][..]),
        (WITH_RUNS, last) => (last + 1, bytes.split_off(..last / 8 + 1)?),
        _ => return None,
    };
    let headers = bytes.split_off(..count * 4)?;
    let has_offsets = run_flags.is_empty() || count >= 4;
    bytes.split_off(..if has_offsets { count * 4 } else { 0 })?;
    for (index, mut header) in headers.chunks(4).enumerate() {
        let (base, values) =
            (high | u64::from(header.get_u16_le()) << 16, usize::from(header.get_u16_le()) + 1);
        let mut run = |first: u16, more: u16| {
            on_run(base + u64::from(first)..base + u64::from(first) + u64::from(more) + 1);
        };
        if bit(run_flags, index) {
            let runs = usize::from(bytes.try_get_u16_le().ok()?);
            bytes
                .split_off(..runs * 4)?
                .chunks(4)
                .for_each(|mut pair| run(pair.get_u16_le(), pair.get_u16_le()));
        } else if values <= MAX_ARRAY {
            bytes.split_off(..values * 2)?.chunks(2).for_each(|mut value| run(value.get_u16_le(), 0));
        } else {
            let bits = bytes.split_off(..8192)?;
            (0..=u16::MAX).filter(|value| bit(bits, (*value).into())).for_each(|value| run(value, 0));
        }
    }
    Some(())
}

fn bit(bits: &[u8], index: usize) -> bool {
    bits.get(index / 8).is_some_and(|byte| byte >> (index % 8) & 1 == 1)
}
