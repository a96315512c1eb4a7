//! The range cache: ranges and metaranges from an object store, verified and cached in memory, whole or by
//! block. Also the caches that workers provide: of trees for all nodes, and of objects' data for clients, and the checked
//! reader of objects' data that workers share with nodes.

mod computing;
mod counters;
mod data;
mod disk_space;
mod error;
mod fast_copy;
mod fetched_ranges;
mod file_cache;
mod file_reads;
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
mod stored_data;
#[cfg(test)]
mod tests;
mod turnover;
mod workers;

pub use counters::{CacheCounts, CacheLevelCounts};
pub use data::{
    BLOCK_BYTES, Block, Blocks, CacheHost, DataCache, DataCacheOptions, DataMember, DataObject, DataWorker,
    DataWorkers, EXTENT_BYTES, Grant, GrantKeys, InvalidGrant, Purger, Reading, SyncProgress, TombstonePage,
    TombstonePages, WarmedBlocks,
};
pub use fast_copy::{CopyState, FastCopy};
pub use file_cache::{FileCache, FileCacheOptions, Use};
pub use file_reads::FileCacheFigures;
pub use memory::{CacheOptions, RangeMemory};
pub use open_files::raise_open_file_limit;
pub use range_cache::RangeCache;
pub use stored_data::{DataError, StoredData, VerifiedBytes};
pub use workers::{TreeFile, Worker, WorkerPlace, Workers};
