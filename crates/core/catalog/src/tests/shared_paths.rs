//! Paths that many transactions read at once.

use super::copies::copy;
use crate::model::branch_address::BranchAddress;
use crate::operation::staging::stage::StagedOperation;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::many_writers::{nodes, write};

/// Returns two processes with lanes of their own, on a branch with the object `x`.
async fn two() -> [Lake; 2] {
    let lake = Lake::new().await;
    lake.put("main", "x", "old").await;
    let (at, open) = (BranchAddress::new(&repo(), &branch("main")), lake.record_of("main").await.open);
    [0, 2].map(|home| {
        let node = lake.restarted();
        node.catalog.branch_lanes(&at, open).move_to(home);
        node
    })
}

/// Applies `ours` in the first process, and `theirs` in the second between its reads and its commit.
async fn race([one, other]: &[Lake; 2], ours: StagedOperation, theirs: StagedOperation) {
    let other = Lake { catalog: other.catalog.clone(), world: other.world.clone() };
    one.world.interrupt(move || async move { drop(other.stage("main", &[theirs]).await.unwrap()) });
    one.stage("main", &[ours]).await.unwrap();
}

/// Makes copies of `x` meet twice, and returns whether it is shared then.
async fn contend(nodes: &[Lake; 2]) -> bool {
    for _ in 0..2 {
        race(nodes, copy("", "x", "one"), copy("", "x", "other")).await;
    }
    nodes[0].record_of("main").await.shares(b"x")
}

#[tokio::test(start_paused = true)]
async fn sixteen_nodes_copy_one_object_without_conflicts() {
    let nodes = nodes(16, Backend::Memory).await;
    nodes[0].put("main", "x", "1").await;
    let [transactions, conflicts] = write(&nodes, 100, |to| copy("", "x", to)).await;
    println!("{conflicts} conflicts in {transactions} transactions");
    assert!(conflicts * 20 < transactions);
    assert_eq!(write(&nodes, 5, |to| copy("", "x", to)).await, [80, 0]);
}

#[tokio::test]
async fn a_shared_source_that_changes_meanwhile_is_copied_as_it_is_at_the_end() {
    let nodes = two().await;
    assert!(contend(&nodes).await);
    race(&nodes, copy("", "x", "y"), put("x", "new")).await;
    assert_eq!(nodes[0].get("main", "y").await.as_deref(), Some("new"));
    assert!(!contend(&nodes).await, "it is shared once in a layer");
    nodes[0].commit("main").await;
    assert!(contend(&nodes).await);
}
