//! `braid storage check`, and what a server finds out about its storage and its limits when it starts.

use std::process::{Command, Stdio};
use std::time::Duration;

use axum::http::StatusCode;
use braid::StoreServer;
use braid_tikv::testing::{Authority, Certified};
use tempfile::NamedTempFile;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::{TcpListener, TcpSocket};
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Identity, ServerTlsConfig};

use super::binary::{Ended, path, run};
use super::server::Server;

const KEYS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "secret")];

/// Returns a server for the loopback address, and the file of the authority that signed its certificate.
pub(super) fn with_private_authority() -> (tonic::transport::Server, NamedTempFile) {
    let (authority, file) = (Authority::generate(), NamedTempFile::new().unwrap());
    std::fs::write(file.path(), authority.pem()).unwrap();
    let Certified { certificate, key } = authority.issue("127.0.0.1");
    let tls = ServerTlsConfig::new().identity(Identity::from_pem(certificate, key));
    (tonic::transport::Server::builder().tls_config(tls).unwrap(), file)
}

fn check_at(endpoint: &str, variables: &[(&str, &str)]) -> Ended {
    run(&["storage", "check", "s3://bucket/lake", "--s3-endpoint", endpoint], &[&KEYS, variables].concat())
}

struct Store {
    server: StoreServer,
    _folder: tempfile::TempDir,
}

impl Store {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let server = StoreServer::start(folder.path(), "127.0.0.1:0".parse().unwrap()).await.unwrap();
        Self { server, _folder: folder }
    }

    fn check(&self, secret: &str, options: &[&str]) -> Ended {
        let endpoint = format!("http://{}", self.server.address());
        let mut arguments = vec!["storage", "check", "s3://braid.local/lake", "--s3-endpoint", &endpoint];
        arguments.extend(options);
        let id = &self.server.key().access_key_id;
        run(&arguments, &[("AWS_ACCESS_KEY_ID", id), ("AWS_SECRET_ACCESS_KEY", secret)])
    }
}

#[tokio::test]
async fn a_store_that_does_not_answer_is_one_line_and_no_permission() {
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let ended = check_at(&format!("http://{}", closed.local_addr().unwrap()), &[]);
    ended.refused(4, &[]);
    let [line] = ended.stdout.lines().collect::<Vec<_>>()[..] else { panic!("{ended:?}") };
    assert!(line.starts_with("missing  find the bucket: the store cannot be reached: "), "{line}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_private_authority_is_trusted_once_it_is_named() {
    let (mut server, authority) = with_private_authority();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("https://{}", listener.local_addr().unwrap());
    let store = server.add_routes(axum::Router::new().fallback(async || StatusCode::FORBIDDEN).into());
    tokio::spawn(store.serve_with_incoming(TcpIncoming::from(listener)));
    let unknown = check_at(&endpoint, &[]);
    assert!(unknown.stdout.contains("AWS_CA_BUNDLE"), "{unknown:?}");

    let bundle = [("AWS_CA_BUNDLE", authority.path().to_str().unwrap())];
    let known = check_at(&endpoint, &bundle);
    for answered in ["find the bucket (needs s3:ListBucket)", "write an object (needs s3:PutObject)"] {
        assert!(known.stdout.contains(answered), "{known:?}");
    }
    for content in ["", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"] {
        std::fs::write(authority.path(), content).unwrap();
        check_at(&endpoint, &bundle).refused(1, &["AWS_CA_BUNDLE", bundle[0].1]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_that_send_no_headers_are_not_offered_urls_if_the_encryption_is_named() {
    let (store, data) = (Store::start().await, tempfile::tempdir().unwrap());
    let endpoint = format!("http://{}", store.server.address());
    let options =
        ["--storage", "s3://braid.local/lake", "--s3-endpoint", &endpoint, "--s3-encryption", "aws:kms"];
    let login = store.server.key();
    let keys = [("AWS_ACCESS_KEY_ID", &*login.access_key_id), ("AWS_SECRET_ACCESS_KEY", &*login.secret)];
    let mut server = Server::start_with(data.path(), &options, &keys).await;
    let key = server.key().await;
    let request = crate::http::client().get(format!("http://{}/api/v1/config/storage", server.http));
    let config = request.basic_auth(&key.id, Some(&key.secret)).send().await.unwrap().text().await.unwrap();
    assert!(config.contains(r#""pre_sign_support":false,"pre_sign_support_ui":false"#), "{config}");
    let route = "repositories/lake/branches/main/staging/backing?path=a&presign=true";
    let request = crate::http::client().get(format!("http://{}/api/v1/{route}", server.http));
    let refusal = request.basic_auth(&key.id, Some(&key.secret)).send().await.unwrap();
    assert_eq!(refusal.status(), 400);
    assert!(refusal.text().await.unwrap().contains("--s3-encryption"));
}

/// Returns a worker with a cache of 200 blocks, after a shell has run `ulimit` with these options.
fn limited_worker(ulimit: &str, endpoint: &str, folder: &tempfile::TempDir) -> tokio::process::Command {
    let mut shell = Command::new("/bin/sh");
    shell
        .env_clear()
        .envs(KEYS)
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .env("BRAID_MASTER_KEY", "ab".repeat(32));
    shell
        .args(["-c", &format!(r#"ulimit {ulimit} && exec "$@""#), "sh"])
        .arg(path())
        .current_dir(folder.path());
    shell.args(["worker", "--storage", "s3://bucket/lake", "--s3-endpoint", endpoint]);
    shell.args([
        "--express-storage",
        "s3://ranges--use1-az4--x-s3",
        "--grpc=127.0.0.1:0",
        "--http=127.0.0.1:0",
    ]);
    shell.args(["--cache-dir", "cache", "--cache-disk", "12800MiB"]);
    let mut shell = tokio::process::Command::from(shell);
    shell.kill_on_drop(true).stdout(Stdio::piped()).stderr(Stdio::piped());
    shell
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_worker_raises_its_limit_of_files_and_warns_of_a_missing_directory_bucket() {
    let (store, folder) = (Store::start().await, tempfile::tempdir().unwrap());
    let endpoint = format!("http://{}", store.server.address());
    let refused = limited_worker("-n 100", &endpoint, &folder).output().await.unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("it keeps 200 files open"), "{refused:?}");

    let mut worker = limited_worker("-Sn 100", &endpoint, &folder).spawn().unwrap();
    let first = BufReader::new(worker.stdout.as_mut().unwrap()).lines().next_line().await.unwrap();
    assert!(first.unwrap().contains("worker is up"));
    let mut log = BufReader::new(worker.stderr.take().unwrap()).lines();
    let warned = async { while !log.next_line().await.unwrap().unwrap().contains("cannot be reached") {} };
    tokio::time::timeout(Duration::from_secs(120), warned).await.unwrap();
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_storage_is_checked_from_a_command_line() {
        let store = Store::start().await;
        let secret = store.server.key().secret.clone();
        let all_there = store.check(&secret, &[]).ok();
        assert!(all_there.lines().count() > 8 && !all_there.contains("missing"), "{all_there}");

        let findings = store.check(&secret, &["-o", "json"]).json();
        assert!(findings.iter().all(|finding| finding["ok"] == true), "{findings:?}");

        let denied = store.check("wrong", &[]);
        denied.refused(4, &[]);
        assert!(denied.stdout.contains("missing  write an object (needs s3:PutObject): "), "{denied:?}");

        store.check("", &[]).refused(1, &["needs credentials", "AWS_PROFILE"]);
    }
}
