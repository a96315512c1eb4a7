//! The workers that this process reads trees from: a configured list, until coordinators announce others.

use std::sync::Arc;

use braid_auth::MasterKey;
use braid_cache::{DataWorkers, GrantKeys, WorkerPlace, Workers};
use braid_coordinator::{Coordinators, Ring};
use braid_tls::peers::InstallationKey;
use braid_worker::{WorkerConnector, follow_data_caches};
use tokio_util::sync::CancellationToken;

use crate::cache_purger::CachePurger;
use crate::cluster::KnownCluster;
use crate::config::ServerConfig;

/// Purposes for deriving the cluster's internal keys from the master key.
pub(crate) const WORKERS: &str = "workers";
pub(crate) const COORDINATORS: &str = "coordinators";

/// Returns the credentials that this process presents to processes of one kind.
pub(crate) fn installation_key(master: &MasterKey, purpose: &str) -> InstallationKey {
    let keys = master.derive_all(purpose);
    InstallationKey::new(keys.signing(), &keys.accepted()[1..])
}

/// Returns the keys of the grants that nodes sign, and workers that cache data check.
pub(crate) fn grant_keys(master: &MasterKey) -> GrantKeys {
    GrantKeys::new(master.derive_all("data grants").accepted())
}

/// Returns the cluster of a server, whose worker list follows the coordinators until `stop`. Returns `None`
/// if neither workers nor coordinators are configured.
pub(crate) fn cluster(
    config: &ServerConfig,
    master: &MasterKey,
    stop: &CancellationToken,
) -> anyhow::Result<Option<Arc<KnownCluster>>> {
    if config.workers.is_empty() && config.coordinators.is_empty() {
        return Ok(None);
    }
    let key = installation_key(master, WORKERS);
    let workers = braid_worker::connect(&config.workers, key.clone())?.seen_from(config.zone.clone());
    let workers = Arc::new(workers.seen_by(config.worker_name.clone()));
    let coordinators = match &config.coordinators[..] {
        [] => None,
        addresses => {
            let key = installation_key(master, COORDINATORS);
            Some(Coordinators::new(addresses.to_vec(), key)?)
        }
    };
    let purger = Arc::new(CachePurger {
        ring: Arc::clone(&workers),
        coordinators: coordinators.clone(),
        key: key.clone(),
    });
    let data_workers = Arc::new(DataWorkers::new(grant_keys(master)).with_purger(purger.clone()));
    // Workers give out no URLs.
    if config.worker_name.is_none() {
        let following = follow_data_caches(Arc::clone(&workers), Arc::clone(&data_workers), key.clone());
        tokio::spawn(stop.clone().run_until_cancelled_owned(following));
        tokio::spawn(
            stop.clone().run_until_cancelled_owned(purger.follow_drained(Arc::clone(&data_workers))),
        );
    }
    let connector = WorkerConnector::new(key);
    if let Some(coordinators) = coordinators.clone() {
        let (followed, connector) = (Arc::clone(&workers), connector.clone());
        let following = async move {
            coordinators.watch_ring(|ring| take(&followed, &connector, ring)).await;
        };
        tokio::spawn(stop.clone().run_until_cancelled_owned(following));
    }
    let is_local = config.local_worker.is_some();
    Ok(Some(Arc::new(KnownCluster { workers, data_workers, connector, coordinators, is_local })))
}

fn take(workers: &Workers, connector: &WorkerConnector, ring: Ring) {
    let (epoch, count) = (ring.epoch, ring.members.len());
    let place = |member: braid_coordinator::RingMember| WorkerPlace {
        name: member.address,
        zone: member.zone,
        has_kv: member.has_kv,
    };
    let is_new = workers.change(epoch, ring.members.into_iter().map(place).collect(), |address| {
        let worker = connector.worker(address);
        worker.inspect_err(|error| tracing::warn!(%error, "a worker cannot be used")).ok()
    });
    if is_new {
        tracing::info!(epoch, workers = count, "the workers have changed");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ring(epoch: u64, addresses: &[&str]) -> Ring {
        let member = |address: &&str| braid_coordinator::RingMember {
            address: (*address).to_owned(),
            zone: None,
            has_kv: false,
        };
        Ring { epoch, members: addresses.iter().map(member).collect() }
    }

    #[tokio::test]
    async fn a_list_holds_until_there_is_a_ring_and_an_old_ring_never_does() {
        let workers = braid_worker::connect(&["a:1".to_owned()], [7; 32]).unwrap();
        let connector = WorkerConnector::new([7; 32]);
        for (epoch, told, known) in [
            (0, &[][..], &["a:1"][..]),
            (5, &["b:1", "nowhere", "c:1"], &["b:1", "c:1"]),
            (4, &["a:1"], &["b:1", "c:1"]),
            (6, &[], &[]),
        ] {
            take(&workers, &connector, ring(epoch, told));
            let names: Vec<String> = workers.places().into_iter().map(|place| place.name).collect();
            assert_eq!(names, known, "{epoch}");
        }
    }
}
