//! What would be lost if a restore cleared a key-value store.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{load_ownership, record};
use braid_kv::{ScanOptions, Snapshot};
use braid_types::Result;

/// How an installation uses its store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoreUsage {
    /// It has no repository.
    NoRepositories,
    /// It has repositories, and is not their primary.
    Standby,
    /// It is the primary of its repositories.
    Primary,
}

impl StoreUsage {
    /// Inspects a store, without a catalog or a master key.
    #[boxed]
    pub async fn read(snapshot: &Arc<dyn Snapshot>) -> Result<Self> {
        if snapshot.scan(&record::repository::range(""), ScanOptions::first(1)).await?.is_empty() {
            return Ok(Self::NoRepositories);
        }
        Ok(if load_ownership(snapshot).await?.is_standby { Self::Standby } else { Self::Primary })
    }
}
