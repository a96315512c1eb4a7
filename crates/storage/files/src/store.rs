//! A folder of a repository's storage.

use std::ops::Range;

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

/// Immutable files by name.
#[boxed]
pub trait FileStore: Send + Sync + 'static {
    /// Reads bytes of a file; fewer or none if the file is shorter or missing.
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes>;

    /// Writes a file durably.
    async fn write(&self, name: &str, content: Bytes) -> Result<()>;

    /// Returns the names of all files.
    async fn list(&self) -> Result<Vec<String>>;

    /// Deletes those of the files that exist, in as few requests as the store allows.
    async fn delete(&self, names: &[String]) -> Result<()>;
}

/// Number of times that bytes are read before their file counts as damaged.
const ATTEMPTS: u32 = 3;

/// Reads bytes of a file, and again while `check` refuses them: the damage may have happened on the way.
///
/// The outer error is the store's, and the inner one is the last refusal.
pub async fn read_checked<T, E>(
    store: &dyn FileStore,
    name: &str,
    span: Range<u64>,
    check: impl Fn(Bytes) -> Result<T, E>,
) -> Result<Result<T, E>> {
    for _ in 1..ATTEMPTS {
        if let Ok(checked) = check(store.read(name, span.clone()).await?) {
            return Ok(Ok(checked));
        }
    }
    store.read(name, span).await.map(check)
}
