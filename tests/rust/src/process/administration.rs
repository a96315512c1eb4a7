//! `braid admin`: inspecting and managing the processes of a cluster.

use std::time::Duration;

use serde_json::Value;

use super::ground::ClusterFixture;
use super::server::{Key, Server};
use crate::lake::{commit, create_lake, listing, write};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Returns the state, role, version and address of each process, sorted.
fn list_nodes(key: &Key, node: &Server) -> Vec<String> {
    let listed = key.run(node, &["admin", "nodes"]).ok();
    let mut lines: Vec<_> =
        listed.lines().map(|line| Vec::from_iter(line.split_whitespace().take(4)).join(" ")).collect();
    lines.sort();
    lines
}

/// Returns the workers, once one with access to the key-value store has registered.
async fn workers(key: &Key, node: &Server) -> Vec<Value> {
    loop {
        let found = key.run(node, &["admin", "workers", "-o", "json"]).json();
        if found.first().is_some_and(|worker| worker["figures"]["computes"] == true) {
            return found;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn workers_and_coordinators_are_shown_and_changed_through_any_node() {
    let ground = ClusterFixture::new().await;
    let key = ground.key();
    let coordinator = ground.coordinator(&[]).await;
    let address = coordinator.grpc.to_string();
    let options = ["--coordinators", &*address, "--zone", "x"];
    let worker = ground.worker(&[&options[..], &ground.kv_options()].concat()).await;
    let node = ground.node_with(&options).await;
    let found = workers(&key, &node).await;
    let name = worker.grpc.to_string();
    assert_eq!((&found[0]["address"], &found[0]["zone"]), (&Value::from(&*name), &"x".into()));
    assert_eq!(found[0]["state"], "active");
    assert_eq!(key.run(&node, &["admin", "workers", "drain", &name]).ok(), format!("{name} is drained\n"));
    assert_eq!(workers(&key, &node).await[0]["state"], "drained");
    worker.terminate().await;
    assert_eq!(key.run(&node, &["admin", "workers"]).ok(), format!("stopped  {name}\n"));
    key.run(&node, &["admin", "workers", "drain", "a:1"]).refused(1, &["'a:1'", &name]);

    let members = key.run(&node, &["admin", "coordinator", "members", "-o", "json"]).json();
    assert_eq!((&members[0]["address"], &members[0]["role"]), (&Value::from(&*address), &"leader".into()));
    key.run(&node, &["admin", "coordinator", "add", "127.0.0.1:1"]).refused(1, &["answers at '127.0.0.1:1'"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_kind_of_process_is_listed_with_its_version_until_it_stops() {
    let ground = ClusterFixture::new().await;
    let (key, coordinator) = (ground.key(), ground.coordinator(&[]).await);
    let address = coordinator.grpc.to_string();
    let options = ["--coordinators", &*address, "--zone", "x"];
    let (worker, node) = (ground.worker(&options).await, ground.node_with(&options).await);
    let gateway = ground.gateway_with(&[("BRAID_ZONE", "y")]).await;
    let running = [
        ("coordinator", coordinator.grpc),
        ("gateway", gateway.http),
        ("metadata", node.grpc),
        ("worker", worker.grpc),
    ]
    .map(|(role, address)| format!("running {role} {VERSION} {address}"));
    while list_nodes(&key, &node).len() < running.len() {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_eq!(list_nodes(&key, &node), running);
    for found in key.run(&node, &["admin", "nodes", "-o", "json"]).json() {
        let (zone, has_host) = match found["role"].as_str().unwrap() {
            "gateway" => (Some("y"), true),
            "metadata" => (Some("x"), true),
            "worker" => (Some("x"), false),
            _ => (None, false),
        };
        assert_eq!((found["zone"].as_str(), found["host"].is_string()), (zone, has_host), "{found}");
        assert!(found["started_at"].is_string() && found["last_seen_at"].is_string(), "{found}");
    }

    gateway.terminate().await;
    coordinator.kill().await;
    let listed = list_nodes(&key, &node);
    assert_eq!(listed[..2], [format!("lost coordinator unknown {address}"), running[2].clone()]);
    assert!(key.run(&node, &["admin", "nodes"]).stderr.contains("no coordinator can answer"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_coordinators_the_fixed_workers_are_shown_and_cannot_be_drained() {
    let ground = ClusterFixture::new().await;
    let (key, worker) = (ground.key(), ground.worker(&[]).await);
    let name = worker.grpc.to_string();
    let node = ground.node_with(&["--workers", &name]).await;
    let found = key.run(&node, &["admin", "workers", "-o", "json"]).json();
    assert_eq!(
        (&found[0]["address"], &found[0]["figures"]["computes"]),
        (&Value::from(&*name), &false.into())
    );
    key.run(&node, &["admin", "workers", "drain", &name]).refused(1, &["--workers", "--coordinators"]);
    worker.kill().await;
    let found = key.run(&node, &["admin", "workers", "-o", "json"]).json();
    assert!(found[0]["failure"].is_string() && found[0]["figures"].is_null(), "{found:?}");
    assert_eq!(list_nodes(&key, &node)[0], format!("lost worker unknown {name}"));
    key.run(&node, &["admin", "coordinator", "members"]).refused(1, &["--coordinators"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_process_runs_all_roles_also_after_a_restart() {
    let data = tempfile::tempdir().unwrap();
    let mut server = Server::start_with(data.path(), &["--all-roles"], &[]).await;
    let key = server.key().await;
    create_lake(&key.client(&server)).await;
    write(&key.client(&server), "main", "a", "text").await;
    commit(&key.client(&server), "main").await.unwrap();
    let (status, _, log) = server.terminate().await;
    assert_eq!(status.code(), Some(0), "{log}");

    let server = Server::start_with(data.path(), &["--all-roles"], &[]).await;
    while server.counter("braid_workers{state=\"used\"}").await == 0 {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_eq!(workers(&key, &server).await.len(), 1);
    assert_eq!(list_nodes(&key, &server), [format!("running up {VERSION} {}", server.grpc)]);
    assert_eq!(listing(&key.client(&server), "main").await.len(), 1);
    assert!(server.counter("braid_worker_files_total{from=\"store\"}").await > 0);
}
