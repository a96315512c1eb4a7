//! A whole cluster under load, whose components fail one after another.

use std::sync::Arc;

use braid_client::Client;
use braid_dev_s3::{ACCESS_KEY_ID, DevS3, Options, Outage, SECRET_ACCESS_KEY, Settings};
use braid_kv_tikv::TestPlace;
use braid_types::{SystemClock, SystemRandom};

use super::binary::run;
use super::ground::printed_key;
use super::server::{Key, Server};
use crate::lake::{lake, patient};
use crate::tcp_proxy::TcpProxy;
use crate::traffic::Traffic;

const EXPRESS: &str = "ranges--use1-az4--x-s3";

/// The cluster's stores and the settings of its processes.
struct Installation {
    _place: TestPlace,
    s3: DevS3,
    folder: tempfile::TempDir,
    /// Coordinator addresses that stay valid across restarts.
    coordinators: [TcpProxy; 3],
    peers: String,
    environment: Vec<(&'static str, String)>,
}

impl Installation {
    async fn new() -> Self {
        let place = super::ground::place_for_processes().await;
        let buckets = ["lake", EXPRESS].map(|name| name.parse().unwrap()).to_vec();
        let options = Options { buckets, settings: Settings::instant(), ..Options::default() };
        let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
        let coordinators = [TcpProxy::open().await, TcpProxy::open().await, TcpProxy::open().await];
        let peers = coordinators.each_ref().map(|proxy| proxy.address().to_string()).join(",");
        let environment = vec![
            ("BRAID_MASTER_KEY", "5".repeat(64)),
            ("BRAID_KV", place.uri().to_string()),
            ("BRAID_MVCC_RETENTION", "off".to_owned()),
            ("BRAID_STORAGE", "s3://lake/braid".to_owned()),
            ("BRAID_EXPRESS_STORAGE", format!("s3://{EXPRESS}/braid")),
            ("BRAID_S3_ENDPOINT", s3.url()),
            ("BRAID_COORDINATORS", peers.clone()),
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID.to_owned()),
            ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY.to_owned()),
        ];
        Self { _place: place, s3, folder: tempfile::tempdir().unwrap(), coordinators, peers, environment }
    }

    fn environment(&self) -> Vec<(&str, &str)> {
        self.environment.iter().map(|(name, value)| (*name, &**value)).collect()
    }

    /// Starts a coordinator with its persisted state.
    async fn coordinator(&self, number: usize) -> Server {
        let proxy = &self.coordinators[number];
        let (advertised, data) = (proxy.address().to_string(), self.folder.path().join(number.to_string()));
        let options = ["--data", data.to_str().unwrap(), "--advertise", &advertised, "--peers", &self.peers];
        let server = Server::coordinator(&options, &self.environment()).await;
        proxy.set_target(server.grpc);
        server
    }

    async fn worker(&self) -> Server {
        Server::worker(&[], &self.environment()).await
    }

    /// Starts a node and points `proxy` at it.
    async fn node(&self, proxy: &TcpProxy) -> Server {
        let server = Server::node(&[], &self.environment()).await;
        proxy.set_target(server.grpc);
        server
    }

    fn key(&self) -> Key {
        printed_key(&run(&["key", "create", "--user", "ada"], &self.environment()).ok())
    }

    fn zone_is_lost(&self, is_lost: bool) {
        let directory_outage = is_lost.then_some(Outage::Silent);
        self.s3.set(Settings { directory_outage, ..Settings::instant() }).unwrap();
    }
}

/// Starts traffic on both nodes.
async fn traffic(one: &Client, two: &Client) -> Traffic {
    let mut traffic = Traffic::prepare(one).await;
    traffic.write("a", one, two);
    traffic.write("b", two, one);
    for client in [one, two] {
        traffic.commit(client);
        traffic.merge(client);
        traffic.read(client);
    }
    traffic
}

async fn read_by_rest(gateway: &Server, key: &Key, path: &str) -> String {
    let url = format!("http://{}/api/v1/repositories/{}/refs/main/objects?path={path}", gateway.http, lake());
    let request = crate::http::client().get(url).basic_auth(&key.id, Some(&key.secret));
    request.send().await.unwrap().text().await.unwrap()
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn any_part_of_a_cluster_may_fail_while_clients_are_at_work() {
        let installation = Installation::new().await;
        let starting = [0, 1, 2].map(|number| installation.coordinator(number));
        let mut coordinators = futures::future::join_all(starting).await;
        let (lost, frozen) = tokio::join!(installation.worker(), installation.worker());
        let last = installation.worker().await;
        let proxies = [TcpProxy::open().await, TcpProxy::open().await];
        let (first, second) = tokio::join!(installation.node(&proxies[0]), installation.node(&proxies[1]));
        let key = installation.key();
        let [one, two] = [0, 1].map(|node| patient(&proxies[node].url(), &key.id, &key.secret));
        let mut traffic = traffic(&one, &two).await;
        let gateway = Server::gateway(&installation.environment()).await;
        let mut work_while = async |fault: &str| {
            traffic.more(8, 1, 1).await;
            println!("figure longest_wait_{fault} {} ms", traffic.all_advance().await.as_millis());
            let path = traffic.told().paths.pop().unwrap();
            assert_eq!(read_by_rest(&gateway, &key, &path).await, path);
        };
        work_while("nothing_failed").await;

        lost.kill().await;
        work_while("worker_killed").await;
        frozen.pause();
        work_while("worker_frozen").await;
        frozen.resume();

        let replacement = installation.worker().await;
        while replacement.counter("braid_worker_files_total{from=\"memory\"}").await == 0 {
            work_while("cache_refills").await;
        }

        // Kill each coordinator in turn, since one of them is the leader.
        for number in 0..3 {
            coordinators.remove(0).kill().await;
            work_while("coordinator_killed").await;
            coordinators.push(installation.coordinator(number).await);
        }
        for coordinator in coordinators.drain(..2) {
            coordinator.kill().await;
        }
        work_while("majority_lost").await;

        installation.zone_is_lost(true);
        work_while("express_lost").await;
        installation.zone_is_lost(false);

        // A node is paused and later resumes in the middle of its work; its clients fail over to the other node.
        second.pause();
        proxies[1].set_target(first.grpc);
        work_while("node_cut_off").await;
        second.resume();
        work_while("node_back").await;

        assert!(last.counter("braid_worker_files_total{from=\"memory\"}").await > 0);
        traffic.finish(&one).await;
    }
}
