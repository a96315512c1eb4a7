//! The endpoint that AWS's variables and profiles name is obeyed or refused, and never passed over.
//!
//! A command without `--s3-endpoint` gets no credentials, so it cannot send a request to AWS even if the rule is broken.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use super::binary::{Ended, run};
use super::server::Server;
use crate::lake::{commit, create_lake, write};

const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "secret")];
const LIST: &str = "backup list s3://lake/braid/_backups";

/// A server that refuses every request, and keeps its first line.
struct Recorder {
    url: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Recorder {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let requests = Arc::new(Mutex::new(Vec::new()));
        let seen = Arc::clone(&requests);
        tokio::spawn(async move {
            loop {
                let (mut stream, mut line) =
                    (BufReader::new(listener.accept().await.unwrap().0), String::new());
                let _ = stream.read_line(&mut line).await;
                seen.lock().push(line);
                let refusal = b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
                let _ = stream.write_all(refusal).await;
                tokio::spawn(async move { tokio::io::copy(&mut stream, &mut tokio::io::sink()).await });
            }
        });
        Self { url, requests }
    }

    fn host(&self) -> &str {
        self.url.trim_start_matches("http://")
    }

    fn has_seen(&self, text: &str) -> bool {
        self.requests.lock().iter().any(|line| line.contains(text))
    }
}

fn run_line(line: &str, variables: &[(&str, &str)]) -> Ended {
    let master = "5".repeat(64);
    run(&line.split(' ').collect::<Vec<_>>(), &[&[("BRAID_MASTER_KEY", &*master)], variables].concat())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_command_opens_a_bucket_at_aws_while_the_environment_names_another_endpoint() {
    let (store, folder) = (Recorder::start().await, tempfile::tempdir().unwrap());
    let (data, profile) = (folder.path().join("data"), folder.path().join("config"));
    std::fs::write(&profile, format!("[default]\nendpoint_url = {}\n", store.url)).unwrap();
    let (general, option) = (("AWS_ENDPOINT_URL", &*store.url), format!("--s3-endpoint {}", store.url));
    let said = [&*option, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"];
    let server = "--storage s3://lake/braid --http 127.0.0.1:0";
    for line in [
        format!("up {server} --grpc 127.0.0.1:0 --data {}", data.display()),
        format!("gateway {server} --kv tikv://{}", store.host()),
        format!("worker {server} --grpc 127.0.0.1:0"),
        "storage check s3://lake/braid".to_owned(),
        "backup verify s3://lake/braid/_backups --latest".to_owned(),
    ] {
        run_line(&line, &[general]).refused(1, &said);
    }
    for variables in [
        &[("AWS_ENDPOINT_URL_S3", &*store.url)][..],
        &[("AWS_ENDPOINT_URL_S3", ""), general],
        &[("AWS_CONFIG_FILE", profile.to_str().unwrap())],
    ] {
        run_line(LIST, variables).refused(1, &said);
    }
    for variables in
        [&[general, ("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true")][..], &[("AWS_ENDPOINT_URL", "")]]
    {
        run_line(LIST, variables).refused(1, &["needs credentials"]);
    }
    assert!(store.requests.lock().is_empty());

    let named = Recorder::start().await;
    run_line(&format!("{LIST} --s3-endpoint {}", named.url), &[KEYS[0], KEYS[1], general]);
    assert!(named.has_seen("GET /lake") && store.requests.lock().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_on_local_storage_starts_and_its_scripts_follow_the_variables() {
    let (s3, glue, data) = (Recorder::start().await, Recorder::start().await, tempfile::tempdir().unwrap());
    let variables = [("AWS_ENDPOINT_URL", &*s3.url), ("AWS_ENDPOINT_URL_GLUE", &glue.url)];
    // Scripts reach no other hosts than these.
    let hosts = format!("{},{}", s3.host(), glue.host());
    let mut server = Server::start_with(data.path(), &["--webhook-hosts", &hosts], &variables).await;
    let client = server.key().await.client(&server);
    create_lake(&client).await;
    let action = "{name: export, on: {pre-commit: {}}, hooks: [{id: export, type: lua, properties: {script_path: a.lua}}]}";
    let script = r#"
        local aws = require("aws")
        pcall(aws.s3_client("id", "secret").get_object, "exports", "key")
        pcall(aws.glue_client("id", "secret").get_table, "analytics", "sales")
    "#;
    write(&client, "main", "_lakefs_actions/export.yaml", action).await;
    write(&client, "main", "a.lua", script).await;
    commit(&client, "main").await.unwrap();
    write(&client, "main", "a", "1").await;
    commit(&client, "main").await.unwrap();
    assert!(s3.has_seen("GET /exports/key") && glue.has_seen("POST / "));
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_store_that_gives_no_response_is_named() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move { while listener.accept().await.is_ok() {} });
        for line in [LIST, "storage check s3://lake/braid"] {
            let ended = run_line(&format!("{line} --s3-endpoint http://{host}"), &KEYS);
            let printed = format!("{}{}", ended.stdout, ended.stderr);
            assert!(
                printed.contains("no response for") && printed.contains(&format!("\": {host}: ")),
                "{ended:?}"
            );
        }
    }
}
