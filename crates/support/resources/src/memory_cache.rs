//! Bounded in-memory caches that share one compiled implementation.
//!
//! `moka` is compiled again for every pair of key and value types. [`Cache`] and [`AsyncCache`] erase those
//! types, so that it is compiled only in this crate. An entry costs two more allocations; a lookup does not
//! copy its key.

mod async_cache;
mod backend;
mod builder;
mod cache;
mod erased;
#[cfg(test)]
mod tests;

pub use async_cache::AsyncCache;
pub use builder::CacheBuilder;
pub use cache::Cache;
