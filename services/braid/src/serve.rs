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
    server.stop_when_taken();
    log_budget();
    announce(&server);
    tokio::select! {
        () = &mut signal => {}
        () = server.failed() => if server.has_store_gone_back() {
            if let Err(error) = Box::pin(server.stop()).await {
                tracing::warn!(%error, "the server has not stopped cleanly");
            }
            return shutdown::restart_unless(signal);
        }
    }
    Box::pin(server.stop()).await
}
