//! Storage formats of the change feed: batches in the key-value store for recent events, Parquet segments for
//! older ones.

mod batch;
mod segment;
mod stored_event;

pub use batch::Batch;
pub use segment::{Segment, SegmentFormat, encode_segment, read_segment};
