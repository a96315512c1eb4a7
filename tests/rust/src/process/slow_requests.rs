//! What an operator sees of a merge that a hook has held up.

use std::time::Duration;

use serde_json::Value;
use tokio::net::TcpListener;

use super::server::{Server, refused_start};
use crate::lake::{commit, create_branch, create_lake, merge, write};

const HOOK_MILLIS: u64 = 1200;

/// Starts an endpoint that answers slowly, and returns its host.
async fn start_slow_endpoint() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    let answer = || tokio::time::sleep(Duration::from_millis(HOOK_MILLIS));
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
    host
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_hook_shows_in_the_log_in_its_run_and_in_the_metrics() {
    let (host, data) = (start_slow_endpoint().await, tempfile::tempdir().unwrap());
    let options = ["--webhook-hosts", &host, "--slow-request", "1s"];
    let mut server = Server::start_with(data.path(), &options, &[("BRAID_LOG_FORMAT", "json")]).await;
    let key = server.key().await;
    let client = key.client(&server);
    create_lake(&client).await;
    let hook = format!("{{id: wait, type: webhook, properties: {{url: 'http://{host}/'}}}}");
    let action = format!("name: gate\non: {{pre-merge: {{}}}}\nhooks: [{hook}]\n");
    write(&client, "main", "_lakefs_actions/gate.yaml", &action).await;
    commit(&client, "main").await.unwrap();
    create_branch(&client, "job", "main").await;
    write(&client, "job", "a", "1").await;
    commit(&client, "job").await.unwrap();
    merge(&client, "job", "main").await.unwrap();

    let run = key.run(&server, &["check", "list", "lake", "-o", "json"]).json().remove(0);
    for timed in [&run, &run["results"][0]] {
        assert!(timed["duration_ms"].as_u64().unwrap() >= HOOK_MILLIS - 1, "{run}");
    }
    let seconds = |timed: &Value| format!("{:.1} s", timed["duration_ms"].as_f64().unwrap() / 1000.0);
    let listed = key.run(&server, &["check", "list", "lake"]).ok();
    assert!(listed.contains(&seconds(&run)), "{listed}");
    let address = format!("braid://lake/{}", run["id"].as_str().unwrap());
    let shown = key.run(&server, &["check", "show", &address]).ok();
    assert!(shown.contains(&format!("took:    {}", seconds(&run))), "{shown}");
    assert!(shown.contains(&format!("gate / wait  {}", seconds(&run["results"][0]))), "{shown}");
    assert_eq!(server.counter("braid_hook_seconds_count{event=\"pre-merge\"}").await, 1);
    assert!(server.counter("braid_slow_requests_total").await >= 1);

    let (.., log) = server.terminate().await;
    let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let lines: Vec<_> = lines.filter(|line| line["request"] == "commit.merge").collect();
    let [line] = &lines[..] else { panic!("{log}") };
    let names =
        ["message", "outcome", "user", "repository", "ref"].map(|field| line[field].as_str().unwrap());
    assert_eq!(names, ["slow request", "ok", "admin", "lake", "main"]);
    let millis = |part: &str| line[format!("{part}_ms")].as_u64().unwrap();
    let parts: u64 = ["queue", "hooks", "trees", "bucket", "database", "other"].map(millis).iter().sum();
    assert!(millis("hooks") >= HOOK_MILLIS && parts <= millis("total"), "{line}");
    assert!(line["request_id"].is_string() && !log.contains(&key.secret), "{line}");
}

#[test]
fn a_threshold_of_zero_is_refused_with_the_way_to_turn_the_log_off() {
    let data = tempfile::tempdir().unwrap();
    refused_start(data.path(), &["--slow-request", "0"]).refused(2, &["--slow-request", "`off`"]);
}
