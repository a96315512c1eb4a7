//! The object store requests and the key-value commits that an upload through the server causes.

use std::sync::Arc;

use braid_dev_s3::{ACCESS_KEY_ID, DevS3, Options, SECRET_ACCESS_KEY, Settings};
use braid_objects::{Buckets, ObjectStore, PutOptions, S3Buckets, S3Config, S3Credentials};
use braid_types::{SystemClock, SystemRandom};
use futures::future::join_all;

use super::server::{Key, Server};
use crate::lake::{create_lake, read, set_inline_limit, write};

async fn upload_by_rest(server: &Server, key: &Key, path: &str, text: &str) {
    let url = format!("http://{}/api/v1/repositories/lake/branches/main/objects?path={path}", server.http);
    let post = crate::http::client().post(url).basic_auth(&key.id, Some(&key.secret));
    post.body(text.to_owned()).send().await.unwrap().error_for_status().unwrap();
}

/// Returns the repository as a bucket of the S3 API.
pub(super) fn by_s3(server: &Server, key: &Key) -> Arc<dyn ObjectStore> {
    let credentials = S3Credentials {
        access_key_id: key.id.clone(),
        secret_access_key: key.secret.clone(),
        session_token: None,
    };
    let endpoint_url = Some(format!("http://{}", server.http));
    let config = S3Config { endpoint_url, ..S3Config::aws("us-east-1", credentials) };
    S3Buckets::new(&config, Arc::new(SystemClock), Arc::new(SystemRandom)).bucket("lake")
}

/// Returns the lowest number of key-value commits in several rounds of `work`. Background tasks add some to a few rounds.
async fn fewest_commits(server: &Server, work: impl AsyncFn(u32)) -> u64 {
    let commits = async || server.counter("braid_kv_commits_total{outcome=\"committed\"}").await;
    let mut fewest = u64::MAX;
    for round in 0..8 {
        let before = commits().await;
        work(round).await;
        fewest = fewest.min(commits().await - before);
    }
    fewest
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upload_is_one_durable_commit_and_concurrent_ones_share_it() {
    let (data, text) = (tempfile::tempdir().unwrap(), "x".repeat(1024));
    let (server, key) = Server::first(data.path()).await;
    create_lake(&key.client(&server)).await;
    let gateway = by_s3(&server, &key);
    let put = async |path: String| {
        gateway.put(&format!("main/s3/{path}"), text.clone().into(), PutOptions::default()).await.unwrap();
    };

    let by_rest = async |round| upload_by_rest(&server, &key, &format!("rest/{round}"), &text).await;
    assert_eq!(fewest_commits(&server, by_rest).await, 1);
    assert_eq!(fewest_commits(&server, async |round| put(format!("{round}")).await).await, 1);
    let together = async |round| drop(join_all((0..32).map(|number| put(format!("{round}-{number}")))).await);
    let commits = fewest_commits(&server, together).await;
    assert!(commits < 32, "{commits} commits for 32 uploads");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upload_by_rest_or_s3_is_one_request_to_the_store() {
    let options = Options {
        buckets: vec!["bucket".parse().unwrap()],
        settings: Settings::instant(),
        ..Options::default()
    };
    let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
    let (data, text) = (tempfile::tempdir().unwrap(), "x".repeat(1024));
    let options = ["--storage", "s3://bucket/braid", "--s3-endpoint", &s3.url()];
    let environment = [("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID), ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY)];
    let mut server = Server::start_with(data.path(), &options, &environment).await;
    let key = server.key().await;
    create_lake(&key.client(&server)).await;
    s3.reset_counts();
    let requests = || s3.counts().operations.iter().map(|count| count.requests).sum::<u64>();

    upload_by_rest(&server, &key, "rest", &text).await;
    assert_eq!(requests(), 1);

    let gateway = by_s3(&server, &key);
    gateway.put("main/s3", text.clone().into(), PutOptions::default()).await.unwrap();
    assert_eq!(requests(), 2);
    for path in ["rest", "s3"] {
        assert_eq!(read(&key.client(&server), "main", path).await, text);
    }

    let client = key.client(&server);
    set_inline_limit(&client, 4096).await;
    s3.reset_counts();
    gateway.put("main/inline", text.clone().into(), PutOptions::default()).await.unwrap();
    write(&client, "main", "grpc", &text).await;
    assert_eq!(read(&client, "main", "inline").await, text);
    assert_eq!(gateway.get("main/grpc", None).await.unwrap(), text);
    assert_eq!(requests(), 0, "inline objects need none");
}
