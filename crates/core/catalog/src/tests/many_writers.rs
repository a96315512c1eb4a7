//! Many processes write to one branch, whose fence grows and shrinks.

use braid_kv::Outcome;
use futures::future::join_all;

use crate::model::branch_address::BranchAddress;
use crate::operation::refs::repositories::get_repository;
use crate::testing::backend::Backend;
use crate::testing::fences::paused_writer;
use crate::testing::lake::*;
use crate::testing::many_writers::{lanes, nodes, widen, write};

#[tokio::test]
async fn widening_stops_no_writer_and_a_seal_stops_those_in_new_lanes() {
    let lake = Lake::new().await;
    let (early, other) = (paused_writer(&lake, "main").await, lake.restarted());
    widen(&other, 32).await;
    assert!(matches!(early.commit().await, Outcome::Committed(_)));
    let late = paused_writer(&other, "main").await;
    lake.commit("main").await;
    assert!(matches!(late.commit().await, Outcome::Conflict(_)));
}

#[tokio::test]
async fn a_move_that_knows_fewer_lanes_misses_no_write() {
    let lake = Lake::new().await;
    lake.fill("main", "a/", 3).await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        widen(&other, 32).await;
        other.put("main", "a/late", "1").await;
    });
    lake.rename("main", "a/", "b/").await;
    assert_eq!(lake.get("main", "b/late").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_writer_that_loses_to_a_seal_keeps_its_home() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    let (at, other) = (BranchAddress::new(&repo(), &branch("main")), lake.restarted());
    let home = async || lake.catalog.branch_lanes(&at, lake.record_of("main").await.open).home();
    let before = home().await;
    lake.world.interrupt(move || async move { other.seal("main").await });
    lake.put("main", "b", "1").await;
    assert_eq!(home().await, before);
}

#[tokio::test(start_paused = true)]
async fn nodes_that_create_branches_leave_each_others_lanes() {
    let nodes = nodes(2, Backend::Memory).await;
    let repository = get_repository(&nodes[0].catalog, &repo()).await.unwrap();
    let pools = [0, 1].map(|at| nodes[at].catalog.lanes(repository.id.as_bytes(), repository.fence_lanes));
    pools.iter().for_each(|pool| pool.move_to(0));
    join_all([nodes[0].branch("a", "main"), nodes[1].branch("b", "main")]).await;
    assert_ne!(pools[0].home(), pools[1].home());
}

mod long {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn writers_find_lanes_of_their_own_and_keep_them_across_seals() {
        for count in [2, 4, 8, 16, 50] {
            let nodes = nodes(count, Backend::Memory).await;
            let [transactions, conflicts] = write(&nodes, 60, |at| put(at, "1")).await;
            let lanes = usize::from(lanes(&nodes[0]).await);
            println!("{count} nodes: {conflicts} conflicts in {transactions} transactions, {lanes} lanes");
            assert!(conflicts * 20 < transactions && lanes <= (8 * count).max(32));
            if count >= 8 {
                nodes[0].seal("main").await;
            }
            assert_eq!(write(&nodes, 5, |at| put(at, "2")).await, [5 * count as u64, 0]);
        }
    }
}
