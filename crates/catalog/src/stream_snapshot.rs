//! The snapshot of a stream, which a client names to continue the stream at another node.

use std::cell::Cell;
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_types::Result;
use futures::FutureExt;

use crate::context::Context;

struct Choice {
    requested: Option<u64>,
    used: Cell<Option<u64>>,
}

tokio::task_local! {
    static CHOICE: Choice;
}

/// Runs `open`, whose listing, diff or log reads the `requested` snapshot instead of the newest. Also returns the snapshot that it
/// reads, if other nodes can read that too.
pub fn with_stream_snapshot<F: Future>(
    requested: Option<u64>,
    open: F,
) -> impl Future<Output = (F::Output, Option<u64>)> {
    let choice = Choice { requested, used: Cell::new(None) };
    CHOICE.scope(choice, open.map(|opened| (opened, CHOICE.with(|choice| choice.used.get()))))
}

impl Context {
    /// Returns the snapshot for a read that may be streamed: the newest, unless [`with_stream_snapshot`] names another.
    pub(crate) async fn stream_snapshot(&self) -> Result<Arc<dyn Snapshot>> {
        let chosen = CHOICE.try_with(|choice| choice.used.get().or(choice.requested)).ok();
        // With the salt, a snapshot from before a restore counts as expired instead of naming another state.
        let salt = self.role_lease.token_salt().await?;
        // The snapshots of the embedded store end with its process.
        let snapshot = match chosen.filter(|_| self.parts.kv.is_remote()) {
            None => return self.snapshot().await,
            Some(None) => self.snapshot().await?,
            Some(Some(salted)) => self.parts.kv.snapshot_at((salted ^ salt).into()).await?,
        };
        CHOICE.with(|choice| choice.used.set(Some(u64::from(snapshot.timestamp()) ^ salt)));
        Ok(snapshot)
    }
}
