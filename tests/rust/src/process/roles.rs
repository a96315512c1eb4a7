//! A server whose S3 credentials expire and are renewed under load. No client may be affected.

use std::sync::Arc;
use std::time::Duration;

use braid_client::Client;
use braid_dev_s3::{DevS3, Options, Settings};
use braid_types::{SystemClock, SystemRandom};
use futures::future::join_all;
use tokio_util::sync::CancellationToken;

use super::server::Server;
use crate::lake::{commit, create_branch, create_lake, lake, path, read, reference, write};

/// Number of clients, each on its own branch.
const CLIENTS: usize = 4;

/// Objects per commit.
const OBJECTS_A_COMMIT: usize = 5;

/// Returns the test's duration in seconds, which exceeds the lifetime of the first credentials. Set `SECONDS`
/// for a long run.
fn seconds() -> u32 {
    braid_test_inputs::number("SECONDS", 14)
}

/// The SDK renews credentials when 10 seconds are left.
fn credentials_seconds() -> u32 {
    (seconds() / 10).max(12)
}

/// Writes, reads and commits on a branch until cancelled. Returns the number of objects written.
async fn work(client: &Client, on: &str, stop: &CancellationToken) -> usize {
    let mut objects = 0;
    while !stop.is_cancelled() {
        let at = format!("objects/{objects}");
        write(client, on, &at, &at).await;
        objects += 1;
        if objects % OBJECTS_A_COMMIT == 0 {
            commit(client, on).await.unwrap();
        }
        client.stat_object(&lake(), &reference(on), &path(&at)).await.unwrap();
        assert_eq!(read(client, on, &at).await, at);
    }
    objects
}

/// Runs clients against a server with this bucket while its credentials expire.
async fn work_over(bucket: &str) {
    let settings = Settings { credentials_seconds: credentials_seconds(), ..Settings::instant() };
    let options = Options { buckets: vec![bucket.parse().unwrap()], settings, ..Options::default() };
    let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
    let (data, url) = (tempfile::tempdir().unwrap(), s3.url());
    let source = format!("{url}/_dev/credentials");
    let storage = ["--storage", &format!("s3://{bucket}/x"), "--s3-endpoint", &url];
    let environment = [("AWS_CONTAINER_CREDENTIALS_FULL_URI", &*source)];
    let mut server = Server::start_with(data.path(), &storage, &environment).await;
    let client = server.key().await.client(&server);
    create_lake(&client).await;

    let branches: Vec<String> = (0..CLIENTS).map(|number| format!("work-{number}")).collect();
    for name in &branches {
        create_branch(&client, name, "main").await;
    }
    let stop = CancellationToken::new();
    let at_work = join_all(branches.iter().map(|name| work(&client, name, &stop)));
    let end = async {
        tokio::time::sleep(Duration::from_secs(seconds().into())).await;
        stop.cancel();
    };
    let (objects, ()) = tokio::join!(at_work, end);
    println!("{} objects\n{}", objects.iter().sum::<usize>(), s3.counts());
    assert!(server.terminate().await.0.success());
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn credentials_that_end_under_load_fail_no_request() {
        work_over("lake").await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn credentials_that_end_fail_no_request_to_a_directory_bucket() {
        work_over("ranges--use1-az4--x-s3").await;
    }
}
