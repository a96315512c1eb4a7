//! A server over buckets that differ from a plain one, and clients that write to its bucket themselves.

use std::sync::Arc;

use braid_dev_s3::{ACCESS_KEY_ID, DevS3, Options, Quirk, SECRET_ACCESS_KEY, Settings};
use braid_objects::{Buckets, PutOptions, S3Buckets};
use braid_types::{SystemClock, SystemRandom};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::binary::run;
use super::server::{Key, Server};
use crate::lake::{create_lake, read};

const BACKING: &str = "repositories/lake/branches/main/staging/backing";

struct Installation {
    s3: DevS3,
    server: Server,
    key: Key,
    data: TempDir,
}

fn with(quirks: &[Quirk]) -> Settings {
    Settings { quirks: quirks.iter().copied().collect(), ..Settings::instant() }
}

async fn start_server(data: &TempDir, s3: &DevS3) -> Server {
    let options = ["--storage", "s3://bucket/braid", "--s3-endpoint", &s3.url(), "--s3-checksums", "always"];
    let environment = [("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID), ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY)];
    Server::start_with(data.path(), &options, &environment).await
}

impl Installation {
    async fn start(quirks: &[Quirk]) -> Self {
        let options = Options {
            buckets: vec!["bucket".parse().unwrap()],
            settings: with(quirks),
            ..Options::default()
        };
        let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
        let data = tempfile::tempdir().unwrap();
        let mut server = start_server(&data, &s3).await;
        let key = server.key().await;
        create_lake(&key.client(&server)).await;
        Self { s3, server, key, data }
    }

    async fn rest(&self, method: Method, route: &str, body: &Value) -> (StatusCode, Value) {
        let request =
            crate::http::client().request(method, format!("http://{}/api/v1/{route}", self.server.http));
        let request = request
            .basic_auth(&self.key.id, Some(&self.key.secret))
            .header("content-type", "application/json");
        let response = request.body(body.to_string()).send().await.unwrap();
        (response.status(), serde_json::from_slice(&response.bytes().await.unwrap()).unwrap())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_that_a_client_has_written_to_an_issued_address_is_linked_to_its_path_only() {
    let lake = Installation::start(&[]).await;
    let (_, place) = lake.rest(Method::GET, &format!("{BACKING}?path=a"), &Value::Null).await;
    let key = place["physical_address"].as_str().unwrap().strip_prefix("s3://bucket/").unwrap();
    let bucket =
        S3Buckets::new(&lake.s3.config(), Arc::new(SystemClock), Arc::new(SystemRandom)).bucket("bucket");
    let put = bucket.put(key, "rows".into(), PutOptions::default()).await.unwrap();
    let link = json!({ "staging": place, "checksum": put.etag, "size_bytes": 4 });

    let (status, refusal) = lake.rest(Method::PUT, &format!("{BACKING}?path=other"), &link).await;
    assert!(
        status == StatusCode::BAD_REQUEST && refusal.to_string().contains("belongs to path 'a'"),
        "{refusal}"
    );
    let (status, object) = lake.rest(Method::PUT, &format!("{BACKING}?path=a"), &link).await;
    assert_eq!((status, &object["physical_address"]), (StatusCode::OK, &place["physical_address"]));
    assert_eq!(read(&lake.key.client(&lake.server), "main", "a").await, "rows");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_that_has_begun_to_ignore_conditions_gets_no_upload_urls_and_no_new_repository() {
    let Installation { s3, server, key, data } = Installation::start(&[]).await;
    server.terminate().await;
    s3.set(with(&[Quirk::IgnoresConditions])).unwrap();
    let lake = Installation { server: start_server(&data, &s3).await, s3, key, data };
    let files = tempfile::tempdir().unwrap();
    let file = files.path().join("file");
    std::fs::write(&file, "x".repeat(100_000)).unwrap();
    for command in [&["put", file.to_str().unwrap(), "braid://lake/main/a"][..], &["repo", "create", "pond"]]
    {
        let ended = lake.key.run(&lake.server, command);
        assert!(ended.stderr.contains("If-None-Match"), "{ended:?}");
    }
    let route = "repositories/lake/branches/main/objects?path=b";
    assert_eq!(lake.rest(Method::POST, route, &json!(1)).await.0, StatusCode::CREATED);
    lake.key.run(&lake.server, &["commit", "braid://lake/main", "-m", "Through the gateway"]).ok();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn under_object_lock_lakefs_clients_use_the_gateway_and_gc_says_that_it_frees_nothing() {
    for (quirks, is_locked) in [(&[][..], false), (&[Quirk::NeedsChecksums], true)] {
        let lake = Installation::start(quirks).await;
        let (_, config) = lake.rest(Method::GET, "config/storage", &Value::Null).await;
        assert_eq!(config["pre_sign_support"], !is_locked);
        for command in ["plan", "run", "status"] {
            let ended = lake.key.run(&lake.server, &["gc", command, "lake"]);
            assert_eq!(ended.stderr.contains("frees 0 bytes"), is_locked, "{ended:?}");
        }
        let ended = lake.key.run(&lake.server, &["gc", "status", "lake", "-o", "json"]);
        let said: Value = serde_json::from_str(&ended.stderr).unwrap_or_default();
        assert_eq!(said["warning"].as_str().is_some_and(|text| text.contains("frees 0 bytes")), is_locked);
    }
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn requests_to_the_store_go_through_the_proxy_of_the_environment() {
        let options =
            Options { buckets: vec!["bucket".parse().unwrap()], settings: with(&[]), ..Options::default() };
        let proxy = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
        let closed = tokio::net::TcpSocket::new_v4().unwrap();
        closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let endpoint = format!("http://{}", closed.local_addr().unwrap());
        let command = ["storage", "check", "s3://bucket/braid", "--s3-endpoint", &endpoint];
        let url = proxy.url();
        let environment = [
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID),
            ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY),
            ("HTTP_PROXY", &url),
        ];
        run(&command, &environment).ok();
        run(&command, &[&environment[..], &[("NO_PROXY", "127.0.0.1")]].concat()).refused(4, &[]);
    }
}
