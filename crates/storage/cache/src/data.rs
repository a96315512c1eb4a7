//! The cache of objects' data on workers.
//!
//! Data is cached in *blocks* of 1 MiB, and placed by *extents* of 128 MiB. Each extent has a first *owner*, which reads it from
//! the object store, and a second one, which copies it from the first when nodes send readers there. A node names a worker and
//! signs a *grant*; the worker serves any part of the object in that grant.
//!
//! Nodes send workers the *tombstones* of erased data. A worker uses its disk only under a *lease*, which a node renews by finding
//! that the worker lacks none.

mod block_files;
mod cache;
mod disk;
mod eviction;
mod fetch;
mod grant;
mod hot_extents;
mod lease;
mod object;
mod peers;
mod read_ahead;
mod store;
mod tombstone_pages;
mod tombstones;
mod worker;
mod workers;

pub use cache::{DataCache, DataCacheOptions, Reading, SyncProgress};
pub use grant::{Grant, GrantKeys, InvalidGrant};
pub use object::{BLOCK_BYTES, DataObject, EXTENT_BYTES};
pub use tombstone_pages::{TombstonePage, TombstonePages};
pub use worker::{Block, Blocks, DataWorker, Purger, WarmedBlocks};
pub use workers::{CacheHost, DataMember, DataWorkers};
