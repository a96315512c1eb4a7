//! Merging again after a merge, a squash or a cherry-pick was undone.

use std::collections::BTreeSet;
use std::time::Duration;

use braid_test_inputs::{number, short_or_full};
use braid_tree::Strategy;
use braid_types::{Code, CommitId, SeededRandom};

use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::merge_history::Dice;
use crate::testing::merge_history::undo::Undo;

/// Returns a lake whose `job` has added two files, and the head of `main`.
async fn loaded() -> (Lake, CommitId) {
    let lake = Lake::new().await;
    let before = lake.edit("main", &["readme=0"]).await;
    lake.branch("job", "main").await;
    lake.edit("job", &["bad=1", "good=1"]).await;
    (lake, before)
}

#[tokio::test]
async fn after_every_undo_of_a_squash_or_a_pick_the_whole_change_arrives() {
    for (how, is_pick) in Undo::ALL.into_iter().flat_map(|how| [(how, false), (how, true)]) {
        let (lake, before) = loaded().await;
        match is_pick {
            true => lake.pick_onto("main", lake.branch_head("job").await).await,
            false => lake.try_squash("job", "main").await.unwrap(),
        };
        lake.undo(how, "main", before).await;
        lake.edit("job", &["bad=2"]).await;
        let merged = lake.try_squash("job", "main").await.unwrap();
        assert_eq!(lake.files("main").await, ["bad=2", "good=1", "readme=0"], "{how:?} {is_pick}");
        assert_eq!(lake.warnings("main", merged).await, [""; 0]);
    }
}

#[tokio::test]
async fn an_undone_merge_stays_undone_with_a_warning_whose_command_brings_it_back() {
    for (how, is_packed) in [(Undo::Revert, false), (Undo::Rollback, false), (Undo::Rollback, true)] {
        let (lake, before) = loaded().await;
        let merge = lake.merge("job", "main").await;
        lake.undo(how, "main", before).await;
        let undo = lake.branch_head("main").await;
        let lake = if is_packed { lake.packed().await } else { lake };
        let warning = format!(
            "commit {} undid the merge {}, so the result lacks those changes: \
             `braid revert braid://lake/main {0}` restores all that it undid",
            undo.short(),
            merge.short()
        );
        let error = lake.try_merge("job", "main", Strategy::Refuse).await.unwrap_err();
        assert!(error.code() == Code::NothingToMerge && error.message().contains(&warning), "{error}");

        lake.edit("job", &["more=1"]).await;
        assert_eq!(lake.preview("job", "main").await, (Vec::new(), vec![warning.clone()]));
        let merged = lake.merge("job", "main").await;
        assert_eq!(lake.warnings("main", merged).await, [warning]);
        assert_eq!(lake.files("main").await, ["more=1", "readme=0"]);

        lake.edit("job", &["more=2"]).await;
        assert!(lake.warnings("main", lake.merge("job", "main").await).await.is_empty(), "it is said once");
        lake.revert_on("main", undo).await;
        assert_eq!(lake.content("main").await, lake.content("job").await);
    }
}

#[tokio::test]
async fn a_branch_that_has_only_inherited_an_undone_merge_gets_no_warning() {
    let (lake, before) = loaded().await;
    lake.merge("job", "main").await;
    lake.branch("other", "main").await;
    lake.undo(Undo::Revert, "main", before).await;
    lake.edit("other", &["other=1"]).await;
    assert!(lake.warnings("main", lake.merge("other", "main").await).await.is_empty());
}

#[tokio::test]
async fn an_old_pick_of_a_squash_does_not_block_later_changes() {
    let lake = Lake::new().await;
    lake.edit("main", &["rates=0"]).await;
    lake.branch("ingest", "main").await;
    lake.branch("release", "main").await;
    for round in 1..6 {
        lake.edit("ingest", &[&format!("rates={}", round % 3)]).await;
        let squash = lake.try_squash("ingest", "main").await.unwrap();
        if round == 1 {
            lake.pick_onto("release", squash).await;
        }
        lake.merge("main", "release").await;
        assert_eq!(lake.content("release").await, lake.content("main").await);
    }
}

#[tokio::test]
async fn packs_that_may_lack_rollbacks_are_not_asked_for_links() {
    let (lake, before) = loaded().await;
    lake.try_squash("job", "main").await.unwrap();
    lake.undo(Undo::Rollback, "main", before).await;
    lake.pack_main_as_earlier(|commit| commit.metadata.retain(|key, _| !key.contains("rollback"))).await;
    lake.restarted_with(|settings| settings.short_walk = 0).try_squash("job", "main").await.unwrap();
    assert_eq!(lake.content("main").await, lake.content("job").await);
}

/// A state of `main`, as the model knows it. An undo brings all of it back.
#[derive(Clone)]
struct State {
    head: CommitId,
    content: Content,
    /// The number of the job's commits that were squashed.
    squashed: usize,
    /// The paths of the cherry-picks since then.
    picked: BTreeSet<String>,
}

/// The files of `job` begin with `j`, and `main` edits only others. Returns the conflicts of each squash.
async fn run(seed: u64, undo: Option<Undo>) -> Vec<Vec<String>> {
    let (dice, mut lake) = (Dice(SeededRandom::new(seed)), Lake::new().await);
    let head = lake.edit("main", &["j0=0", "m=0"]).await;
    lake.branch("job", "main").await;
    let mut states =
        vec![State { head, content: lake.content("main").await, squashed: 0, picked: [].into() }];
    let (mut edits, mut conflicts) = (Vec::new(), Vec::new());
    for step in 1..30 {
        let mut state = states.last().unwrap().clone();
        let (action, choice, mixed) = (dice.below(12), dice.below(1 << 20), *dice.one_of(&Undo::ALL));
        lake.world.clock.advance(Duration::from_secs(1));
        match action {
            0..4 => {
                let (at, value) = (format!("j{}", choice % 3), format!("j{}={}", choice % 3, choice / 3 % 2));
                let change = if lake.get("job", &at).await.as_ref() == Some(&value) { &at } else { &value };
                edits.push((lake.edit("job", &[change]).await, at));
                continue;
            }
            4 => drop(lake.edit("main", &[&format!("m={step}")]).await),
            5 if state.squashed < edits.len() => {
                let (commit, at) = &edits[state.squashed + choice % (edits.len() - state.squashed)];
                let request = lake.pick_request("main", &commit.to_hex());
                let request = PickRequest { allow_empty: true, strategy: Strategy::SourceWins, ..request };
                lake.catalog.cherry_pick(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
                state.picked.insert(at.clone());
            }
            6..9 if state.squashed < edits.len() => {
                let listed = lake.conflicting_paths("job", "main").await;
                assert!(listed.iter().all(|path| state.picked.contains(path)), "{listed:?} conflict");
                assert_eq!(lake.preview("job", "main").await.0, listed);
                let strategy = if listed.is_empty() { Strategy::Refuse } else { Strategy::SourceWins };
                let request = lake.merge_request("job", "main", strategy);
                let request = MergeRequest { squash: true, allow_empty: true, ..request };
                lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
                let mut expected = lake.content("job").await;
                expected.insert("m".into(), state.content["m"].clone());
                assert_eq!(lake.content("main").await, expected, "step {step}");
                (state.squashed, state.picked) = (edits.len(), [].into());
                conflicts.push(listed);
            }
            9..11 => {
                let earlier = states[states.len() - 1 - choice % states.len().min(4)].clone();
                if earlier.content == state.content {
                    continue;
                }
                lake.undo(undo.unwrap_or(mixed), "main", earlier.head).await;
                assert_eq!(lake.content("main").await, earlier.content);
                state = earlier;
            }
            11 => lake = lake.packed().await,
            _ => continue,
        }
        let (head, content) = (lake.branch_head("main").await, lake.content("main").await);
        states.push(State { head, content, ..state });
    }
    conflicts
}

#[tokio::test]
async fn squashes_and_picks_give_one_result_whichever_way_they_are_undone() {
    let first = number("FIRST_SEED", 0);
    for seed in first..first + number("SEEDS", short_or_full(4, Backend::cases(100).into())) {
        println!("seed {seed}");
        let expected = run(seed, Some(Undo::Reset)).await;
        for undo in [Some(Undo::Revert), Some(Undo::Rollback), None] {
            println!("{undo:?}");
            assert_eq!(run(seed, undo).await, expected);
        }
    }
}

mod long {
    braid_test_inputs::full_runs!(squashes_and_picks_give_one_result_whichever_way_they_are_undone);
}
