//! A folder of a repository's storage.

use std::ops::Range;

use async_trait::async_trait;
use braid_types::Result;
use bytes::Bytes;

/// Immutable files by name.
#[async_trait]
pub trait FileStore: Send + Sync + 'static {
    /// Reads bytes of a file; fewer or none if the file is shorter or missing.
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes>;

    /// Writes a file durably.
    async fn write(&self, name: &str, content: Bytes) -> Result<()>;

    /// Returns the names of all files.
    async fn list(&self) -> Result<Vec<String>>;

    /// Deletes a file, if it exists.
    async fn delete(&self, name: &str) -> Result<()>;
}
