//! `braid worker`: a tree cache that all nodes share and that may be lost at any time.

use std::fs;

use super::binary::{Ended, run};
use super::ground::ClusterFixture;
use super::server::{Key, Server};
use crate::lake::{commit, create_lake, listing, write};

async fn demo(key: &Key, nodes: &[&Server]) -> Ended {
    let folder = tempfile::tempdir().unwrap();
    for number in 0..12 {
        fs::write(folder.path().join(format!("{number}.txt")), format!("file {number}\n")).unwrap();
    }
    let endpoints: Vec<String> = nodes.iter().map(|node| format!("http://{}", node.grpc)).collect();
    let (key, endpoints) = (key.clone(), endpoints.join(","));
    let running = tokio::task::spawn_blocking(move || {
        let environment = [("BRAID_ACCESS_KEY_ID", &*key.id), ("BRAID_SECRET_ACCESS_KEY", &*key.secret)];
        run(&["demo", "--endpoint", &endpoints, folder.path().to_str().unwrap()], &environment)
    });
    running.await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_worker_refuses_what_it_cannot_use_and_says_why() {
    let ground = ClusterFixture::new().await;
    let worker = |options: &[&str]| {
        let fixed = ["worker", "--storage", "s3://lake/x", "--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0"];
        run(&[&fixed, options].concat(), &ground.environment())
    };
    worker(&[]).refused(1, &["--master-key-file", "BRAID_MASTER_KEY"]);
    worker(&["--cache-memory", "much"]).refused(2, &["'much' is not a size", "512MiB"]);
    let key_file = ground.folder.path().join("master.key");
    let key = ["--master-key-file", key_file.to_str().unwrap()];
    let file = key_file.join("cache");
    let in_file = [&key[..], &["--cache-dir", file.to_str().unwrap()]].concat();
    worker(&in_file).refused(1, &["cannot use the cache in", "master.key/cache"]);
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_demonstration_works_with_workers_and_when_they_are_killed() {
        let ground = ClusterFixture::new().await;
        let key = ground.key();
        let (first, second) = tokio::join!(ground.worker(&[]), ground.worker(&[]));
        let workers = format!("{},{}", first.grpc, second.grpc);
        let options = ["--workers", &*workers];
        let (one, two) = tokio::join!(ground.node_with(&options), ground.node_with(&options));
        assert!(demo(&key, &[&one, &two]).await.ok().contains("\nAll of it worked in "));
        let nodes = [&one, &two];
        let killing = async {
            tokio::time::sleep(std::time::Duration::from_millis(300)).await;
            first.kill().await;
        };
        let (ended, ()) = tokio::join!(demo(&key, &nodes), killing);
        assert!(ended.ok().contains("\nAll of it worked in "));
        second.kill().await;
        assert!(demo(&key, &[&one, &two]).await.ok().contains("\nAll of it worked in "));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_node_reads_from_a_worker_what_another_wrote_also_after_a_restart() {
        let ground = ClusterFixture::new().await;
        let key = ground.key();
        let folder = ground.folder.path().join("cache");
        let disk = ["--cache-dir", folder.to_str().unwrap(), "--cache-disk", "1GiB"];
        let worker = ground.worker(&disk).await;
        let address = worker.grpc.to_string();
        let options = ["--workers", &*address];
        let (one, two) = tokio::join!(ground.node_with(&options), ground.node_with(&options));
        create_lake(&key.client(&one)).await;
        let mut written = 0;
        // On a slow machine a read from a worker may time out.
        while two.counter("braid_worker_reads_total{outcome=\"found\"}").await < 2 {
            write(&key.client(&one), "main", &written.to_string(), "text").await;
            commit(&key.client(&one), "main").await.unwrap();
            written += 1;
            assert_eq!(listing(&key.client(&two), "main@").await.len(), written);
        }
        let (status, _, log) = worker.terminate().await;
        assert_eq!(status.code(), Some(0), "{log}");

        let worker = ground.worker(&disk).await;
        let address = worker.grpc.to_string();
        let node = ground.node_with(&["--workers", &address]).await;
        assert_eq!(listing(&key.client(&node), "main@").await.len(), written);
    }
}
