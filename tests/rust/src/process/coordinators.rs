//! `braid coordinator`: worker discovery, and nodes that keep working without a coordinator.

use super::binary::run;
use super::ground::ClusterFixture;
use crate::lake::{commit, create_lake, listing, write};

const FOUND: &str = "braid_worker_reads_total{outcome=\"found\"}";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_cannot_be_used_is_refused_by_name() {
    let ground = ClusterFixture::new().await;
    let (key_file, data) = (ground.folder.path().join("master.key"), ground.folder.path().join("c"));
    let coordinator = |options: &[&str]| {
        let free = ["coordinator", "--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0"];
        let kept = ["--data", data.to_str().unwrap(), "--master-key-file", key_file.to_str().unwrap()];
        run(&[&free[..], &kept, options].concat(), &[])
    };
    coordinator(&["--advertise", "a:1", "--peers", "b:1,c:1,d:1"]).refused(1, &["'a:1'", "b:1, c:1, d:1"]);
    coordinator(&["--advertise", "a:1", "--peers", "a:1,b:1"]).refused(1, &["1, 3 or 5"]);
    coordinator(&["--advertise", "a"]).refused(1, &["'a' is not the address of a coordinator", "HOST:PORT"]);
    ground.refused_with(&["--coordinators", "nowhere"]).refused(1, &["'nowhere' is not the address"]);
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn nodes_find_registered_workers_and_keep_them_without_a_coordinator() {
        let ground = ClusterFixture::new().await;
        let key = ground.key();
        let coordinator = ground.coordinator(&[]).await;
        let address = coordinator.grpc.to_string();
        let options = ["--coordinators", &*address, "--zone", "x"];
        let worker = ground.worker(&options).await;
        let (one, two) = tokio::join!(ground.node_with(&options), ground.node_with(&options));
        create_lake(&key.client(&one)).await;
        let mut written = 0;
        let mut coordinator = Some(coordinator);
        for wanted in [2, 4] {
            // The node may discover the worker late, and on a slow machine a read from the worker may time out.
            while two.counter(FOUND).await < wanted {
                write(&key.client(&one), "main", &written.to_string(), "text").await;
                commit(&key.client(&one), "main").await.unwrap();
                written += 1;
                assert_eq!(listing(&key.client(&two), "main@").await.len(), written);
            }
            if let Some(coordinator) = coordinator.take() {
                coordinator.kill().await;
            }
        }
        let (status, _, log) = worker.terminate().await;
        assert_eq!(status.code(), Some(0), "{log}");
        assert_eq!(listing(&key.client(&one), "main").await.len(), written);
    }
}
