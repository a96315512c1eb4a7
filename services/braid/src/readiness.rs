//! Readiness of this process, as reported by `/readyz`.
//!
//! A load balancer stops using a process that is not ready. That helps only if the others are better off, so readiness fails
//! only for a reason of the process's own:
//!
//! * It has not reached both the key-value store and the storage since it started, or it is stopping.
//! * It has lost both, so it is most likely cut off from the network, and can serve nothing.
//! * Its own disk refuses writes. A shared store that refuses them still serves reads.
//! * It must not serve: the data has a newer format, or another installation has taken over.
//!
//! The loss or slowness of one dependency may be shared by all processes, and none of them can tell. It shows in the report
//! and in a metric, and alerts compare the processes.

mod dependency;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Weak};
use std::time::Duration;

use braid_auth::installation::{self, InstallationError};
use braid_kv::{Kv, KvError};
use braid_metadata::Service;
use braid_objects::{ObjectError, ObjectStore};
use braid_types::Reason;
use parking_lot::RwLock;
use serde::Serialize;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use self::dependency::{Contact, Dependency, Finding, PROBE_TIMEOUT, too_slow};

/// Time for which a report is cached, so that many requests cause only one probe.
const ANSWER_LIFETIME: Duration = Duration::from_secs(1);

/// Status of each dependency: `ok`, or the problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Report {
    /// Whether the process should get requests. It may, although a dependency has a problem.
    pub(crate) ready: bool,
    kv: String,
    format: String,
    storage: String,
}

/// The dependencies of a process, registered as they become available.
pub(crate) struct Readiness {
    kv: RwLock<KvState>,
    storage: Arc<dyn ObjectStore>,
    service: RwLock<Weak<Service>>,
    stopping: CancellationToken,
    /// Its probe finds out whether the data format is known.
    kv_probes: Dependency,
    /// Its probe finds out whether the local disk takes data.
    storage_probes: Dependency,
    /// Why the installation takes no writes, if another has taken over. An outage does not clear it.
    replaced: RwLock<Option<String>>,
    last: Mutex<Option<(Instant, Report)>>,
}

/// The key-value store, or the reason it is not available yet.
#[derive(Clone)]
enum KvState {
    Missing(String),
    There { kv: Arc<dyn Kv>, home: String },
}

impl Readiness {
    /// Creates the state of a process that has `storage` but no key-value store yet. It is no longer ready
    /// once `stopping` is cancelled.
    pub(crate) fn new(storage: Arc<dyn ObjectStore>, stopping: CancellationToken) -> Self {
        Self {
            kv: RwLock::new(KvState::Missing("not opened yet".to_owned())),
            storage,
            service: RwLock::default(),
            stopping,
            kv_probes: Dependency::default(),
            storage_probes: Dependency::default(),
            replaced: RwLock::default(),
            last: Mutex::default(),
        }
    }

    /// Records why the key-value store cannot be opened.
    pub(crate) fn kv_is_missing(&self, reason: String) {
        *self.kv.write() = KvState::Missing(reason);
    }

    /// Records the open key-value store and its name.
    pub(crate) fn kv_is(&self, kv: Arc<dyn Kv>, home: &str) {
        *self.kv.write() = KvState::There { kv, home: home.to_owned() };
    }

    /// Records the service, which knows whether the storage still belongs to this installation.
    pub(crate) fn service_is(&self, service: &Arc<Service>) {
        *self.service.write() = Arc::downgrade(service);
    }

    /// Returns whether the key-value store accepts writes; `None` until it is open.
    pub(crate) fn kv_writable(&self) -> Option<Result<(), KvError>> {
        match &*self.kv.read() {
            KvState::Missing(_) => None,
            KvState::There { kv, .. } => Some(kv.writable()),
        }
    }

    /// Returns the name of each dependency that was probed recently, and whether it answered in time. Sends no request.
    pub(crate) fn dependencies(&self) -> impl Iterator<Item = (&'static str, bool)> {
        let all = [("kv", &self.kv_probes), ("storage", &self.storage_probes)];
        all.into_iter().filter_map(|(name, probes)| Some((name, probes.is_up()?)))
    }

    /// Probes every dependency, unless a recent report is cached.
    pub(crate) async fn report(&self) -> Report {
        let mut last = self.last.lock().await;
        let fresh = last.as_ref().filter(|(at, _)| at.elapsed() < ANSWER_LIFETIME);
        let mut report = match fresh {
            Some((_, report)) => report.clone(),
            None => self.ask().await,
        };
        if fresh.is_none() {
            *last = Some((Instant::now(), report.clone()));
        }
        report.ready &= !self.stopping.is_cancelled();
        report
    }

    async fn ask(&self) -> Report {
        let kv = self.kv.read().clone();
        let is_shared = matches!(&kv, KvState::There { kv, .. } if kv.is_remote());
        let (format, disk) = tokio::join!(
            self.kv_probes.probe(check_format(kv)),
            self.storage_probes.probe(check_disk(Arc::clone(&self.storage))),
        );
        let writable = self.kv_writable().unwrap_or(Ok(())).map_err(|error| error.to_string());
        let is_own_disk_fine = is_shared || writable.is_ok();
        let mut storage = disk.flatten();
        if format.is_ok() && is_own_disk_fine && storage.is_ok() {
            storage = self.ask_ownership().await;
        }
        let replaced = self.replaced.read().clone();
        let ready = can_serve(&[self.kv_probes.contact(), self.storage_probes.contact()])
            && is_own_disk_fine
            && replaced.is_none();
        let word = |part: Result<(), String>| part.err().unwrap_or_else(|| "ok".to_owned());
        let storage = replaced.unwrap_or_else(|| word(storage));
        match format {
            Ok(format) => Report { ready, kv: word(writable), format: word(format), storage },
            Err(kv) => {
                Report { ready, kv, format: "not known: the key-value store is missing".to_owned(), storage }
            }
        }
    }

    async fn ask_ownership(&self) -> Result<(), String> {
        let Some(service) = self.service.read().upgrade() else { return Ok(()) };
        let checked = timeout(PROBE_TIMEOUT, service.check_writable()).await;
        match checked.map_err(|_| too_slow(PROBE_TIMEOUT))? {
            Ok(()) => *self.replaced.write() = None,
            // It serves reads, and must be reachable for its take-over.
            Err(error) if error.reason() == Some(Reason::Standby) => *self.replaced.write() = None,
            Err(error) if error.reason() == Some(Reason::Replaced) => {
                *self.replaced.write() = Some(error.message().to_owned());
            }
            Err(error) => return Err(error.message().to_owned()),
        }
        Ok(())
    }
}

/// Returns whether each dependency was fine when it last answered, and one of them still answers.
fn can_serve(contacts: &[Contact; 2]) -> bool {
    contacts.iter().all(|contact| contact.finding == Some(Ok(())))
        && contacts.iter().any(|contact| !contact.is_lost)
}

/// Checks the data format. The outer error says why the key-value store does not answer.
async fn check_format(state: KvState) -> Result<Finding, String> {
    let (kv, home) = match state {
        KvState::Missing(reason) => return Err(reason),
        KvState::There { kv, home } => (kv, home),
    };
    match async { installation::check(&*kv.snapshot().await?, &home).await }.await {
        Err(InstallationError::Kv(error)) => Err(error.to_string()),
        // The process takes part in that upgrade, and its requests wait for the end.
        Err(InstallationError::Upgrading { .. }) => Ok(Ok(())),
        checked => Ok(checked.map_err(|error| error.to_string())),
    }
}

/// Checks the disk, if the storage is local. The outer error says why the storage does not answer.
async fn check_disk(storage: Arc<dyn ObjectStore>) -> Result<Finding, String> {
    match storage.reach().await {
        Ok(()) => Ok(Ok(())),
        Err(error @ (ObjectError::NoSpace { .. } | ObjectError::Io { .. })) => Ok(Err(error.to_string())),
        Err(error) => Err(error.to_string()),
    }
}
