//! The two backends for transaction benchmarks: everything in one folder, or mutable state in a cluster.
//!
//! The cluster is the TiKV mock, so the figures show
//! the cost of Braid and the protocol, not the performance of a cluster. Set `BRAID_TEST_PD` to use a real
//! cluster instead.

use std::path::Path;
use std::sync::Arc;

use braid::{KvConfig, Server, ServerConfig};
use braid_kv::{Embedded, EmbeddedSettings, KeyRange, Kv};
use braid_kv_tikv::{Tikv, TikvSettings, TikvUri};
use braid_types::{Random, SystemClock, SystemRandom};

use crate::child::Child;

/// The variable that selects a real cluster.
const REAL_CLUSTER: &str = "BRAID_TEST_PD";

/// The storage for mutable state.
pub(super) enum Backend {
    /// In the data folder.
    Embedded,
    /// In a cluster.
    Tikv(Box<Cluster>),
}

/// A cluster with separate key spaces for the server and the bare store.
pub(super) struct Cluster {
    served: TikvUri,
    bare: TikvUri,
    /// The protocol server, unless this is a real cluster.
    server: Option<Child>,
}

impl Backend {
    /// Creates a backend on an empty cluster.
    pub(super) async fn tikv() -> anyhow::Result<Self> {
        let (hosts, server) = match std::env::var(REAL_CLUSTER) {
            Ok(hosts) => (hosts, None),
            Err(_) => {
                let (server, pd) = Child::tikv_mock(&[]).await?;
                (pd, Some(server))
            }
        };
        let random: &dyn Random = &SystemRandom;
        let run = u64::from_be_bytes(random.bytes());
        let and = if hosts.contains('?') { '&' } else { '?' };
        let keys = |of| format!("tikv://{hosts}{and}prefix=bench-{run:x}-{of}").parse();
        Ok(Self::Tikv(Box::new(Cluster { served: keys("served")?, bare: keys("bare")?, server })))
    }

    /// Returns a figure's name for this backend.
    pub(super) fn name(&self, figure: &str) -> String {
        match self {
            Self::Embedded => format!("{figure}_embedded"),
            Self::Tikv(_) => format!("{figure}_tikv"),
        }
    }

    /// Starts a server with its data in this folder.
    pub(super) async fn serve(&self, data: &Path) -> anyhow::Result<Server> {
        let config = ServerConfig::in_folder(data);
        let config = match self {
            Self::Embedded => config,
            // Old versions are not collected, since a real cluster may be shared.
            Self::Tikv(cluster) => ServerConfig {
                kv: KvConfig::Cluster(cluster.served.clone().into()),
                mvcc_retention: None,
                ..config
            },
        };
        Box::pin(Server::start(config)).await
    }

    /// Opens a separate store of the same kind for exclusive use.
    pub(super) async fn bare_store(&self, folder: &Path) -> anyhow::Result<Arc<dyn Kv>> {
        let clock = Arc::new(SystemClock);
        match self {
            Self::Embedded => {
                let settings = EmbeddedSettings::default();
                Ok(Arc::new(Embedded::open(&folder.join("bare.redb"), settings, clock, &SystemRandom)?))
            }
            Self::Tikv(cluster) => {
                Ok(Arc::new(Tikv::connect(&cluster.bare, TikvSettings::default(), &SystemRandom).await?))
            }
        }
    }

    /// Stops the test cluster, if any, or removes the benchmark's data from a real one.
    pub(super) async fn stop(self) -> anyhow::Result<()> {
        let Self::Tikv(cluster) = self else { return Ok(()) };
        if cluster.server.is_some() {
            return Ok(());
        }
        for uri in [&cluster.served, &cluster.bare] {
            let store = Tikv::connect(uri, TikvSettings::default(), &SystemRandom).await?;
            store.destroy(KeyRange::all()).await?;
        }
        Ok(())
    }
}
