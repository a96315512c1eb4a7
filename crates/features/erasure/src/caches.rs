//! Erased data on the disks of workers, including those that have left the cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use braid_boxed::boxed;
use braid_service::Service;
use braid_types::{Result, Time};

use crate::remnants::{Remnant, shorten_remnants};
use crate::runner::get_erasure_runner;
use crate::workers::{list_caching_workers, note_caching_workers};

/// How often a node stores that a worker still caches data.
const NOTE_INTERVAL: Duration = Duration::from_secs(600);

/// Stores which workers cache data, so that an erasure knows of them after they have left.
#[boxed]
pub(super) async fn note_workers(service: &Service) -> Result<()> {
    let Some(cluster) = &service.cluster else { return Ok(()) };
    let now = service.clock.now();
    let due: Vec<String> = {
        let mut known = get_erasure_runner(service).workers.lock();
        known.retain(|_, noted| noted.is_none_or(|noted| now.since(noted) < NOTE_INTERVAL));
        cluster
            .data_workers()
            .take_recent_names()
            .into_iter()
            .for_each(|name| _ = known.entry(name).or_default());
        known.iter().filter(|(_, noted)| noted.is_none()).map(|(name, _)| name.clone()).collect()
    };
    if !due.is_empty() {
        note_caching_workers(&service.catalog, &due).await?;
        get_erasure_runner(service).workers.lock().extend(due.into_iter().map(|name| (name, Some(now))));
    }
    Ok(())
}

/// Returns the workers that may have data which was uploaded `since` then. With `purges`, it first has all of them remove erased data.
#[boxed]
pub(super) async fn find_remnants_on_workers(
    service: &Service,
    since: Time,
    purges: bool,
) -> Result<Vec<Remnant>> {
    note_workers(service).await?;
    let mut silent = BTreeSet::from_iter(list_caching_workers(&service.catalog, since).await?);
    if let Some(workers) = service.cluster.as_ref().map(|cluster| cluster.data_workers()) {
        let answers = match purges {
            true => workers.purge_erased().await,
            false => workers.names().into_iter().map(|name| (name, true)).collect(),
        };
        for (name, has_confirmed) in answers {
            _ = if has_confirmed { silent.remove(&name) } else { silent.insert(name) };
        }
    }
    let what = "This worker did not answer, or has left the cluster. Start it, and it removes its cached data before it serves any. \
                    Then run `braid erase verify`. If it never returns, wipe its disk.";
    Ok(shorten_remnants(silent.iter().map(|name| Remnant::unknown("worker", name, what)).collect()))
}

/// Has the workers remove all erased data, and drops the remnants of those that confirm it.
#[boxed]
pub(super) async fn purge_workers(service: &Service, remnants: &mut Vec<Remnant>) {
    let Some(cluster) = &service.cluster else { return };
    let answers = cluster.data_workers().purge_erased().await;
    remnants.retain(|remnant| !(remnant.is_worker() && answers.get(&remnant.subject) == Some(&true)));
}
