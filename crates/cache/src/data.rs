//! The cache of objects' data on workers.
//!
//! Data is cached in *blocks* of 1 MiB, and placed by *extents* of 128 MiB. Each extent has a first *owner*, which reads it from
//! the object store, and a second one, which copies it from the first when nodes send readers there. A node names a worker and
//! signs a *grant*; the worker serves any part of the object in that grant.

mod cache;
mod disk;
mod eviction;
mod fetch;
mod grant;
mod hot_extents;
mod object;
mod peers;
mod read_ahead;
mod store;
mod worker;
mod workers;

pub use cache::{DataCache, DataCacheOptions, Reading};
pub use grant::{Grant, GrantKeys, InvalidGrant};
pub use object::{BLOCK_BYTES, DataObject, EXTENT_BYTES};
pub use worker::{Block, Blocks, DataWorker, WarmedBlocks};
pub use workers::{CacheHost, DataMember, DataWorkers};
