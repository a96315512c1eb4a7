//! Concurrent moves and deletions of directories share transactions, and nothing else.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_types::{Code, Random, SeededRandom};
use futures::FutureExt;
use futures::future::{join, join_all};

use crate::operation::layers::flatten::wait_for_branch_to_flatten;
use crate::operation::refs::repositories::delete_repository;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::structure_groups::{Change, LARGE, SMALL, apply, directories, moves_by_layer};
use crate::testing::world::World;

impl Lake {
    /// Gives each change a transaction, and so a layer, of its own.
    async fn change_in_turn(&self, changes: &[Change]) {
        for change in changes.chunks(1) {
            self.change_all(change).await;
        }
    }
}

#[tokio::test]
async fn sixteen_moves_take_one_transaction_and_the_reads_of_two() {
    for (size, is_optimistic) in [(SMALL, true), (LARGE, true), (SMALL, false), (LARGE, false)] {
        let mut reads = Vec::new();
        for count in [2, 16] {
            let lake = directories(&[size; 16], is_optimistic).await;
            let counters = &lake.world.counters;
            let take = || [&counters.gets, &counters.scans].map(|counter| counter.swap(0, Ordering::SeqCst));
            take();
            lake.change_all(&lake.moves("a", "b", count)).await;
            assert_eq!(lake.commits(), 1);
            reads.push(take());
            assert_eq!(
                lake.content("main").await.keys().filter(|path| path.starts_with('b')).count(),
                count * size
            );
        }
        assert_eq!(reads[0], reads[1], "{size} {is_optimistic}");
    }
}

#[tokio::test]
async fn each_change_is_decided_on_the_one_before_and_fails_alone() {
    for (size, is_optimistic) in [(SMALL, true), (LARGE, true), (SMALL, false), (LARGE, false)] {
        let lake = directories(&[size; 2], is_optimistic).await;
        let steps = [
            ("a0/", "b/", Ok(true)),
            ("a0/", "c/", Err(Code::ObjectNotFound)),
            ("a1/", "b/", Err(Code::DestinationExists)),
            ("b/", "", Ok(true)),
            ("b/", "", Ok(false)),
            ("a1/", "b/", Ok(true)),
            ("b/", "c/", Ok(true)),
        ];
        let changes = steps.map(|(from, to, _)| lake.directory_change(from, to));
        assert_eq!(lake.change_at_once(&changes).await, steps.map(|(_, _, result)| result));
        assert_eq!(lake.commits(), 1);
        assert_eq!(lake.content("main").await.into_keys().collect::<Vec<_>>(), ["c/00", "c/01"][..size]);
    }
}

#[tokio::test]
async fn a_request_that_is_twice_in_a_group_is_done_once() {
    let lake = directories(&[LARGE; 2], true).await;
    let by = lake.by();
    let changes = [("a0/", "b/"), ("a0/", "b/"), ("a1/", "c/")]
        .map(|(from, to)| Change { by: by.clone(), ..lake.directory_change(from, to) });
    assert_eq!(lake.change_at_once(&changes).await, [Ok(true), Ok(true), Err(Code::RequestIdReused)]);
    assert_eq!(lake.record_of("main").await.sealed.len(), 1);
}

#[tokio::test]
async fn a_completed_request_is_answered_in_a_group_that_is_refused() {
    let lake = directories(&[LARGE; 2], true).await;
    let moves = lake.moves("a", "b", 2);
    lake.change_all(&moves[..1]).await;
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert_eq!(lake.change_at_once(&moves).await, [Ok(true), Err(Code::RepositoryNotFound)]);
}

#[tokio::test]
async fn a_group_that_crashes_at_any_step_is_done_once_by_its_retries() {
    for is_optimistic in [true, false] {
        for steps in 1.. {
            let lake = directories(&[SMALL, LARGE, SMALL], is_optimistic).await;
            let moves = lake.moves("a", "b", 3);
            lake.world.fuse.set(steps);
            let results = lake.change_at_once(&moves).await;
            let (has_crashed, lake) = (lake.world.fuse.is_burnt(), lake.restarted());
            for (change, result) in moves.iter().zip(results) {
                let is_moved = lake.get("main", &format!("{}00", change.to)).await.is_some();
                assert!(
                    result == Err(Code::OutcomeUnknown) || is_moved == result.is_ok(),
                    "{steps}: {result:?}"
                );
            }
            lake.change_all(&moves).await;
            assert_eq!(
                lake.content("main").await,
                content([("b0/00", "1"), ("b1/00", "1"), ("b1/01", "1"), ("b2/00", "1")])
            );
            if !has_crashed {
                break;
            }
        }
    }
}

#[tokio::test]
async fn moves_share_a_layer_only_within_their_transaction() {
    let lake = directories(&[LARGE; 3], true).await;
    lake.change_all(&lake.moves("a", "c", 3)).await;
    lake.change_all(&[lake.directory_change("c0/", "d/"), lake.directory_change("d/", "e/")]).await;
    lake.change_all(&[lake.directory_change("c1/", "f/")]).await;
    assert_eq!(moves_by_layer(&lake).await, [3, 1, 1, 1]);
}

#[tokio::test]
async fn random_shared_layers_are_read_joined_flattened_and_committed_like_their_moves() {
    let mut shared = 0;
    for seed in 0..Backend::cases(12) {
        let lake = directories(&[LARGE; 6], true).await;
        let random: &dyn Random = &SeededRandom::new(seed.into());
        let name = || {
            let [top, inner] = random.bytes();
            format!("a{}/{}", top % 12, if inner % 4 == 0 { "x/" } else { "" })
        };
        let mut model = lake.content("main").await;
        for round in 0..4 {
            let written = format!("{}{round}", name());
            lake.put("main", &written, "2").await;
            model.insert(written, "2".to_owned());
            let changes: Vec<_> = (0..16).map(|_| lake.directory_change(&name(), &name())).collect();
            // Small directories make a group wait for further transactions, but keep its order.
            for (change, result) in changes.iter().zip(lake.change_at_once(&changes).await) {
                if result.is_ok() {
                    apply(&mut model, &change.from, &change.to);
                }
            }
            assert_eq!(lake.content("main").await, model, "seed {seed}");
        }
        shared += moves_by_layer(&lake).await.iter().filter(|moves| **moves > 1).count();
        let uncommitted = lake.uncommitted("main").await;
        match seed % 3 {
            0 => assert!(lake.join("main", 0).await),
            1 => assert!(lake.flatten("main").await),
            _ => {}
        }
        assert_eq!(lake.uncommitted("main").await, uncommitted, "seed {seed}");
        lake.commit("main").await;
        assert_eq!(lake.content("main@").await, model, "seed {seed}");
    }
    assert!(shared > 0);
}

#[tokio::test]
async fn a_thousand_moves_in_groups_of_sixteen_need_three_folds() {
    if Backend::chosen() != Backend::Memory {
        return;
    }
    let lake = directories(&[LARGE; 16], true).await;
    let lake = lake.restarted_with(|settings| settings.compute_threads = 0);
    // Only the folds that cannot wait become due.
    tokio::time::pause();
    let mut folds = 0;
    for [from, to] in [["a", "b"], ["b", "a"]].into_iter().cycle().take(63) {
        lake.change_all(&lake.moves(from, to, 16)).await;
        if wait_for_branch_to_flatten(&lake.catalog).now_or_never().is_some() {
            folds += usize::from(lake.flatten("main").await);
        }
    }
    tokio::time::resume();
    assert_eq!(folds, 3);
}

#[tokio::test]
async fn a_branch_that_is_not_folded_takes_a_limited_number_of_moves() {
    let lake = directories(&[LARGE; 32], true).await;
    for [from, to] in [["a", "b"], ["b", "a"]].into_iter().cycle().take(17) {
        lake.change_all(&lake.moves(from, to, 32)).await;
    }
    assert_eq!(moves_by_layer(&lake).await, [[32; 16].to_vec(), [1; 32].to_vec()].concat());
}

#[tokio::test]
async fn only_the_node_that_nearly_fills_a_branch_folds_it_at_once() {
    let lake = directories(&[LARGE; 16], true).await;
    // No delay passes between a note and its check. Other stores need a running clock.
    if Backend::chosen() != Backend::Memory {
        return;
    }
    tokio::time::pause();
    for (from, to, count, folds) in [
        ("a", "b", 16, false),
        ("b", "a", 16, false),
        ("a", "b", 16, false),
        ("b", "a", 1, true),
        ("a", "b", 1, false),
    ] {
        let node = lake.restarted_with(|settings| settings.compute_threads = 0);
        node.change_in_turn(&node.moves(from, to, count)).await;
        assert_eq!(wait_for_branch_to_flatten(&node.catalog,).now_or_never().is_some(), folds);
    }
    lake.get("main", "b0/00").await;
    assert_eq!(
        wait_for_branch_to_flatten(&lake.catalog,).await.branch,
        branch("main"),
        "a reader does it later"
    );
}

#[tokio::test]
async fn moves_wait_for_the_fold_of_a_full_branch_and_let_small_ones_pass() {
    let lake = directories(&[LARGE; 32], true).await;
    let lake = lake.restarted_with(|settings| settings.fold_wait = Duration::MAX);
    lake.change_in_turn(&lake.moves("a", "b", 32)).await;
    lake.change_in_turn(&lake.moves("b", "c", 32)).await;
    lake.put("main", "small/1", "1").await;
    let fold = async {
        lake.rename("main", "small/", "moved/").await;
        assert_eq!(lake.record_of("main").await.sealed.len(), 64);
        assert!(lake.flatten("main").await);
    };
    Box::pin(join(lake.change_all(&lake.moves("c", "d", 32)), fold)).await;
    assert_eq!(lake.content("main").await.keys().filter(|path| path.starts_with('d')).count(), 32 * LARGE);
}

#[tokio::test(start_paused = true)]
async fn busy_callers_that_began_apart_join_one_group() {
    let mut world = World::on(Backend::Memory).await;
    world.commit_delay = Duration::from_millis(40);
    let lake = Lake::over(world).await;
    lake.stage("main", &[put("0/0/x", "1"), put("1/0/x", "1")]).await.unwrap();
    lake.commits();
    join_all([0, 1].map(async |caller| {
        for round in 0..10 {
            tokio::time::sleep(Duration::from_millis(1 + 3 * caller)).await;
            lake.rename("main", &format!("{caller}/{round}/"), &format!("{caller}/{}/", round + 1)).await;
        }
    }))
    .await;
    assert_eq!(lake.commits(), 11);
}
