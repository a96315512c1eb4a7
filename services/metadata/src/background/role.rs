//! Keeps this process's knowledge of the installation's role fresh, so that no write has to wait for that, and watches for copies.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{InstallationRole, read_role, shares_storage};
use braid_service::Service;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

/// Longest delay of a start. A server must also start while the object store is away.
const FIRST_LOOK: Duration = Duration::from_secs(2);

/// Leaves earlier copies behind and learns the role, before the first request. Background tasks repeat what fails, and report it.
#[boxed]
pub async fn find_role(service: &Service) {
    _ = timeout(FIRST_LOOK, async {
        tokio::join!(braid_catalog::watch_copies(&service.catalog), read_role(&service.catalog))
    })
    .await;
}

/// Follows the installation's role and reports it in the log and in metrics, until `stop`.
pub(crate) async fn run(service: Arc<Service>, stop: CancellationToken) {
    stop.run_until_cancelled(async { tokio::join!(follow(&service), watch_copies(&service)) }).await;
}

async fn follow(service: &Service) {
    let (mut was_failing, mut last) = (false, None);
    loop {
        let role = read_role(&service.catalog).await;
        match &role {
            Ok(role) => report(*role, last.replace(*role)),
            Err(error) if !was_failing => tracing::warn!(%error, "cannot renew the lease for writes"),
            Err(_) => {}
        }
        was_failing = role.is_err();
        if !pause(service).await {
            return;
        }
    }
}

async fn watch_copies(service: &Service) {
    let mut was_failing = false;
    loop {
        let watched = braid_catalog::watch_copies(&service.catalog).await;
        if let Some(error) = watched.as_ref().err().filter(|_| !was_failing) {
            tracing::warn!(%error, "nothing is deleted until this server can look for copies");
        }
        was_failing = watched.is_err();
        if !pause(service).await {
            return;
        }
    }
}

/// Waits for the next round. Returns `false` if rows and files are in one folder, so that the role never changes.
async fn pause(service: &Service) -> bool {
    let can_change = shares_storage(&service.catalog);
    if can_change {
        sleep(service.settings.catalog.owner_lease * 2 / 5).await;
    }
    can_change
}

fn report(role: InstallationRole, last: Option<InstallationRole>) {
    metrics::gauge!("braid_installation_standby").set(f64::from(role == InstallationRole::Standby));
    metrics::gauge!("braid_installation_copied").set(f64::from(role == InstallationRole::Copied));
    metrics::gauge!("braid_installation_replaced").set(f64::from(role == InstallationRole::Replaced));
    match role.restriction() {
        Some(restriction) if last != Some(role) => tracing::warn!("{restriction}"),
        None if last.is_some_and(|last| last != role) => {
            tracing::info!("this installation is the primary now");
        }
        _ => {}
    }
}
