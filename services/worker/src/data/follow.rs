//! How a node knows which of its workers cache data.
//!
//! It keeps a stream open to each. So it learns of a process that ends at once, and of a lost machine within seconds, with or without
//! coordinators. It tells those that cache data of each other, and of what is erased.

use std::collections::{BTreeSet, HashMap};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{DataMember, DataWorkers, Workers};
use braid_tls::peers::InstallationKey;
use braid_types::{Code, Error};
use braid_wire::proto::WatchDataCacheResponse;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;
use tonic::Streaming;

use super::client::{RemoteCache, SILENCE, within};
use super::convert::cache_host;

/// Interval for looking at the ring, which is in memory.
const RING_INTERVAL: Duration = Duration::from_millis(200);

/// Delay before a lost worker is asked again.
const PAUSE: Duration = Duration::from_millis(500);

/// The same for a worker that refuses this node, or cannot delete erased data.
const LONG_PAUSE: Duration = Duration::from_secs(30);

/// Interval for naming the workers again, as a node that reaches fewer may have named others.
const REMINDER: Duration = Duration::from_secs(30);

/// Interval for renewing a worker's lease, which lasts 10 seconds.
const RENEWAL: Duration = Duration::from_secs(2);

/// Keeps in `caching` those of `workers` that cache data, respond, and confirm its tombstones. Never returns.
#[boxed]
pub async fn follow_data_caches(workers: Arc<Workers>, caching: Arc<DataWorkers>, key: InstallationKey) {
    let known = Arc::new(Known { caching, changes: watch::Sender::new(()) });
    let mut followed: HashMap<String, AbortOnDropHandle<()>> = HashMap::new();
    loop {
        let names: BTreeSet<String> = workers.places().into_iter().map(|place| place.name).collect();
        let gone: Vec<_> = followed.extract_if(|name, _| !names.contains(name)).collect();
        for (name, task) in gone {
            task.abort();
            // Once it has ended, it cannot add the worker again.
            let _ = task.await;
            known.remove(&name);
        }
        for name in names {
            if !followed.contains_key(&name)
                && let Ok(worker) = RemoteCache::new(&name, &key)
            {
                let task = tokio::spawn(Arc::clone(&known).follow(Arc::new(worker)));
                followed.insert(name, AbortOnDropHandle::new(task));
            }
        }
        sleep(RING_INTERVAL).await;
    }
}

struct Known {
    caching: Arc<DataWorkers>,
    changes: watch::Sender<()>,
}

impl Known {
    async fn follow(self: Arc<Self>, worker: Arc<RemoteCache>) {
        loop {
            let ended = self.watch(&worker).await;
            self.remove(&worker.address);
            let is_lasting = ended.is_err_and(|error| error.code() == Code::Unauthenticated);
            sleep(if is_lasting { LONG_PAUSE } else { PAUSE }).await;
        }
    }

    /// Follows one run of a worker.
    async fn watch(&self, worker: &Arc<RemoteCache>) -> Result<(), Error> {
        let mut messages = worker.watch().await?;
        let Some(WatchDataCacheResponse { url, zone, limit_bytes }) =
            within(SILENCE, messages.message()).await?
        else {
            return Ok(());
        };
        let Some(host) = cache_host(&url, Some(zone).filter(|zone| !zone.is_empty())) else {
            while let Ok(Some(_)) = messages.message().await {}
            return Ok(());
        };
        let name = worker.address.clone();
        let member = DataMember { name, host, limit_bytes, worker: worker.clone() };
        tokio::select! {
            ended = until_silent(messages) => ended,
            Err(error) = self.name_peers(worker) => Err(error),
            Err(error) = self.send_tombstones(worker, member) => Err(error),
        }
    }

    /// Sends readers to a worker for as long as it confirms.
    async fn send_tombstones(&self, worker: &RemoteCache, member: DataMember) -> Result<Infallible, Error> {
        loop {
            let changed = self.caching.tombstones_changed();
            let Some(erased) = self.caching.tombstones().await else {
                changed.await;
                continue;
            };
            let synced = worker.sync_tombstones(&erased).await;
            let pause = if synced.is_ok() { RENEWAL } else { LONG_PAUSE };
            match synced {
                Ok(()) => self.add(&member),

                Err(error) if error.code() == Code::Internal => {
                    tracing::warn!(worker = member.name, %error, "a worker cannot delete erased data, and gets no readers");
                    self.remove(&member.name);
                }
                Err(error) => return Err(error),
            }
            let _ = timeout(pause, changed).await;
        }
    }

    async fn name_peers(&self, worker: &RemoteCache) -> Result<Infallible, Error> {
        let mut changes = self.changes.subscribe();
        loop {
            let names = self.caching.names();
            if names.contains(&worker.address) {
                worker.set_peers(names).await?;
            }
            let _ = timeout(REMINDER, changes.changed()).await;
        }
    }

    fn add(&self, member: &DataMember) {
        if !self.caching.names().contains(&member.name) {
            tracing::info!(worker = member.name, url = member.host.url, "a worker caches data");
            self.caching.add(member.clone());
            self.changes.send_replace(());
        }
    }

    fn remove(&self, name: &str) {
        if self.caching.remove(name) {
            tracing::info!(worker = name, "a worker's data cache is no longer used");
            self.changes.send_replace(());
        }
    }
}

async fn until_silent(mut messages: Streaming<WatchDataCacheResponse>) -> Result<(), Error> {
    while within(SILENCE, messages.message()).await?.is_some() {}
    Ok(())
}
