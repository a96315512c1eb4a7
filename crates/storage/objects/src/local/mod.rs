//! Objects on a local disk: content in files with generated names, and metadata in an index.
//!
//! Terms: a *place* is a bucket and a key. A *content file* holds only bytes, is written once and is named by
//! a `FileId`. The *index* maps each object to its content files. An object exists as soon as it is in the
//! index.
//!
//! A write creates a temporary file, syncs it, renames it into its shard, syncs the shard, and then updates
//! the index. One thread commits the index updates of all concurrent writers together. So everything that the
//! index references is durable, and a crash leaves at most unreferenced content, which the next start
//! removes.

mod blocks;
mod bucket;
mod change;
mod content;
mod disk;
mod erase;
mod error;
pub(crate) mod files;
mod in_memory;
mod index;
mod listing;
mod multipart;
mod pins;
mod record;
mod remover;
mod small;
mod store;
mod sweep;
#[cfg(test)]
mod tests;
mod transfers;
mod upload;
mod writer;

pub use bucket::LocalBuckets;
pub use change::Condition;
pub use error::OpenError;
pub use store::LocalStore;

pub use content::Content;
pub use error::LocalError;
pub use listing::{Listed, ListingQuery};
pub use multipart::{PartInfo, UploadInfo};
pub use record::{Attributes, ListedObject, StoredObject};
pub use upload::{Upload, Written};
