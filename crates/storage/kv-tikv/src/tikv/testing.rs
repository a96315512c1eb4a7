//! Stores for tests: in a protocol server, or in the real cluster that `BRAID_TEST_PD` names.

use super::{Tikv, TikvSettings, TikvUri, convert, settings::keys};
use braid_boxed::boxed;
use braid_kv::KvError;
use braid_tikv::testing::{Lifeline, Options, TestCluster};
use braid_types::{Clock, Random, SystemRandom};
use std::{
    sync::{Arc, LazyLock},
    time::Duration,
};
use tokio::runtime::Runtime;

/// Environment variable that names a real cluster as in a [`TikvUri`]:
/// `HOST[:PORT][,HOST[:PORT]]…[?SETTINGS]`. Tests then run there, each in its own key range.
const REAL_CLUSTER: &str = "BRAID_TEST_PD";

/// Environment variable that names a test run on a real cluster, so that its keys can be removed together.
const RUN: &str = "BRAID_TEST_RUN";

/// Returns the common start of this run's prefixes, if the run has a name.
pub(super) fn run() -> Option<String> {
    std::env::var(RUN).ok().map(|name| format!("test-{name}-"))
}

/// A server on its own runtime, so that it outlives the runtimes of single tests.
static SHARED: LazyLock<(Runtime, TestPlace)> = LazyLock::new(|| {
    let threads = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = threads.expect("a thread can be had");
    // A test may call this from its runtime, where blocking on another runtime is not allowed.
    let started = std::thread::scope(|scope| {
        scope.spawn(|| runtime.block_on(TestPlace::started(Options::default()))).join()
    });
    (runtime, started.expect("the server starts"))
});

/// An empty cluster, or a new key prefix in a shared one. Stores opened on it share their keys.
#[derive(Clone)]
pub struct TestPlace {
    uri: TikvUri,
    server: Option<Arc<TestCluster>>,
}

impl TestPlace {
    /// Creates an empty place.
    ///
    /// # Panics
    /// If the server cannot be started, or the variable names no cluster.
    #[boxed]
    pub async fn new() -> Self {
        match std::env::var(REAL_CLUSTER) {
            Ok(hosts) => Self::real(&hosts),
            Err(_) => Self::started(Options::default()).await,
        }
    }

    /// Creates a place in the cluster shared by this process's tests, which is cheap.
    ///
    /// # Panics
    /// Same as [`new`](Self::new).
    pub fn shared() -> Self {
        match std::env::var(REAL_CLUSTER) {
            Ok(hosts) => Self::real(&hosts),
            Err(_) => Self { uri: apart(&SHARED.1.uri), ..SHARED.1.clone() },
        }
    }

    /// Creates a place in a new protocol server with these options, ignoring the environment variable. For
    /// tests of faults and call counts.
    ///
    /// # Panics
    /// If the server cannot be started.
    #[boxed]
    pub async fn started(options: Options) -> Self {
        let server = TestCluster::start(options).await.expect("loopback has free ports");
        let uri = format!("tikv://{}", server.endpoints().join(","));
        let uri = uri.parse().expect("endpoints are hosts with ports");
        Self { uri, server: Some(Arc::new(server)) }
    }

    /// Creates a place in a new protocol server, whose stores use `BatchCommands`.
    #[cfg(test)]
    pub(super) async fn batching() -> Self {
        let place = Self::started(Options::default()).await;
        Self { uri: format!("{}?batch-commands=on", place.uri).parse().unwrap(), ..place }
    }

    fn real(hosts: &str) -> Self {
        let uri: TikvUri = format!("tikv://{hosts}").parse().expect("the variable names a cluster");
        Self { uri: apart(&uri), server: None }
    }

    /// Returns the cluster's URI.
    pub fn uri(&self) -> &TikvUri {
        &self.uri
    }

    /// Returns the server, unless this is a real cluster.
    pub fn server(&self) -> Option<&TestCluster> {
        self.server.as_deref()
    }

    /// Opens a store with short lock waits, on this runtime.
    ///
    /// # Panics
    /// If the cluster does not respond.
    #[boxed]
    pub async fn open(&self, settings: TikvSettings, clock: Arc<dyn Clock>) -> Tikv {
        let client = settings.client(&self.uri);
        // A real cluster's history is shared with other users.
        let retention = client.retention.filter(|_| self.server.is_some());
        let client =
            braid_tikv::Settings { commit_lock_wait: Duration::from_millis(20), retention, ..client };
        let opened = Tikv::connect_as(&self.uri, client, settings, clock, &SystemRandom).await;
        opened.expect("the cluster answers")
    }

    /// Opens a store as a separate process would, with client settings changed by `adjust`. With in-memory
    /// connections, cutting the lifeline simulates a crash of that process.
    ///
    /// # Errors
    /// Same as [`Tikv::connect`].
    ///
    /// # Panics
    /// If this is a real cluster.
    pub async fn open_mortal(
        &self,
        settings: TikvSettings,
        adjust: impl FnOnce(braid_tikv::Settings) -> braid_tikv::Settings,
        clock: Arc<dyn Clock>,
        seed: u64,
    ) -> Result<(Tikv, Lifeline), KvError> {
        let server = self.server().expect("only processes of a protocol server can be killed");
        let client = adjust(settings.client(&self.uri));
        let opened = server.mortal_client(client, seed).await;
        let (client, lifeline) = opened.map_err(|error| convert::error(error, &keys(&self.uri)))?;
        Ok((Tikv::over(client, &self.uri, settings, clock).await?, lifeline))
    }
}

/// Returns the URI of the same cluster with a unique prefix.
fn apart(uri: &TikvUri) -> TikvUri {
    let random: &dyn Random = &SystemRandom;
    uri.with_prefix(format!("{}{:032x}", run().unwrap_or_default(), u128::from_be_bytes(random.bytes())))
}
