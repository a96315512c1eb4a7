//! Data transfer to and from the object store, through presigned URLs.
//!
//! Transfers are retried when the store is busy or a connection breaks: an upload restarts, a download
//! resumes. A URL that the store no longer accepts is renewed. Memory use does not grow with the size of the
//! data.

mod blocks;
mod body;
mod checksum;
mod compare;
mod copies;
mod download;
mod erased;
mod error;
mod file;
mod limit;
mod parts;
mod proxy;
mod range;
mod resumable;
mod resume;
mod stall;
mod store;
mod upload;
mod window;
mod writer;

#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use body::{Body, FileBody};
pub(crate) use copies::AcceptedCopies;
pub use error::TransferError;
pub(crate) use file::EXTRA_CONNECTIONS;
pub use limit::{TransferLimit, TransferPermit};
pub use parts::{IN_PARTS_ABOVE, SentParts};
pub use resumable::ResumableFile;
pub(crate) use store::{HttpClient, http_client};
pub use upload::UploadOptions;
pub(crate) use window::Window;

/// Callback that receives the number of bytes of an object transferred so far. The number returns to zero
/// when an upload restarts.
pub type Progress = Arc<dyn Fn(u64) + Send + Sync>;
