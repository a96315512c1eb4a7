//! The catalog's interface to workers, for tree parts and background tasks.

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

/// Workers that compute parts of large trees and do background tasks.
#[boxed]
pub trait PartWorkers: Send + Sync + 'static {
    /// Returns the preferred number of parts for a large tree. With fewer than two, this process builds it
    /// alone.
    fn parts(&self) -> usize;

    /// Computes a part through `compute_task` in another process, on
    /// the same stores.
    ///
    /// # Errors
    /// After any error, this process computes the part itself.
    async fn compute(&self, task: Bytes) -> Result<Bytes>;

    /// Returns whether this background task is assigned to a worker other than this process.
    fn have_task(&self, task: &str) -> bool;
}
