//! The shared infrastructure of a cluster's processes.

use std::path::{Path, PathBuf};

use braid::StoreServer;
use braid_kv_tikv::{TestPlace, Tikv, TikvSettings};
use braid_tikv::testing::Options;
use braid_types::{Clock, SystemClock, SystemRandom};

use super::binary::{Ended, run};
use super::server::{Key, Server};

/// A cluster and an object store, with the settings that processes need to use them.
pub(super) struct ClusterFixture {
    pub(super) place: TestPlace,
    /// The cluster URI passed to processes.
    kv: String,
    pub(super) store: StoreServer,
    pub(super) folder: tempfile::TempDir,
    /// Environment variables of nodes and workers, in addition to the store's key.
    pub(super) variables: Vec<(&'static str, String)>,
}

impl ClusterFixture {
    /// Uses the test cluster, which may be a real one.
    pub(super) async fn new() -> Self {
        Self::on(place_for_processes().await, "").await
    }

    /// Starts a cluster with these options; `settings` is appended to its URI.
    pub(super) async fn over(options: Options, settings: &str) -> Self {
        Self::on(TestPlace::started(on_machine_time(options)).await, settings).await
    }

    async fn on(place: TestPlace, settings: &str) -> Self {
        let kv = format!("{}{settings}", place.uri());
        let folder = tempfile::tempdir().unwrap();
        let any_port = "127.0.0.1:0".parse().unwrap();
        let store = StoreServer::start(&folder.path().join("store"), any_port).await.unwrap();
        let ground = Self { place, kv, store, folder, variables: Vec::new() };
        std::fs::write(ground.key_file(), "5".repeat(64)).unwrap();
        ground
    }

    pub(super) fn key_file(&self) -> PathBuf {
        self.folder.path().join("master.key")
    }

    /// Old versions are not collected, since a real cluster may be shared.
    pub(super) fn kv_options(&self) -> [&str; 4] {
        ["--kv", &self.kv, "--mvcc-retention", "off"]
    }

    fn options(&self) -> Vec<String> {
        let endpoint = format!("http://{}", self.store.address());
        let key_file = self.key_file().display().to_string();
        let storage = ["--storage", "s3://braid.local/lake", "--s3-endpoint", &endpoint];
        let cluster = self.kv_options();
        ["--master-key-file", &key_file]
            .into_iter()
            .chain(cluster)
            .chain(storage)
            .map(str::to_owned)
            .collect()
    }

    pub(super) fn environment(&self) -> Vec<(&str, &str)> {
        let key = self.store.key();
        let key = [("AWS_ACCESS_KEY_ID", &*key.access_key_id), ("AWS_SECRET_ACCESS_KEY", &*key.secret)];
        key.into_iter().chain(self.variables.iter().map(|(name, value)| (*name, &**value))).collect()
    }

    pub(super) async fn node(&self) -> Server {
        self.node_with(&[]).await
    }

    /// Starts a node with extra options.
    pub(super) async fn node_with(&self, more: &[&str]) -> Server {
        let options = self.options();
        let options: Vec<&str> = options.iter().map(String::as_str).chain(more.iter().copied()).collect();
        Server::node(&options, &self.environment()).await
    }

    /// Starts a node that reaches the object store at another endpoint.
    pub(super) async fn node_through(&self, endpoint: &str) -> Server {
        let options = self.options();
        let mut options: Vec<&str> = options.iter().map(String::as_str).collect();
        let place = options.iter().position(|option| *option == "--s3-endpoint").unwrap();
        options[place + 1] = endpoint;
        Server::node(&options, &self.environment()).await
    }

    /// Starts a worker with extra options.
    pub(super) async fn worker(&self, more: &[&str]) -> Server {
        let endpoint = format!("http://{}", self.store.address());
        let key_file = self.key_file().display().to_string();
        let storage = ["--storage", "s3://braid.local/lake", "--s3-endpoint", &endpoint];
        let options = [&storage, &["--master-key-file", &*key_file][..], more].concat();
        Server::worker(&options, &self.environment()).await
    }

    /// Starts a gateway with extra variables.
    pub(super) async fn gateway_with(&self, more: &[(&str, &str)]) -> Server {
        let endpoint = format!("http://{}", self.store.address());
        let key_file = self.key_file().display().to_string();
        let settings = [
            ("BRAID_KV", &*self.kv),
            ("BRAID_MVCC_RETENTION", "off"),
            ("BRAID_MASTER_KEY_FILE", &key_file),
            ("BRAID_STORAGE", "s3://braid.local/lake"),
            ("BRAID_S3_ENDPOINT", &endpoint),
        ];
        Server::gateway(&[&self.environment()[..], &settings, more].concat()).await
    }

    /// Starts a single coordinator with extra options.
    pub(super) async fn coordinator(&self, more: &[&str]) -> Server {
        let (data, key_file) = (self.folder.path().join("coordinator"), self.key_file());
        let options = ["--data", data.to_str().unwrap(), "--master-key-file", key_file.to_str().unwrap()];
        Server::coordinator(&[&options[..], more].concat(), &[]).await
    }

    /// Runs a node that is expected to fail at startup, with one option changed.
    pub(super) fn refused(&self, option: &str, value: &str) -> Ended {
        let mut arguments = self.options();
        let place = arguments.iter().position(|argument| argument == option).unwrap();
        arguments[place + 1] = value.to_owned();
        self.run_node(arguments)
    }

    /// Runs a node that is expected to fail at startup, with extra options.
    pub(super) fn refused_with(&self, more: &[&str]) -> Ended {
        self.run_node(self.options().into_iter().chain(more.iter().map(ToString::to_string)).collect())
    }

    fn run_node(&self, mut arguments: Vec<String>) -> Ended {
        arguments
            .splice(0..0, ["metadata", "--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0"].map(String::from));
        run(&arguments, &self.environment())
    }

    pub(super) fn create_key(&self) -> Ended {
        create_key(&self.kv, &self.key_file())
    }

    pub(super) fn reseal(&self) -> Ended {
        run(&["key", "reseal", "--kv", &self.kv, "--master-key-file", self.key_file().to_str().unwrap()], &[])
    }

    /// Creates another key for the administrator.
    pub(super) fn key(&self) -> Key {
        printed_key(&self.create_key().ok())
    }

    /// Opens the key-value store as a node does.
    pub(super) async fn kv(&self) -> Tikv {
        Tikv::connect(self.place.uri(), TikvSettings::default(), &SystemRandom).await.unwrap()
    }
}

pub(super) fn create_key(kv: &str, key_file: &Path) -> Ended {
    run(&["key", "create", "--kv", kv, "--master-key-file", key_file.to_str().unwrap(), "--user", "ada"], &[])
}

pub(super) fn printed_key(printed: &str) -> Key {
    let after = |label: &str| {
        let line = printed.lines().find_map(|line| line.split_once(label));
        line.unwrap_or_else(|| panic!("'{label}' is not in: {printed}")).1.to_owned()
    };
    Key { id: after("BRAID_ACCESS_KEY_ID="), secret: after("BRAID_SECRET_ACCESS_KEY=") }
}

/// Returns a place in a real cluster, or in a mock that has the time of the object store and the workers.
pub(super) async fn place_for_processes() -> TestPlace {
    match std::env::var_os("BRAID_TEST_PD") {
        Some(_) => TestPlace::new().await,
        None => TestPlace::started(on_machine_time(Options::default())).await,
    }
}

/// Makes the mock's clock start at the machine's time.
pub(super) fn on_machine_time(options: Options) -> Options {
    Options { now_ms: SystemClock.now().seconds.unsigned_abs() * 1000, ..options }
}
