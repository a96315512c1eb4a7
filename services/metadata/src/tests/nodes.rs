//! The rows by which the nodes of a cluster list each other.

use std::sync::Arc;
use std::time::Duration;

use braid_auth::Principal;
use braid_feature_admin::{AdminRequests, adopt_backup, adopt_move, announce_node, withdraw_node};
use braid_kv::{KeyRange, scan_all};
use braid_policy::Rights;
use braid_service::{Caller, PeerSettings, Service, Settings};
use braid_wire::{ClusterNode, ListNodes};
use tokio::time::{sleep, timeout};

use crate::installation::{Installation, metadata};

async fn create_node(installation: &Installation, address: &str, is_shared: bool) -> Arc<Service> {
    let node = Some(ClusterNode { address: address.to_owned(), ..ClusterNode::default() });
    let peers = is_shared.then(|| PeerSettings { key: [7; 32].into(), address: None });
    metadata(installation, Settings { node, peers, ..Settings::default() }).await.service()
}

/// Starts a node, and kills it after its first sign of life.
async fn crash(installation: &Installation, address: &str) -> Arc<Service> {
    let service = create_node(installation, address, true).await;
    timeout(Duration::from_secs(1), announce_node(&service)).await.unwrap_err();
    service
}

async fn list(service: &Service) -> Vec<String> {
    let caller = Caller::new(Principal::in_process("ada", Rights::full()));
    let nodes = service.list_nodes(&caller, ListNodes::default()).await.unwrap().nodes;
    nodes.into_iter().map(|node| node.address + if node.is_lost { " lost" } else { "" }).collect()
}

async fn count_rows(installation: &Installation) -> usize {
    scan_all(&*installation.kv.snapshot().await.unwrap(), KeyRange::prefix(b"P")).await.unwrap().len()
}

#[tokio::test(start_paused = true)]
async fn a_silent_node_is_lost_and_then_forgotten_and_a_living_one_stays() {
    let installation = Installation::new();
    let (asked, living) =
        (create_node(&installation, "a", true).await, create_node(&installation, "b", true).await);
    crash(&installation, "c").await;
    tokio::spawn(async move { announce_node(&living).await });
    for (seconds, listed) in [(74, &["a", "b", "c"][..]), (1, &["a", "b", "c lost"]), (3525, &["a", "b"])] {
        installation.clock.advance(Duration::from_secs(seconds));
        sleep(Duration::from_secs(31)).await;
        assert_eq!(list(&asked).await, listed);
    }
    crash(&installation, "d").await;
    assert_eq!(count_rows(&installation).await, 2, "a start removes the forgotten row");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_starts_again_replaces_its_row_and_one_that_stops_removes_it() {
    let installation = Installation::new();
    let asked = create_node(&installation, "a", true).await;
    crash(&installation, "b").await;
    installation.clock.advance(Duration::from_secs(100));
    let restarted = crash(&installation, "b").await;
    assert_eq!(list(&asked).await, ["a", "b"]);
    withdraw_node(&restarted).await;
    assert_eq!(list(&asked).await, ["a"]);
}

#[tokio::test(start_paused = true)]
async fn a_single_server_lists_itself_without_a_row() {
    let installation = Installation::new();
    let service = create_node(&installation, "a", false).await;
    announce_node(&service).await;
    assert_eq!(list(&service).await, ["a"]);
    assert_eq!(count_rows(&installation).await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_moved_or_restored_store_has_no_nodes_of_the_original() {
    let installation = Installation::new();
    adopt_move(&crash(&installation, "a").await.catalog, 0, &[]).await.unwrap();
    assert_eq!(count_rows(&installation).await, 0);
    adopt_backup(&crash(&installation, "a").await.catalog, "restored", 0, 0).await.unwrap();
    assert_eq!(count_rows(&installation).await, 0);
}
