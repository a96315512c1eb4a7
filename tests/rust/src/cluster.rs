//! Metadata nodes over one TiKV cluster and one object store, all in this process.

mod counts;
mod forwarding;
mod nodes;

use braid::{Server, ServerConfig, StorageConfig, StoreServer};
use braid_auth::{MasterKey, NewKey};
use braid_client::Client;
use braid_kv_tikv::TestPlace;
use braid_objects::{S3Config, S3Credentials};
use braid_tikv::testing::{Options, TestCluster};
use braid_types::SystemRandom;
use tokio::runtime::Runtime;

use crate::lake::{impatient, patient};

/// The state shared by the nodes of one installation.
struct Installation {
    place: TestPlace,
    store: StoreServer,
    master: MasterKey,
    _folder: tempfile::TempDir,
}

/// A node on its own runtime, which can be killed as abruptly as a process.
struct Node {
    runtime: Option<Runtime>,
    server: Option<Server>,
}

impl Installation {
    async fn new(options: Options) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let any_port = "127.0.0.1:0".parse().unwrap();
        let store = StoreServer::start(folder.path(), any_port).await.unwrap();
        let place = TestPlace::started(options).await;
        Self { place, store, master: MasterKey::generate(&SystemRandom), _folder: folder }
    }

    fn cluster(&self) -> &TestCluster {
        self.place.server().expect("it was started here")
    }

    fn config(&self) -> ServerConfig {
        let key = self.store.key();
        let credentials = S3Credentials {
            access_key_id: key.access_key_id.clone(),
            secret_access_key: key.secret.clone(),
            session_token: None,
        };
        let endpoint_url = Some(format!("http://{}", self.store.address()));
        let config = Box::new(S3Config { endpoint_url, ..S3Config::aws("us-east-1", credentials) });
        let storage = StorageConfig::S3 {
            default_prefix: "s3://braid.local/lake".parse().unwrap(),
            config,
            express: None,
            express_data: None,
        };
        let mut config = ServerConfig::in_cluster(self.place.uri().clone(), self.master.clone(), storage);
        // A renewal in the background would be counted as a call of the operation that is measured.
        config.operation.owner_lease = Some(std::time::Duration::from_secs(3600));
        config
    }

    async fn node(&self) -> Node {
        Node::start(self.config()).await
    }
}

impl Node {
    async fn start(config: ServerConfig) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let server = runtime.spawn(async { Box::pin(Server::start(config)).await.unwrap() }).await.unwrap();
        Self { runtime: Some(runtime), server: Some(server) }
    }

    fn server(&self) -> &Server {
        self.server.as_ref().expect("the node runs")
    }

    /// Returns a client that does not retry.
    fn client(&self, key: &NewKey) -> Client {
        impatient(&self.server().grpc_url(), &key.id, key.secret.expose())
    }

    /// Aborts all of the node's work, without a graceful shutdown.
    fn kill(mut self) {
        self.runtime.take().expect("the node runs").shutdown_background();
    }

    /// Stops the node gracefully.
    async fn stop(mut self) {
        let (runtime, server) = (self.runtime.take().unwrap(), self.server.take().unwrap());
        runtime.spawn(server.stop()).await.unwrap().unwrap();
        runtime.shutdown_background();
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Blocking on a runtime's shutdown is not allowed in an async context.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
