//! Webhooks sent to a test endpoint.

use std::sync::Arc;

use axum::http::{HeaderMap, StatusCode};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::Value;
use sha2::Sha256;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use super::server::Server;
use crate::lake::{create_lake, write};

/// Starts an endpoint that responds to the first requests with these statuses, and to all others with 200.
pub(super) async fn endpoint(
    statuses: &'static [u16],
) -> (String, mpsc::UnboundedReceiver<(HeaderMap, String)>) {
    let ((sender, requests), statuses) =
        (mpsc::unbounded_channel(), Arc::new(std::sync::Mutex::new(statuses.iter())));
    let receive = move |headers, body| async move {
        sender.send((headers, body)).unwrap();
        (
            StatusCode::from_u16(*statuses.lock().unwrap().next().unwrap_or(&200)).unwrap(),
            [("location", "/elsewhere"), ("retry-after", "3")],
        )
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(receive)).into_future());
    (host, requests)
}

/// Verifies an event's signature and returns its subject.
fn verified(secret: &str, (headers, body): (HeaderMap, String)) -> Value {
    let header = |name: &str| headers[name].to_str().unwrap();
    let mut mac = Hmac::<Sha256>::new_from_slice(
        &STANDARD.decode(secret.trim().strip_prefix("whsec_").unwrap()).unwrap(),
    )
    .unwrap();
    mac.update([header("webhook-id"), header("webhook-timestamp"), &body].join(".").as_bytes());
    mac.verify_slice(&STANDARD.decode(header("webhook-signature").strip_prefix("v1,").unwrap()).unwrap())
        .unwrap();
    serde_json::from_str::<Value>(&body).unwrap()["subject"].take()
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn events_are_signed_retried_given_up_and_redelivered() {
        let ((host, mut requests), (other, _)) = (endpoint(&[500, 307]).await, endpoint(&[]).await);
        let (data, options) = (tempfile::tempdir().unwrap(), ["--webhook-hosts", &host]);
        let mut server = Server::start_with(data.path(), &options, &[]).await;
        let key = server.key().await;
        let client = key.client(&server);
        create_lake(&client).await;
        let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
        run(&format!("webhook create lake hook http://{other}/")).refused(1, &["--webhook-hosts"]);
        run(&format!("webhook create lake hook http://{host}@{other}/")).refused(1, &["without user"]);
        let secret =
            run(&format!("webhook create braid://lake/main/d/ hook http://{host}/ --attempts 2")).ok();
        assert_eq!(run("webhook secret lake hook").ok(), secret);
        let mut next = async || verified(&secret, requests.recv().await.unwrap());

        for name in ["d/a", "other", "d/b"] {
            write(&client, "main", name, "1").await;
        }
        for subject in ["main/d/a", "main/d/a", "main/d/b"] {
            assert_eq!(next().await, subject);
        }
        assert!(run("webhook dead-letters lake hook").ok().contains("main/d/a  the endpoint answered 307"));
        run("webhook dead-letters lake hook --redeliver").ok();
        assert_eq!(next().await, "main/d/a");
        assert_eq!(run("webhook list lake -o json").json()[0]["dead_letters"], 0);

        server.terminate().await;
        let server = Server::start_with(data.path(), &options, &[]).await;
        write(&key.client(&server), "main", "d/c", "1").await;
        assert_eq!(next().await, "main/d/c");
        key.run(&server, &["webhook", "delete", "lake", "hook"]).ok();
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_endpoint_can_ask_for_a_pause_and_for_the_end() {
        let ((host, mut requests), data) = (endpoint(&[429, 410]).await, tempfile::tempdir().unwrap());
        let mut server = Server::start_with(data.path(), &["--webhook-hosts", &host], &[]).await;
        let key = server.key().await;
        create_lake(&key.client(&server)).await;
        let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
        run(&format!("webhook create lake hook http://{host}/")).ok();
        write(&key.client(&server), "main", "a", "1").await;
        let mut sent_at = async || -> i64 {
            requests.recv().await.unwrap().0["webhook-timestamp"].to_str().unwrap().parse().unwrap()
        };
        let (first, second) = (sent_at().await, sent_at().await);
        assert!(second - first >= 3, "{first}, {second}");

        let position = loop {
            let listed = run("webhook list lake -o json").json();
            match listed[0]["error"].as_str().and_then(|error| error.split_once("--from ")) {
                Some((reason, position)) if reason.contains("410 Gone") => break position.to_owned(),
                _ => assert!(requests.is_empty(), "it was called again"),
            }
        };
        run("webhook delete lake hook").ok();
        let secret = run(&format!("webhook create lake hook http://{host}/ --from {position}")).ok();
        assert_eq!(verified(&secret, requests.recv().await.unwrap()), "main/a");
    }
}
