//! The object store requests caused by an upload through the server.

use std::sync::Arc;

use braid_dev_s3::{ACCESS_KEY_ID, DevS3, Options, SECRET_ACCESS_KEY, Settings};
use braid_objects::{Buckets, PutOptions, S3Buckets, S3Config, S3Credentials};
use braid_types::{SystemClock, SystemRandom};

use super::server::Server;
use crate::lake::{create_lake, read, set_inline_limit, write};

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
    let (key, url) = (server.key().await, format!("http://{}", server.http));
    create_lake(&key.client(&server)).await;
    s3.reset_counts();
    let requests = || s3.counts().operations.iter().map(|count| count.requests).sum::<u64>();

    let post =
        crate::http::client().post(format!("{url}/api/v1/repositories/lake/branches/main/objects?path=rest"));
    post.basic_auth(&key.id, Some(&key.secret))
        .body(text.clone())
        .send()
        .await
        .unwrap()
        .error_for_status()
        .unwrap();
    assert_eq!(requests(), 1);

    let credentials = S3Credentials {
        access_key_id: key.id.clone(),
        secret_access_key: key.secret.clone(),
        session_token: None,
    };
    let config = S3Config { endpoint_url: Some(url), ..S3Config::aws("us-east-1", credentials) };
    let gateway = S3Buckets::new(&config, Arc::new(SystemClock), Arc::new(SystemRandom)).bucket("lake");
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
