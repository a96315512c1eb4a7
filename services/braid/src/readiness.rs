//! Readiness of this process, as reported by `/readyz`.

use std::sync::{Arc, Weak};
use std::time::Duration;

use braid_auth::installation::{self, InstallationError};
use braid_kv::{Kv, KvError};
use braid_metadata::Service;
use braid_objects::ObjectStore;
use parking_lot::RwLock;
use serde::Serialize;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

/// Timeout for probing one dependency.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Time for which a report is cached, so that many requests cause only one probe.
const ANSWER_LIFETIME: Duration = Duration::from_secs(1);

/// Status of each dependency: `ok`, or the problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Report {
    /// Whether all dependencies are available.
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
        let kv = RwLock::new(KvState::Missing("not opened yet".to_owned()));
        Self { kv, storage, service: RwLock::default(), stopping, last: Mutex::default() }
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
        let ((kv, format), mut storage) = tokio::join!(self.ask_kv(), self.ask_storage());
        if kv.is_ok() && storage.is_ok() {
            storage = self.ask_ownership().await;
        }
        let parts = [&kv, &format, &storage];
        let ready = parts.into_iter().all(Result::is_ok);
        let word = |part: Result<(), String>| part.err().unwrap_or_else(|| "ok".to_owned());
        Report { ready, kv: word(kv), format: word(format), storage: word(storage) }
    }

    /// Probes the key-value store and checks its data format.
    async fn ask_kv(&self) -> (Result<(), String>, Result<(), String>) {
        let not_reached = |reason| (Err(reason), Err("not known: the key-value store is missing".to_owned()));
        let ground = self.kv.read().clone();
        let (kv, home) = match ground {
            KvState::Missing(reason) => return not_reached(reason),
            KvState::There { kv, home } => (kv, home),
        };
        let check = async { installation::check(&*kv.snapshot().await?, &home).await };
        match timeout(PROBE_TIMEOUT, check).await {
            Ok(Ok(())) => (kv.writable().map_err(|error| error.to_string()), Ok(())),
            Ok(Err(InstallationError::Kv(error))) => not_reached(error.to_string()),
            Ok(Err(error)) => (Ok(()), Err(error.to_string())),
            Err(_) => not_reached(too_slow()),
        }
    }

    async fn ask_ownership(&self) -> Result<(), String> {
        let Some(service) = self.service.read().upgrade() else { return Ok(()) };
        let checked = timeout(PROBE_TIMEOUT, service.check_writable()).await.map_err(|_| too_slow())?;
        checked.map_err(|error| error.message().to_owned())
    }

    async fn ask_storage(&self) -> Result<(), String> {
        match timeout(PROBE_TIMEOUT, self.storage.reach()).await {
            Ok(reached) => reached.map_err(|error| error.to_string()),
            Err(_) => Err(too_slow()),
        }
    }
}

fn too_slow() -> String {
    format!("no answer within {PROBE_TIMEOUT:?}")
}

#[cfg(test)]
mod tests {
    use braid_kv::{Memory, MemorySettings};
    use braid_objects::{Failure, Faulty, MemoryStore, Operation};
    use braid_types::SystemClock;

    use super::*;

    const HOME: &str = "cluster 7";

    fn store() -> Arc<dyn Kv> {
        Arc::new(Memory::new(MemorySettings::default(), Arc::new(SystemClock)))
    }

    /// Returns the report after the cached one has expired.
    async fn later(readiness: &Readiness) -> Report {
        tokio::time::advance(ANSWER_LIFETIME).await;
        readiness.report().await
    }

    fn said(kv: &str, format: &str, storage: &str) -> Report {
        let ready = [kv, format, storage] == ["ok"; 3];
        Report { ready, kv: kv.into(), format: format.into(), storage: storage.into() }
    }

    #[tokio::test(start_paused = true)]
    async fn each_part_is_named_until_it_is_there() {
        let storage = Arc::new(Faulty::new(Arc::new(MemoryStore::new(Arc::new(SystemClock)))));
        let readiness = Readiness::new(storage.clone(), CancellationToken::new());
        let unknown = "not known: the key-value store is missing";
        assert_eq!(readiness.report().await, said("not opened yet", unknown, "ok"));
        readiness.kv_is_missing("no leader".into());
        assert_eq!(later(&readiness).await, said("no leader", unknown, "ok"));

        let kv = store();
        readiness.kv_is(Arc::clone(&kv), HOME);
        let absent = "no node has written the record of the installation into cluster 7 yet";
        assert_eq!(later(&readiness).await, said("ok", absent, "ok"));
        installation::claim(&*kv, HOME).await.unwrap();
        assert_eq!(later(&readiness).await, said("ok", "ok", "ok"));

        storage.fail(Operation::Head, 1, Failure::Unavailable);
        let busy = "store unavailable for \"_braid/ready\": slow down";
        assert_eq!(later(&readiness).await, said("ok", "ok", busy));
        kv.close().await;
        assert_eq!(later(&readiness).await, said("the store is closed", unknown, "ok"));
    }

    #[tokio::test(start_paused = true)]
    async fn an_answer_is_given_again_but_not_after_the_end_began() {
        let storage = Arc::new(Faulty::new(Arc::new(MemoryStore::new(Arc::new(SystemClock)))));
        let stopping = CancellationToken::new();
        let readiness = Readiness::new(storage.clone(), stopping.clone());
        let kv = store();
        installation::claim(&*kv, HOME).await.unwrap();
        readiness.kv_is(kv, HOME);
        assert!(readiness.report().await.ready);
        storage.fail(Operation::Head, 1, Failure::Unavailable);
        assert!(readiness.report().await.ready, "nobody was asked");
        assert!(!later(&readiness).await.ready);
        assert!(later(&readiness).await.ready);
        stopping.cancel();
        assert!(!readiness.report().await.ready);
    }
}
