//! Shutdown signals.

use anyhow::Context;
use tokio::signal::unix::{SignalKind, signal};

/// Returns a future that completes at the first SIGINT or SIGTERM after this call, even if it is polled only later.
/// Call it before telling anybody that the process is up.
pub(crate) fn watch() -> anyhow::Result<impl Future<Output = ()> + Send + use<>> {
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot watch for SIGINT")?;
    let mut terminate = signal(SignalKind::terminate()).context("cannot watch for SIGTERM")?;
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}
