//! `braid worker --data-cache-bytes`: data from workers, by gRPC, REST and the command line.

use std::time::Duration;

use braid_client::Client;

use super::binary::run;
use super::ground::ClusterFixture;
use super::server::Server;
use crate::lake::{create_lake, lake, path, reference, write};

const FETCHED: &str = "braid_data_cache_blocks_total{from=\"store\"}";

pub(super) async fn caching_worker(ground: &ClusterFixture, name: &str, more: &[&str]) -> Server {
    let folder = ground.folder.path().join(name);
    let cache = ["--cache-dir", folder.to_str().unwrap(), "--cache-disk", "1GiB"];
    ground
        .worker(&[&cache, &["--data-cache-bytes", "64MiB", "--data-listen", "127.0.0.1:0"], more].concat())
        .await
}

pub(super) async fn until_heard(node: &Server, workers: u64) {
    while node.counter("braid_data_cache_workers").await != workers {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn url(client: &Client) -> String {
    client.get_download_url(&lake(), &reference("main"), &path("d/a")).await.unwrap().url
}

fn text() -> String {
    "0123456789".repeat(300_000)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn warmed_data_comes_from_a_worker_and_from_the_store_when_that_is_lost() {
    let ground = ClusterFixture::new().await;
    let key = ground.key();
    let coordinator = ground.coordinator(&[]).await;
    let coordinators = coordinator.grpc.to_string();
    let ring = ["--coordinators", &*coordinators];
    let (worker, _without, node) =
        tokio::join!(caching_worker(&ground, "one", &ring), ground.worker(&ring), ground.node_with(&ring));
    let client = key.client(&node);
    create_lake(&client).await;
    write(&client, "main", "d/a", &text()).await;
    write(&client, "main", "d/empty", "").await;
    until_heard(&node, 1).await;

    let warm = ["warm", "braid://lake/main/d/", "--data", "-o", "json"];
    let warmed = key.run(&node, &warm).json().remove(0);
    let totals =
        ["objects", "bytes", "fetched_bytes", "skipped_objects"].map(|name| warmed["data"][name].as_u64());
    assert_eq!(totals, [1, 3_000_000, 3_000_000, 1].map(Some));
    let get = ["get", "--cached", "braid://lake/main/d/a", "-"];
    assert!(key.run(&node, &get).ok() == text());
    assert_eq!(worker.counter("braid_data_cache_sent_bytes_total").await, 3_000_000);
    assert_eq!(worker.counter(FETCHED).await, 3);
    assert!(!url(&client).await.contains("grant="), "the default is the store");

    let cached = client.preferring_cache();
    let download = cached.get_download_url(&lake(), &reference("main"), &path("d/a")).await.unwrap();
    assert!(download.url.contains("grant="));
    worker.kill().await;
    let mut data = Vec::new();
    cached.get(&lake(), &reference("main"), download, &mut data, None).await.unwrap();
    assert!(data == text().as_bytes());
    assert!(key.run(&node, &get).ok() == text());
    until_heard(&node, 0).await;
    assert!(!url(&cached).await.contains("grant="));
    key.run(&node, &warm).refused(1, &["no worker of this server caches data", "--data-cache-bytes"]);
}

#[test]
fn a_data_cache_needs_a_folder_a_size_and_a_port() {
    let worker = |options: &[&str]| run(&[&["worker", "--storage", "s3://lake/x"], options].concat(), &[]);
    worker(&["--data-cache-bytes", "1GiB"]).refused(2, &["--cache-dir", "--data-listen"]);
    worker(&["--data-listen", "127.0.0.1:0"]).refused(2, &["--data-cache-bytes"]);
    worker(&["--data-cache-bytes", "1MiB"]).refused(2, &["at least 16MiB"]);
    worker(&["--data-url", "worker:8004"]).refused(2, &["http://HOST:PORT"]);
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn rest_names_the_worker_in_the_callers_zone_and_no_log_has_the_grant() {
        let mut ground = ClusterFixture::new().await;
        ground.variables.push(("BRAID_LOG", "debug".to_owned()));
        let key = ground.key();
        let (north, south) = tokio::join!(
            caching_worker(&ground, "one", &["--zone", "north"]),
            caching_worker(&ground, "two", &["--zone", "south"])
        );
        let node = ground.gateway_with(&[("BRAID_WORKERS", &format!("{},{}", north.grpc, south.grpc))]).await;
        let writer = ground.node().await;
        create_lake(&key.client(&writer)).await;
        write(&key.client(&writer), "main", "d/a", &text()).await;
        until_heard(&node, 2).await;

        let stat = format!(
            "http://{}/api/v1/repositories/lake/refs/main/objects/stat?path=d/a&presign=true",
            node.http
        );
        let request = crate::http::client().get(stat).basic_auth(&key.id, Some(&key.secret));
        let answer =
            request.header("braid-prefer-cache", "1").header("braid-zone", "south").send().await.unwrap();
        let stats: serde_json::Value = serde_json::from_slice(&answer.bytes().await.unwrap()).unwrap();
        let url = stats["physical_address"].as_str().unwrap();
        assert!(crate::http::client().get(url).send().await.unwrap().bytes().await.unwrap() == text());
        assert_eq!(south.counter("braid_data_cache_sent_bytes_total").await, 3_000_000);

        let grant = url.split_once("grant=").unwrap().1;
        for server in [north, south, node] {
            let (status, _, log) = server.terminate().await;
            assert_eq!(status.code(), Some(0), "{log}");
            assert!(!log.contains(grant));
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_worker_that_hangs_is_left_out_until_it_answers_again() {
        let ground = ClusterFixture::new().await;
        let worker = caching_worker(&ground, "one", &[]).await;
        let node = ground.node_with(&["--workers", &worker.grpc.to_string()]).await;
        until_heard(&node, 1).await;
        worker.pause();
        until_heard(&node, 0).await;
        worker.resume();
        until_heard(&node, 1).await;
    }
}
