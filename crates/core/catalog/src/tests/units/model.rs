//! Random changes to tables among many ranges, judged by a model that compares whole directories.

use std::collections::{BTreeMap, BTreeSet};

use braid_tree::Strategy;
use braid_types::SeededRandom;

use crate::testing::lake::*;
use crate::testing::merge_history::Dice;
use crate::testing::units::{FORMATS, lake};

/// A directory for each of the [`FORMATS`], and two that are no units.
const DIRECTORIES: [&str; 7] = ["a/h/", "a/i/", "l/", "p/q/r/", "z.zarr/", "a/plain/", "m/"];
const STRATEGIES: [Strategy; 3] = [Strategy::Refuse, Strategy::SourceWins, Strategy::DestWins];

/// Commits changes whose paths no other side has. Returns the changed directories, each with whether it got a version.
async fn change(lake: &Lake, on: &str, number: usize, dice: &Dice) -> BTreeMap<usize, bool> {
    let mut changed = BTreeMap::new();
    for _ in 0..=dice.below(4) {
        let at = dice.below(DIRECTORIES.len());
        let directory = DIRECTORIES[at];
        let has_version = at < FORMATS.len() && dice.below(4) > 0;
        if has_version {
            lake.put(on, &format!("{directory}{}", FORMATS[at].1(number)), on).await;
        }
        let folder = dice.one_of(&["-", "d/1", "d/3", "x/"]);
        lake.fill(on, &format!("{directory}{folder}-{on}-"), *dice.one_of(&[1, 1, 80])).await;
        if !changed.contains_key(&at) && dice.below(3) == 0 {
            lake.delete(on, &format!("{directory}d/{number}0")).await;
        }
        *changed.entry(at).or_default() |= has_version;
    }
    lake.commit(on).await;
    changed
}

async fn filled(has_store: bool) -> Lake {
    let lake = lake(has_store).await;
    lake.name_units(r#"["*.zarr"]"#).await.unwrap();
    for (directory, (_, version)) in DIRECTORIES.iter().zip(FORMATS) {
        lake.put("main", &format!("{directory}{}", version(1)), "0").await;
    }
    for directory in DIRECTORIES {
        lake.put("main", &format!("{directory}schema/schema-0"), "0").await;
        lake.fill("main", &format!("{directory}d/"), 50).await;
    }
    lake.commit("main").await;
    lake
}

/// Returns the result of a merge by path.
fn by_path([base, ours, theirs]: &[Content; 3]) -> Content {
    let mut merged = ours.clone();
    merged.retain(|path, _| !base.contains_key(path) || theirs.contains_key(path));
    merged.extend(theirs.clone().into_iter().filter(|(path, _)| !base.contains_key(path)));
    merged
}

#[tokio::test]
async fn a_unit_that_both_sides_changed_conflicts_or_is_one_sides_and_the_rest_is_merged_by_path() {
    let lakes = [filled(true).await, filled(false).await];
    let mut refused = BTreeSet::new();
    for seed in 0..braid_test_inputs::short_or_full(10, 80) {
        let lake = &lakes[seed % 2];
        let dice = Dice(SeededRandom::new(seed as u64));
        let [destination, source] = ["ours", "theirs"].map(|name| format!("{name}{seed}"));
        lake.branch(&destination, "main").await;
        lake.branch(&source, "main").await;
        let ours = change(lake, &destination, 2, &dice).await;
        let theirs = change(lake, &source, 3, &dice).await;
        let is_disputed = |at: &usize| {
            theirs
                .get(at)
                .is_some_and(|has_version| *has_version || ours[at] || DIRECTORIES[*at] == "z.zarr/")
        };
        let disputed: Vec<_> = ours.keys().copied().filter(is_disputed).map(|at| DIRECTORIES[at]).collect();
        let unit_of = |path: &str| disputed.iter().copied().find(|directory| path.starts_with(directory));

        let listed = lake.conflicting_paths(&source, &destination).await;
        let mut units: Vec<_> = listed.iter().map(|path| unit_of(path).expect(path)).collect();
        units.dedup();
        assert_eq!(units, disputed, "seed {seed}");

        let sides =
            [lake.content("main").await, lake.content(&destination).await, lake.content(&source).await];
        let strategy = *dice.one_of(&STRATEGIES);
        let merged = lake.try_merge(&source, &destination, strategy).await;
        if strategy == Strategy::Refuse && !disputed.is_empty() {
            assert_eq!(merged.unwrap_err().subject(), disputed[0], "seed {seed}");
        } else {
            let winner = &sides[if strategy == Strategy::SourceWins { 2 } else { 1 }];
            let mut expected = by_path(&sides);
            expected.retain(|path, _| unit_of(path).is_none());
            expected.extend(winner.clone().into_iter().filter(|(path, _)| unit_of(path).is_some()));
            assert_eq!(lake.content(&merged.unwrap().to_hex()).await, expected, "seed {seed}");
        }
        refused.extend(disputed);
    }
    assert!(!braid_test_inputs::is_full_run() || refused.len() == FORMATS.len(), "{refused:?}");
}

mod long {
    braid_test_inputs::full_runs!(
        a_unit_that_both_sides_changed_conflicts_or_is_one_sides_and_the_rest_is_merged_by_path
    );
}
