//! `GET /metrics`, as Prometheus reads it.

use std::collections::BTreeMap;

use braid::METRICS;
use reqwest::StatusCode;

use super::server::{Key, Server};
use crate::lake::{commit, create_lake, read, write};

async fn page(server: &Server) -> String {
    let url = format!("http://{}/metrics", server.http);
    let answer = crate::http::client().get(url).send().await.unwrap();
    assert_eq!(answer.headers()["content-type"], "text/plain; version=0.0.4; charset=utf-8");
    String::from_utf8(answer.bytes().await.unwrap().into()).unwrap()
}

/// Returns the value of a sample, named as on the metrics page.
fn value(page: &str, sample: &str) -> f64 {
    let line = page.lines().find_map(|line| line.strip_prefix(sample)?.strip_prefix(' '));
    line.unwrap_or_else(|| panic!("there is no {sample}: {page}")).parse().unwrap()
}

/// Returns the metric types by name, and checks that each description precedes its samples.
fn kinds(page: &str) -> BTreeMap<&str, &str> {
    let mut kinds = BTreeMap::new();
    let mut described = "";
    for line in page.lines().filter(|line| !line.is_empty()) {
        if let Some(rest) = line.strip_prefix("# HELP ") {
            let (name, help) = rest.split_once(' ').unwrap();
            assert!(!help.is_empty(), "{line}");
            described = name;
        } else if let Some(rest) = line.strip_prefix("# TYPE ") {
            let (name, kind) = rest.split_once(' ').unwrap();
            assert_eq!(name, described);
            assert_eq!(kinds.insert(name, kind), None, "{name} is there twice");
        } else {
            assert!(line.starts_with(described), "{line} is of {described}");
        }
    }
    kinds
}

async fn work(server: &Server, key: &Key) {
    let client = key.client(server);
    create_lake(&client).await;
    write(&client, "main", "a", "1").await;
    commit(&client, "main").await.unwrap();
    assert_eq!(read(&client, "main", "a").await, "1");
    let rest = format!("http://{}/api/v1/repositories", server.http);
    let ask = |path: &str| {
        crate::http::client().get(format!("{rest}{path}")).basic_auth(&key.id, Some(&key.secret)).send()
    };
    assert_eq!(ask("/lake/branches").await.unwrap().status(), StatusCode::OK);
    assert_eq!(ask("/none/branches").await.unwrap().status(), StatusCode::NOT_FOUND);
    assert_eq!(ask("/lake/nothing").await.unwrap().status(), StatusCode::NOT_FOUND);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_shows_what_it_did_and_how_it_does() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    work(&server, &key).await;
    let page = page(&server).await;
    for (name, kind) in kinds(&page) {
        let metric = METRICS.iter().find(|metric| metric.name == name);
        assert_eq!(metric.map(|metric| metric.kind.to_string()).as_deref(), Some(kind), "{name}");
    }
    let requests = |api: &str, operation: &str, code: &str| {
        let labels = format!("api=\"{api}\",operation=\"{operation}\",code=\"{code}\"");
        value(&page, &format!("braid_requests_total{{{labels}}}"))
    };
    assert_eq!(requests("grpc", "CreateRepository", "ok"), 1.0);
    assert_eq!(requests("grpc", "Commit", "ok"), 1.0);
    assert_eq!(requests("rest", "listBranches", "200"), 1.0);
    assert_eq!(requests("rest", "listBranches", "404"), 1.0);
    assert_eq!(requests("rest", "other", "404"), 1.0);
    assert_eq!(value(&page, "braid_changes_made_total{change=\"commit\"}"), 1.0);
    assert_eq!(value(&page, "braid_fold_seconds_count"), 1.0);
    assert_eq!(value(&page, "braid_branch_updates_under_way"), 0.0);
    assert!(value(&page, "braid_kv_commits_total{outcome=\"committed\"}") >= 3.0);
    assert!(value(&page, "braid_storage_written_bytes_total{storage=\"local\"}") > 100.0);
    assert!(value(&page, "braid_cache_limit_bytes{cache=\"files\"}") > 1e6);
    assert!(value(&page, "braid_process_resident_memory_bytes") > 1e6);
    assert!(value(&page, "braid_process_start_time_seconds") > 1.7e9);
    assert_eq!(value(&page, &format!("braid_build_info{{version=\"{}\"}}", env!("CARGO_PKG_VERSION"))), 1.0);
    assert!(value(&page, "braid_kv_mutations_total") > 0.0);
}
