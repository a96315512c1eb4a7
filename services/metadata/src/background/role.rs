//! Renews the lease under which this process acknowledges writes, so that no write has to wait for that.

use std::sync::Arc;

use braid_catalog::InstallationRole;
use tokio_util::sync::CancellationToken;

use crate::service::Service;

/// Reads the installation's role and reports it in metrics, until `stop`.
pub(crate) async fn run(service: Arc<Service>, stop: CancellationToken) {
    stop.run_until_cancelled(follow(&service)).await;
}

async fn follow(service: &Service) {
    let mut was_failing = false;
    loop {
        let role = service.catalog.role().await;
        match &role {
            Ok(role) => report(*role),
            Err(error) if !was_failing => tracing::warn!(%error, "cannot renew the lease for writes"),
            Err(_) => {}
        }
        was_failing = role.is_err();
        // A server with its data in a local folder has no backups, so its role never changes.
        if service.settings.has_local_storage() {
            return;
        }
        tokio::time::sleep(service.settings.catalog.owner_lease * 2 / 5).await;
    }
}

fn report(role: InstallationRole) {
    metrics::gauge!("braid_installation_standby").set(f64::from(role == InstallationRole::Standby));
    metrics::gauge!("braid_installation_replaced").set(f64::from(role == InstallationRole::Replaced));
}
