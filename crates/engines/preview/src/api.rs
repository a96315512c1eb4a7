//! Diffs of rows in the terms of the API. Servers and the command line share this, so that both give the same answer.

mod options;
mod result;

pub use self::options::{check_for_parquet, format_name, format_of, unknown_format};
pub use self::result::complete;

/// The number of examples of each kind of change, unless a request says otherwise.
pub const DEFAULT_EXAMPLES: u64 = 20;
/// The time of a comparison, unless a request says otherwise.
pub const DEFAULT_SECONDS: u32 = 600;
/// The most memory that a comparison plans with.
pub const MOST_MEMORY: u64 = 320 << 20;
/// The most passes that a comparison takes if its memory is too little for one.
pub const PASSES: u32 = 64;
