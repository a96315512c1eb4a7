//! The parent's side of [decoder processes](braid_preview::serve_decoder): starting them, holding them to their limits, and reusing them.

mod checkpoints;
mod decoder;
mod ended;
mod pool;
mod records;

pub use checkpoints::CheckpointReader;
pub use decoder::Decoder;
pub use ended::Ended;
pub use pool::{DecoderPool, own_program};
pub use records::{Records, Step};
