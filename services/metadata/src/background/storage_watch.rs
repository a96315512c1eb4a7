//! Watching how the default bucket treats writes, also while nobody uses it.

use std::time::Duration;

use braid_service::Service;
use braid_service::extend::{check_conditions, count, format_canonical};
use braid_types::Result;

const INTERVAL: Duration = Duration::from_secs(3600);

/// Probes the bucket at once, and then after each interval.
pub(super) async fn run(service: &Service) {
    loop {
        let result = probe(service).await;
        count("conditional_writes", result.as_ref().map(|()| true));
        if let Err(error) = result {
            tracing::warn!(%error, "conditional writes cannot be confirmed, and upload URLs and new repositories need them");
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn probe(service: &Service) -> Result<()> {
    let place = format_canonical(&service.default_prefix);
    let behaviour = service.namespaces.open(&place)?.prober.refresh().await;
    check_conditions(behaviour.map_err(|error| error.about(&place))?, &place)
}
