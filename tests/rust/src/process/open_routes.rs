//! All that works without a key. The manual's table must list it, with a reason.

use std::collections::BTreeSet;
use std::future::poll_fn;

use reqwest::Method;
use serde_json::{Value, json};
use tonic::codegen::Service;

use super::ground::{ClusterFixture, printed_key};
use super::server::{Key, Server};
use crate::lake::create_lake;

const S3_DOMAIN: &str = "s3.lake.test";

/// Returns the operations in the first column of the manual's table.
fn listed() -> BTreeSet<String> {
    let page = braid_test_inputs::text("docs/operations/security.md");
    let rows =
        page.split_once("## Open to everyone").unwrap().1.lines().filter(|line| line.starts_with("| `"));
    let cells = rows.map(|row| row.trim_matches('|').split_once('|').unwrap());
    let operations = cells
        .inspect(|(_, reason)| assert!(reason.trim().len() > 10, "it needs a reason"))
        .map(|(operations, _)| operations);
    operations.flat_map(|cell| cell.split('`').skip(1).step_by(2)).map(str::to_owned).collect()
}

/// Returns the operations of the HTTP port that do not ask for credentials.
async fn open_over_http(server: &Server) -> BTreeSet<String> {
    let client = crate::http::builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let mut operations: Vec<_> =
        braid::http_operations().into_iter().map(|operation| (operation, None)).collect();
    let routed = operations.len();
    // S3 is chosen by a host name or a signature. Without either, the same paths go to the server's own store.
    for method in ["GET", "HEAD", "PUT", "POST", "DELETE"] {
        for path in ["/", "/lake", "/lake/main/a"] {
            operations.extend([Some(S3_DOMAIN), None].map(|host| (format!("{method} {path}"), host)));
        }
    }
    let mut open = BTreeSet::new();
    for (index, (operation, host)) in operations.into_iter().enumerate() {
        let (method, template) = operation.split_once(' ').unwrap();
        let value = |parameter| match parameter {
            "{asset}" => "icon.svg",
            "{prefix}" => "lake/main",
            _ if parameter.starts_with('{') => "lake",
            _ => parameter,
        };
        let (path, query) = template.split_once('?').unwrap_or((template, ""));
        let path = path.split('/').map(value).collect::<Vec<_>>().join("/");
        let request = client
            .request(method.parse::<Method>().unwrap(), format!("http://{}{path}?{query}", server.http));
        let response = host
            .into_iter()
            .fold(request, |request, host| request.header("host", host))
            .send()
            .await
            .unwrap();
        let (status, target) = (response.status().as_u16(), response.headers().get("location").cloned());
        // The form for signing in also answers 401 to a wrong key.
        let is_refused = status == 401
            && (!path.starts_with("/ui/") || response.text().await.unwrap().contains("session has ended"));
        let is_sent_to_sign_in =
            method == "GET" && target.is_some_and(|target| target.as_bytes().starts_with(b"/ui/sign-in"));
        if !(is_refused || is_sent_to_sign_in || index >= routed && status >= 400) {
            open.insert(operation);
        }
    }
    open
}

/// The same for gRPC, where methods of other parties count as their service.
async fn open_over_grpc(server: &Server) -> BTreeSet<String> {
    let endpoint = tonic::transport::Endpoint::from_shared(format!("http://{}", server.grpc)).unwrap();
    let (mut channel, mut open) = (endpoint.connect().await.unwrap(), BTreeSet::new());
    let others = [
        "/grpc.health.v1.Health/Check",
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
    ];
    let mut refusal = None;
    let closed = ["/braid.v1.ObjectService/StatObject".to_owned()];
    for path in closed.into_iter().chain(braid_wire::methods()).chain(others.map(str::to_owned)) {
        let request = http::Request::post(&path).header("content-type", "application/grpc");
        let request = request.body(tonic::body::Body::new(axum::body::Body::from(vec![0; 5]))).unwrap();
        poll_fn(|context| channel.poll_ready(context)).await.unwrap();
        let status = tonic::Status::from_header_map(channel.call(request).await.unwrap().headers());
        let status = status.map(|status| (status.code(), status.message().to_owned()));
        // A method that signs in has a refusal of its own for a wrong token.
        let refusal = refusal.get_or_insert_with(|| {
            status.clone().filter(|(code, _)| *code == tonic::Code::Unauthenticated).unwrap()
        });
        if status.is_none_or(|status| status != *refusal && status.0 != tonic::Code::Unimplemented) {
            let name =
                path.strip_prefix("/braid.v1.").unwrap_or_else(|| path[1..].split_once('/').unwrap().0);
            open.insert(name.to_owned());
        }
    }
    open
}

async fn assert_only_listed_are_open(http: &Server, grpc: &Server, state: &str) {
    let (found, listed) = (&open_over_http(http).await | &open_over_grpc(grpc).await, listed());
    assert!(
        found == listed,
        "{state}: not listed {:#?}, but not open {:#?}",
        &found - &listed,
        &listed - &found
    );
}

async fn set_up(server: &Server, user: &str) -> (u16, Value) {
    let request = crate::http::client().post(format!("http://{}/api/v1/setup_lakefs", server.http));
    let response = request.body(json!({"username": user}).to_string()).send().await.unwrap();
    (response.status().as_u16(), serde_json::from_str(&response.text().await.unwrap()).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_what_the_manual_lists_works_without_a_key() {
    let cluster = ClusterFixture::new().await;
    let domain = ("BRAID_S3_DOMAIN", S3_DOMAIN);
    let (node, gateway) = (cluster.node().await, cluster.gateway_with(&[domain]).await);
    assert_only_listed_are_open(&gateway, &node, "a cluster without a key").await;

    let key = cluster.key();
    create_lake(&key.client(&node)).await;
    let state = || {
        [&["user", "list"][..], &["user", "key", "list", "ada"], &["repo", "list"]]
            .map(|command| key.run(&node, command).ok().lines().count())
    };
    let before = state();
    assert_only_listed_are_open(&gateway, &node, "a cluster with a key").await;
    assert_eq!((set_up(&gateway, "second").await.0, state()), (409, before));

    let data = tempfile::tempdir().unwrap();
    let mut single = Server::start_with(data.path(), &[], &[domain]).await;
    let key: Key = single.key().await;
    create_lake(&key.client(&single)).await;
    assert_only_listed_are_open(&single, &single, "a single server").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_setup_route_creates_nothing_and_the_operator_is_told_of_earlier_keys() {
    let cluster = ClusterFixture::new().await;
    let gateway = cluster.gateway_with(&[]).await;
    let (status, refusal) = set_up(&gateway, "visitor").await;
    assert!(status == 403 && refusal.to_string().contains("braid key create"), "{refusal}");
    let login = crate::http::client().post(format!("http://{}/api/v1/auth/login", gateway.http));
    assert_eq!(login.header("origin", "https://other.test").send().await.unwrap().status(), 403);

    let first = cluster.create_key();
    assert!(!first.stderr.contains("exist already"), "{first:?}");
    let (created, earlier) = (cluster.create_key(), format!("{} of 'ada'", printed_key(&first.stdout).id));
    assert!(
        created.stderr.contains(&earlier) && !created.stderr.contains(&printed_key(&created.stdout).id),
        "{created:?}"
    );
    let first_key = [
        ("BRAID_FIRST_ACCESS_KEY_ID", "AKIAOPERATOR"),
        ("BRAID_FIRST_SECRET_ACCESS_KEY", "the-secret-of-the-operator"),
    ];
    let log = cluster.gateway_with(&first_key).await.terminate().await.2;
    assert!(log.contains("is ignored") && log.contains(&earlier), "{log}");
}
