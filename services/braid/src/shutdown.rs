//! Shutdown signals.

use anyhow::Context;
use tokio::signal::unix::{SignalKind, signal};

/// Completes at the first SIGINT or SIGTERM.
pub(crate) async fn requested() -> anyhow::Result<()> {
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot watch for SIGINT")?;
    let mut terminate = signal(SignalKind::terminate()).context("cannot watch for SIGTERM")?;
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}

/// Like `requested`, but logs an error instead of returning it.
pub(crate) async fn told() {
    if let Err(error) = requested().await {
        tracing::error!(%error, "signals cannot be received");
    }
}
