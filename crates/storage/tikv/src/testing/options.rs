//! Options of a test cluster.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;

/// The release that the servers behave like, where releases differ.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Release {
    /// TiKV and PD 8.5.
    #[default]
    V8_5,
    /// Their main branches of August 2026.
    Main,
}

/// The initial configuration of a test cluster.
#[derive(Clone, Debug)]
pub struct Options {
    /// The release of PD and all stores.
    pub release: Release,
    /// Number of stores, at least one; their ids are 1, 2 and so on. Each of the first three has a replica of
    /// every region.
    pub stores: u64,
    /// Number of PD members, at least one; the first leads.
    pub pd_members: usize,
    /// Start keys of the regions after the first.
    pub split_at: Vec<Bytes>,
    /// A region that holds more keys than this after a commit is split in the middle.
    pub split_above: Option<usize>,
    /// The stores take turns in leading the regions that `split_at` and `split_above` create. Otherwise the first leads all.
    pub balance_leaders: bool,
    /// Keyspaces by name and id.
    pub keyspaces: Vec<(String, u32)>,
    /// Keyspaces have safe points of their own.
    pub separate_gc: bool,
    /// Stores do not support keyspaces, even if PD has some. Otherwise they support them if any exist.
    pub api_v1: bool,
    /// The random seed.
    pub seed: u64,
    /// Initial time of the cluster's clock, in milliseconds since 1970.
    pub now_ms: u64,
    /// Reads the machine's clock, whose jumps the cluster then follows as PD does. It takes the place of `now_ms`.
    pub machine_ms: Option<fn() -> u64>,
    /// Maximum wait of a pessimistic lock request.
    pub lock_wait: Duration,
    /// Listen address of the first PD member, on loopback. All other servers use a free port of the same
    /// address.
    pub listen: SocketAddr,
    /// Listen in memory instead of on loopback, only for clients from
    /// [`TestCluster::client`](super::TestCluster::client). There is no real I/O then: with the runtime's
    /// clock paused, time advances only when all tasks wait for it.
    pub in_memory: bool,
    /// Record the calls that end transactions, for
    /// [`TestCluster::ending_calls`](super::TestCluster::ending_calls). This uses memory.
    pub journal: bool,
    /// Serve TLS only.
    pub tls: Option<TlsIdentity>,
}

/// A server's TLS identity and its requirement on clients, all in PEM.
#[derive(Clone, Debug)]
pub struct TlsIdentity {
    /// The certificate and its chain.
    pub certificate: String,
    /// Its private key.
    pub key: String,
    /// The authority that must have signed clients' certificates; none: clients need no certificate.
    pub client_ca: Option<String>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            release: Release::default(),
            stores: 1,
            pd_members: 1,
            split_at: Vec::new(),
            split_above: None,
            balance_leaders: false,
            keyspaces: Vec::new(),
            separate_gc: false,
            api_v1: false,
            seed: 0,
            now_ms: 1_767_225_600_000,
            machine_ms: None,
            lock_wait: Duration::from_secs(1),
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            in_memory: false,
            journal: false,
            tls: None,
        }
    }
}
