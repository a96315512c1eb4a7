//! Shutdown signals, and the restart of a server whose key-value store has gone back.

use std::os::unix::process::CommandExt;
use std::process::Command;

use anyhow::Context;
use futures::FutureExt;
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

/// Ends a server whose key-value store has lost commits. Any cache of the process may have something from them, so only a new
/// process is sure to have none.
#[derive(Debug, thiserror::Error)]
#[error("the key-value store has gone back to an earlier state")]
pub(crate) struct MustRestart;

/// Fails with [`MustRestart`], unless a shutdown `signal` has come while the server stopped.
pub(crate) fn restart_unless(signal: impl Future<Output = ()>) -> anyhow::Result<()> {
    signal.now_or_never().ok_or_else(|| MustRestart.into())
}

/// Runs this program again in the same process, so that it needs no supervisor. Returns only if that fails.
pub(crate) fn restart() -> anyhow::Error {
    tracing::warn!("starting again, on what the key-value store has now");
    let mut arguments = std::env::args_os();
    let name = arguments.next().unwrap_or_default();
    let error = std::env::current_exe()
        .map_or_else(|error| error, |program| Command::new(program).arg0(name).args(arguments).exec());
    anyhow::Error::new(error).context(format!("{MustRestart}, and the server cannot start again by itself"))
}
