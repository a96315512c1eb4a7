//! The snapshot of a stream, which a client names to continue the stream at another node.

use std::sync::Arc;

use braid_kv::{Snapshot, Timestamp};
use braid_types::Result;

use crate::context::Context;
use crate::scope::{Scope, StreamSnapshot};

impl Context {
    /// Returns the snapshot for a read that may be streamed: the newest, unless the scope names another.
    pub(crate) async fn stream_snapshot(&self, scope: &dyn Scope) -> Result<Arc<dyn Snapshot>> {
        let snapshot = self.or_newest(self.chosen_snapshot(scope).await?).await?;
        self.note_stream_snapshot(scope, snapshot.timestamp(), true).await?;
        Ok(snapshot)
    }

    /// Returns the snapshot that the client or an earlier read of this stream has chosen.
    pub(crate) async fn chosen_snapshot(&self, scope: &dyn Scope) -> Result<Option<Arc<dyn Snapshot>>> {
        let chosen = scope.stream_snapshot().and_then(|stream| stream.chosen);
        let Some(salted) = chosen.filter(|_| self.parts.kv.is_remote()) else { return Ok(None) };
        let timestamp = salted ^ self.role_lease.token_salt().await?;
        Ok(Some(self.parts.kv.snapshot_at(timestamp.into()).await?))
    }

    /// Notes the snapshot that a stream reads. If that `is_binding`, its further reads use it too.
    pub(crate) async fn note_stream_snapshot(
        &self,
        scope: &dyn Scope,
        timestamp: Timestamp,
        is_binding: bool,
    ) -> Result<()> {
        // The snapshots of the embedded store end with its process.
        if !self.parts.kv.is_remote() || scope.stream_snapshot().is_none() {
            return Ok(());
        }
        // With the salt, a snapshot from before a restore counts as expired instead of naming another state.
        let salted = Some(u64::from(timestamp) ^ self.role_lease.token_salt().await?);
        let earlier = scope.stream_snapshot().and_then(|stream| stream.chosen);
        scope.set_stream_snapshot(StreamSnapshot {
            chosen: if is_binding { salted } else { earlier },
            used: salted,
        });
        Ok(())
    }
}
