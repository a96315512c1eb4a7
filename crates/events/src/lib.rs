//! How events of a change feed are stored: recent ones in batches for the key-value store, older ones in Parquet segments.

mod batch;
mod segment;
mod stored_event;

pub use batch::Batch;
pub use segment::{read_segment, write_segment};
