//! The deletion vectors of Delta and Iceberg: Roaring bitmaps of 64 bits in their portable format.

use bytes::{Buf, Bytes};
use roaring::RoaringTreemap;

use super::Result;
use crate::blobs::{MIN_READ_BYTES, Reader};

const MAGIC: u32 = 1_681_511_377;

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
    let bitmap =
        bytes.strip_prefix(&MAGIC.to_le_bytes()).and_then(|rest| RoaringTreemap::deserialize_from(rest).ok());
    let bitmap = bitmap.ok_or("its deletion vector is damaged, or has an unknown format")?;
    bitmap.iter().take_while(|row| *row < rows).for_each(on_row);
    Ok(())
}
