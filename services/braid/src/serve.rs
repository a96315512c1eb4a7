//! Lifecycle of a server process, from startup to the shutdown signal.

use crate::config::ServerConfig;
use crate::memory_options::log_budget;
use crate::server::Server;
use crate::shutdown;

/// Serves until a shutdown signal, which also interrupts startup. Calls `announce` once the server is up.
pub(crate) async fn run(config: ServerConfig, announce: impl FnOnce(&Server)) -> anyhow::Result<()> {
    config.storage.check()?;
    let mut signal = std::pin::pin!(shutdown::watch()?);
    let server = tokio::select! {
        started = Box::pin(Server::start(config)) => started?,
        () = &mut signal => return Ok(()),
    };
    server.fail_on_restore();
    log_budget();
    announce(&server);
    tokio::select! {
        () = signal => {}
        () = server.failed() => {}
    }
    Box::pin(server.stop()).await
}
