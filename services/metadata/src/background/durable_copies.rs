//! Making committed data durable that exists only in a fast copy. Every process reports the backlog; one copies it.

use std::time::Duration;

use braid_catalog::{copy_committed, measure_copy_backlog};
use braid_service::Service;
use braid_service::extend::{add_jitter, count};
use tokio::sync::Notify;

/// Runs until it is dropped.
pub(crate) async fn run(service: &Service) {
    let has_backlog = Notify::new();
    let watch = async {
        loop {
            tokio::time::sleep(add_jitter(
                service.settings.copy_interval,
                u16::from_be_bytes(service.random.bytes()),
            ))
            .await;
            match report_backlog(service).await {
                Ok(true) => has_backlog.notify_one(),
                idle => count("copies", idle.as_ref().map(|_| true)),
            }
        }
    };
    let copy = async {
        loop {
            has_backlog.notified().await;
            copy(service).await;
        }
    };
    tokio::join!(watch, copy);
}

/// Sets the gauges. Returns whether there is a backlog.
async fn report_backlog(service: &Service) -> Result<bool, braid_types::Error> {
    let backlog = measure_copy_backlog(&service.catalog).await;
    let backlog = backlog
        .inspect_err(|error| tracing::warn!(%error, "cannot tell whether committed data is durable"))?;
    let lag = backlog.oldest.map_or(Duration::ZERO, |oldest| service.clock.now().since(oldest));
    metrics::gauge!("braid_express_files_pending").set(backlog.files as f64);
    metrics::gauge!("braid_express_copy_lag_seconds").set(lag.as_secs_f64());
    Ok(backlog.oldest.is_some())
}

async fn copy(service: &Service) {
    let copied = copy_committed(&service.catalog).await;
    count("copies", copied.as_ref().map(Option::is_some));
    let report = match copied {
        Ok(report) => report.unwrap_or_default(),
        Err(error) => {
            return tracing::warn!(%error, "committed data is not durable yet; the next run tries again");
        }
    };
    if let Some(error) = report.failure {
        tracing::warn!(%error, "committed data is not durable yet; trying again");
    }
    for error in report.lost {
        metrics::counter!("braid_express_losses_total").increment(1);
        tracing::error!(repository = error.subject(), %error, "a commit was lost before it was durable: reset its branch with --hard");
    }
}
