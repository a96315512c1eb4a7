//! The range cache: ranges and metaranges from an object store, verified and cached in memory, whole or by
//! block. Also the cache that workers provide to all nodes.

mod computing;
mod counters;
mod disk_space;
mod error;
mod fast_copy;
mod file_cache;
mod file_reads;
mod flights;
mod health;
mod hot_files;
mod kept_pieces;
mod key;
mod loading_cache;
mod memory;
mod open_files;
mod outcome;
mod pieces;
mod range_cache;
mod ring;
mod sound_parts;
mod source;
#[cfg(test)]
mod tests;
mod turnover;
mod workers;

pub use counters::{CacheCounts, CacheLevelCounts};
pub use fast_copy::{CopyState, FastCopy};
pub use file_cache::{FileCache, FileCacheOptions, Use};
pub use file_reads::FileCacheFigures;
pub use memory::{CacheOptions, RangeMemory};
pub use open_files::raise_open_file_limit;
pub use range_cache::RangeCache;
pub use workers::{TreeFile, Worker, WorkerPlace, Workers};
