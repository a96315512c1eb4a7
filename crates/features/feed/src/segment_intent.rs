//! The segment whose file is being written: [`FeedKey::Intent`](braid_catalog::extend::FeedKey::Intent) → its bounds, and from data format 6 on its name.
//!
//! The value has the format number of the file. All who write that file must write the same bytes, so a version that does
//! not know the format refuses the intent.

use braid_catalog::extend::{Row, SegmentRecord, decode_up_to, encode_as};
use braid_events::SegmentFormat;
use braid_types::Result;
use bytes::Bytes;

pub(crate) fn encode(segment: &SegmentRecord, format: SegmentFormat) -> Bytes {
    encode_as(format as u8, segment)
}

pub(crate) fn decode(row: &[u8]) -> Result<(SegmentRecord, SegmentFormat)> {
    let segment = decode_up_to(SegmentFormat::Micros as u8, row, SegmentRecord::WHAT)?;
    let is_first = row[0] == SegmentFormat::Nanos as u8;
    Ok((segment, if is_first { SegmentFormat::Nanos } else { SegmentFormat::Micros }))
}
