//! A snapshot that is taken by its first read, for work that usually finds all it needs in caches.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, KvError, ScanOptions, Snapshot};
use bytes::Bytes;
use tokio::sync::OnceCell;

use crate::context::Context;
use crate::view::Reads;

/// The state that is the newest at the first read.
pub(crate) struct LazySnapshot<'a> {
    context: &'a Context,
    taken: OnceCell<Arc<dyn Snapshot>>,
}

impl<'a> LazySnapshot<'a> {
    pub(crate) fn new(context: &'a Context) -> Self {
        Self { context, taken: OnceCell::new() }
    }

    async fn taken(&self) -> Result<&Arc<dyn Snapshot>, KvError> {
        let Context { parts, results, .. } = self.context;
        self.taken.get_or_try_init(|| async { Ok(results.snapshot(parts.kv.snapshot().await?)) }).await
    }
}

#[boxed]
impl Reads for LazySnapshot<'_> {
    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.taken().await?.get(key).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.taken().await?.get_many(keys).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.taken().await?.scan(range, options).await
    }
}
