//! Merges across moves, judged by a model that knows which file is which.

use std::collections::BTreeMap;

use braid_policy::{Action, Rights};
use braid_tree::{Side as MergeSide, Strategy};
use braid_types::{Code, CommitId, Entry, MOVES_KEY, SeededRandom, Time, inline};

use crate::operation::heads::merge::MergeRequest;
use crate::operation::merge::warnings::load_merge_warnings;
use crate::operation::read::stat::load_created_commit;
use crate::operation::staging::stage::StagedOperation;
use crate::operation::staging::stage::condition::Condition;
use crate::scope::SystemScope;
use crate::testing::choosing::choices;
use crate::testing::lake::*;
use crate::testing::merge_history::Dice;

/// The branch `tidy` has moved `raw/` to `bronze/`.
async fn tidied() -> Lake {
    let lake = Lake::new().await;
    lake.edit("main", &["raw/1=0", "raw/2=0", "raw/3=0"]).await;
    lake.branch("tidy", "main").await;
    lake.rename("tidy", "raw/", "bronze/").await;
    lake.commit("tidy").await;
    lake
}

#[tokio::test]
async fn a_file_that_was_deleted_and_moved_conflicts_at_its_new_path() {
    let lake = tidied().await;
    lake.edit("main", &["raw/1"]).await;
    for (source, destination, mover) in [("main", "tidy", "destination"), ("tidy", "main", "source")] {
        let error = lake.assert_conflicts(source, destination, &["bronze/1"]).await;
        assert!(error.message().contains(&format!("the {mover} moved 'raw/1' to 'bronze/1'")), "{error}");
    }
    let request = lake.merge_request("tidy", "main", Strategy::SourceWins);
    let request = MergeRequest { choices: choices(&[("bronze/1", MergeSide::Dest)]), ..request };
    let merged = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    assert_eq!(lake.file_paths("main").await, ["bronze/2", "bronze/3"]);
    assert!(lake.warnings("main", merged).await.is_empty());
}

#[tokio::test]
async fn the_advice_for_a_changed_and_moved_file_leaves_no_conflict() {
    let lake = tidied().await;
    lake.edit("main", &["raw/1=1"]).await;
    let error = lake.assert_conflicts("main", "tidy", &["bronze/1", "raw/1"]).await;
    for advice in ["`--take theirs:bronze/1 --take theirs:raw/1`", "`--follow-moves`"] {
        assert!(error.message().contains(advice), "{error}");
    }
    let chosen = choices(&[("bronze/1", MergeSide::Source), ("raw/1", MergeSide::Source)]);
    let request = MergeRequest { choices: chosen, ..lake.merge_request("main", "tidy", Strategy::Refuse) };
    lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    assert_eq!(lake.file_paths("tidy").await, ["bronze/2", "bronze/3", "raw/1"]);
}

fn asking_for_moves(mut request: MergeRequest, value: &str) -> MergeRequest {
    request.text.metadata.insert(MOVES_KEY.to_owned(), value.to_owned());
    request
}

#[tokio::test]
async fn a_change_follows_a_move_on_request() {
    for strategy in [Strategy::Refuse, Strategy::SourceWins, Strategy::DestWins] {
        for (source, destination) in [("main", "tidy"), ("tidy", "main")] {
            let lake = tidied().await;
            lake.edit("main", &["raw/1=1"]).await;
            let changed = lake.content("main").await;
            let request = asking_for_moves(lake.merge_request(source, destination, strategy), "follow");
            let merged = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
            let moved = changed.into_iter().map(|(path, data)| (path.replace("raw/", "bronze/"), data));
            assert_eq!(lake.content(destination).await, moved.collect::<Content>());
            assert!(lake.warnings(destination, merged).await.is_empty());
        }
    }
}

#[tokio::test]
async fn a_move_is_not_followed_over_another_change_or_a_deletion() {
    for (of_mover, of_other) in [("bronze/1=2", "raw/1=1"), ("other=0", "raw/1")] {
        let lake = tidied().await;
        lake.edit("tidy", &[of_mover]).await;
        lake.edit("main", &[of_other]).await;
        for (value, code) in [("follow", Code::MergeConflict), ("yes", Code::InvalidArgument)] {
            let request = asking_for_moves(lake.merge_request("tidy", "main", Strategy::Refuse), value);
            assert_eq!(
                lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await.unwrap_err().code(),
                code
            );
        }
    }
}

#[tokio::test]
async fn a_move_is_followed_only_if_no_file_with_equal_content_puts_it_in_doubt() {
    let cases: [(&[&str], &[&str], bool); 4] = [
        (&["x/a"], &["backup/a", "y/a"], false),
        (&["x/a", "x/b"], &["y/ca"], false),
        (&["x/a", "x/b"], &["y/ca", "y/db"], false),
        (&["x/a", "x/b"], &["y/a", "y/b"], true),
    ];
    for (old, new, is_followed) in cases {
        let lake = Lake::new().await;
        let put = |at: &&str| StagedOperation::Put {
            path: path(at),
            entry: entry("same"),
            condition: Condition::Always,
        };
        lake.stage("main", &old.iter().map(put).collect::<Vec<_>>()).await.unwrap();
        lake.commit("main").await;
        lake.branch("tidy", "main").await;
        lake.stage("tidy", &new.iter().map(put).collect::<Vec<_>>()).await.unwrap();
        lake.edit("tidy", old).await;
        lake.edit("main", &["x/a=1"]).await;
        let request = asking_for_moves(lake.merge_request("tidy", "main", Strategy::Refuse), "follow");
        match lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await {
            Ok(_) => assert!(is_followed && lake.file_paths("main").await == new, "{new:?}"),
            Err(error) => {
                assert!(!is_followed && error.message().contains("not followed"), "{new:?}: {error}");
            }
        }
    }
}

#[tokio::test]
async fn a_strategy_keeps_a_file_that_may_have_moved_and_the_commit_records_a_warning() {
    for (strategy, [source, destination]) in [Strategy::SourceWins, Strategy::DestWins]
        .into_iter()
        .flat_map(|strategy| [(strategy, ["main", "tidy"]), (strategy, ["tidy", "main"])])
    {
        let lake = tidied().await;
        lake.edit("main", &["raw/1"]).await;
        let merged = lake.try_merge(source, destination, strategy).await.unwrap();
        assert_eq!(lake.file_paths(destination).await, ["bronze/1", "bronze/2", "bronze/3"]);
        let [warning] = &lake.restarted().warnings(destination, merged).await[..] else { panic!("not one") };
        assert!(warning.ends_with(&format!("`braid rm braid://lake/{destination}/bronze/1`")), "{warning}");
        assert_names_nothing(&lake, destination, merged).await;
    }
}

#[tokio::test]
async fn a_file_that_both_sides_moved_gets_one_piece_of_advice() {
    let lake = tidied().await;
    lake.move_object("main", ["raw/1", "other"], false).await.unwrap();
    lake.commit("main").await;
    let error = lake.assert_conflicts("tidy", "main", &["bronze/1", "other"]).await;
    assert!(error.message().contains("`--take ours:bronze/1 --take ours:other`"), "{error}");
    let merged = lake.try_merge("tidy", "main", Strategy::SourceWins).await.unwrap();
    let [warning] = &lake.warnings("main", merged).await[..] else { panic!("not one") };
    assert!(warning.contains("both sides moved 'raw/1', to 'bronze/1' and to 'other'"), "{warning}");
}

/// Asserts that a commit has one warning for a caller who may list nothing, without a path.
async fn assert_names_nothing(lake: &Lake, on: &str, commit: CommitId) {
    let commit = load_created_commit(&lake.catalog, &repo(), commit).await.unwrap();
    let nothing = || Rights::new([]).paths(Action::ListObjects, "lake", on, "");
    let warnings = load_merge_warnings(&lake.catalog, &repo(), &branch(on), &commit, &nothing).await;
    assert!(
        warnings.len() == 1 && !format!("{warnings:?}{:?}", commit.metadata).contains('/'),
        "{warnings:?}"
    );
}

#[tokio::test]
async fn a_move_is_followed_although_the_bases_have_the_file_at_different_addresses() {
    for first in ["one", "two"] {
        let lake = Lake::new().await;
        for name in ["staging", "one", "two"] {
            lake.branch(name, "main").await;
        }
        for name in ["one", "two"] {
            let entry = Entry { address: format!("data/{name}"), ..entry("same") };
            let put = StagedOperation::Put { path: path("a"), entry, condition: Condition::Always };
            lake.stage(name, &[put]).await.unwrap();
            lake.edit(name, &[&format!("{name}=1")]).await;
        }
        for (source, destination) in [(first, "staging"), ("one", "main"), ("two", "main")] {
            lake.merge(source, destination).await;
        }
        lake.merge(if first == "one" { "two" } else { "one" }, "staging").await;
        lake.move_object("staging", ["a", "b"], false).await.unwrap();
        lake.commit("staging").await;
        lake.edit("main", &["a"]).await;
        lake.assert_conflicts("staging", "main", &["b"]).await;
    }
}

#[tokio::test]
async fn a_file_that_was_rewritten_after_its_directory_moved_is_still_followed() {
    let lake = tidied().await;
    lake.edit("tidy", &["bronze/1=1"]).await;
    lake.edit("main", &["raw/1"]).await;
    lake.assert_conflicts("tidy", "main", &["bronze/1"]).await;
}

#[tokio::test]
async fn one_copied_file_does_not_make_a_new_directory_a_move() {
    let lake = Lake::new().await;
    lake.edit("main", &["monday/rows=1", "monday/schema=0"]).await;
    lake.branch("job", "main").await;
    lake.move_object("job", ["monday/schema", "tuesday/schema"], false).await.unwrap();
    lake.edit("job", &["monday/rows", "tuesday/rows=2"]).await;
    lake.edit("main", &["monday/rows", "monday/schema"]).await;
    lake.assert_conflicts("job", "main", &["tuesday/schema"]).await;
}

#[tokio::test]
async fn inline_files_are_followed_by_their_data_unless_they_are_empty() {
    let lake = Lake::new().await;
    let inline = |at: &str, data: &str, seconds| {
        let address = inline::address(data.as_bytes());
        let entry =
            Entry { address, size: data.len() as u64, mtime: Time::from_seconds(seconds), ..entry("sum") };
        StagedOperation::Put { path: path(at), entry, condition: Condition::Always }
    };
    lake.stage("main", &[inline("a", "data", 1), inline("b", "", 1)]).await.unwrap();
    lake.commit("main").await;
    lake.branch("job", "main").await;
    lake.stage("job", &[inline("c", "data", 2), inline("d", "", 2)]).await.unwrap();
    lake.edit("job", &["a", "b"]).await;
    lake.edit("main", &["a", "b"]).await;
    lake.assert_conflicts("job", "main", &["c"]).await;
}

#[tokio::test]
async fn a_revert_does_not_miss_a_file_that_has_moved_since() {
    let lake = tidied().await;
    let request = lake.pick_request("tidy", "main");
    let error = lake.catalog.revert(&SystemScope, &repo(), &request, &lake.by()).await.unwrap_err();
    assert!(error.message().contains("moved 'raw/1' to 'bronze/1'"), "{error}");
}

#[tokio::test]
async fn of_equal_copies_the_one_with_the_same_name_is_followed() {
    let lake = Lake::new().await;
    lake.fill("main", "raw/", 5).await;
    lake.commit("main").await;
    lake.branch("tidy", "main").await;
    lake.rename("tidy", "raw/", "bronze/").await;
    lake.commit("tidy").await;
    lake.edit("main", &["raw/03"]).await;
    lake.assert_conflicts("tidy", "main", &["bronze/03"]).await;
}

#[tokio::test]
async fn a_new_file_stays_in_the_old_directory_and_is_named_to_those_who_may_see_it() {
    for (source, destination) in [("main", "tidy"), ("tidy", "main")] {
        let lake = tidied().await;
        lake.edit("main", &["raw/monday/4=0"]).await;
        let (_, previewed) = lake.preview(source, destination).await;
        let merged = lake.merge(source, destination).await;
        assert_eq!(lake.file_paths(destination).await, ["bronze/1", "bronze/2", "bronze/3", "raw/monday/4"]);
        let [warning] = &lake.warnings(destination, merged).await[..] else { panic!("not one") };
        let command = format!(
            "braid mv braid://lake/{destination}/raw/monday/4 braid://lake/{destination}/bronze/monday/4"
        );
        assert!(
            warning.starts_with("one side moved 'raw/' to 'bronze/'") && warning.contains(&command),
            "{warning}"
        );
        assert_names_nothing(&lake, destination, merged).await;
        assert_eq!(previewed, [warning.as_str()]);
    }
}

/// The path and the content of each file, by a number that stays with it.
type Files = BTreeMap<usize, (String, String)>;

const DIRECTORIES: [&str; 4] = ["a/", "m/deep/", "n/", "z/"];

/// Changes a branch at random, and returns its files. A side changes a file in one way only, or moves it with its directory first.
async fn change_side(lake: &Lake, on: &str, base: &Files, dice: &Dice) -> Files {
    let mut files = base.clone();
    for step in 0..1 + dice.below(3) {
        let (id, (at, _)) = *dice.one_of(&base.iter().collect::<Vec<_>>());
        let is_untouched = files.get(id) == base.get(id);
        let directory = *dice.one_of(&DIRECTORIES);
        let target = *dice.one_of(&["0", "both-", on]);
        match dice.below(5) {
            0 if is_untouched => {
                lake.delete(on, at).await;
                files.remove(id);
            }
            1 if is_untouched => {
                let content = format!("{on}{id}");
                lake.put(on, at, &content).await;
                files.insert(*id, (at.clone(), content));
            }
            2 if is_untouched => {
                let to = format!("{target}file{id}");
                lake.move_object(on, [at, &to], false).await.unwrap();
                files.get_mut(id).unwrap().0 = to;
            }
            3 if base
                .iter()
                .all(|(id, file)| !file.0.starts_with(directory) || files.get(id) == Some(file)) =>
            {
                let to = format!("{target}{directory}");
                lake.rename(on, directory, &to).await;
                for (at, _) in files.values_mut().filter(|(at, _)| at.starts_with(directory)) {
                    at.insert_str(0, target);
                }
            }
            _ => {
                let name = format!("{directory}{}new-{on}{step}", dice.one_of(&["", "0", "sub/"]));
                lake.put(on, &name, &name).await;
                files.insert(1000 * on.len() + step, (name.clone(), name));
            }
        }
    }
    lake.commit(on).await;
    files
}

/// Returns whether one side moved a directory whole, to which the other added a file.
fn is_left_behind(base: &Files, mover: &Files, other: &Files) -> bool {
    let mut added = other.iter().filter(|(id, _)| !base.contains_key(id));
    added.any(|(_, (new, _))| {
        let Some(directory) = DIRECTORIES.iter().find(|directory| new.starts_with(**directory)) else {
            return false;
        };
        let mut old = base.iter().filter(|(_, (at, _))| at.starts_with(directory));
        mover.values().all(|(at, _)| !at.starts_with(directory))
            && old.any(|(id, (at, _))| mover.get(id).is_some_and(|(now, _)| now.ends_with(at)))
    })
}

/// Returns whether one side emptied a directory, the other removed a file from it too, and both added one. That is a doubt of its own.
fn is_rewritten_twice(base: &Files, ours: &Files, theirs: &Files) -> bool {
    DIRECTORIES.iter().any(|directory| {
        let inside = |files: &Files| -> Vec<usize> {
            files
                .iter()
                .filter(|(_, (at, _))| braid_types::partition::parent_of(at) == *directory)
                .map(|(id, _)| *id)
                .collect()
        };
        let (old, sides) = (inside(base), [inside(ours), inside(theirs)]);
        old.iter().any(|id| sides.iter().all(|side| !side.contains(id)))
            && sides.iter().any(|side| old.iter().all(|id| !side.contains(id)))
            && sides.iter().all(|side| side.iter().any(|id| !old.contains(id)))
    })
}

#[tokio::test]
async fn each_file_ends_as_the_side_that_changed_it_has_it() {
    let mut conflicts = 0;
    let mut warnings = 0;
    for seed in 0..braid_test_inputs::short_or_full(20, 150) {
        let dice = Dice(SeededRandom::new(seed));
        let lake = Lake::new().await;
        let count = *dice.one_of(&[8, 40]);
        let file = |id: usize| (id, (format!("{}f{id:02}", DIRECTORIES[id % 4]), format!("old{id}")));
        let base: Files = (0..count).map(file).collect();
        let puts: Vec<_> = base.values().map(|(at, content)| put(at, content)).collect();
        lake.stage("main", &puts).await.unwrap();
        lake.commit("main").await;
        lake.branch("job", "main").await;
        let ours = change_side(&lake, "main", &base, &dice).await;
        let theirs = change_side(&lake, "job", &base, &dice).await;
        let is_disputed = |id: &usize| {
            ours.get(id) != theirs.get(id) && ![ours.get(id), theirs.get(id)].contains(&base.get(id))
        };
        let is_conflict = base.keys().any(is_disputed);
        let listed = lake.conflicting_paths("job", "main").await;
        if is_rewritten_twice(&base, &ours, &theirs) {
            assert!(!listed.is_empty(), "seed {seed}");
            continue;
        }
        assert_eq!(!listed.is_empty(), is_conflict, "seed {seed}: {listed:?} {ours:?} {theirs:?}");
        assert_eq!(lake.preview("job", "main").await.0, listed, "seed {seed}");
        let mut merged = lake.try_merge("job", "main", Strategy::Refuse).await;
        assert_eq!(merged.is_err(), is_conflict, "seed {seed}: {merged:?}");
        let (side, winner) = *dice.one_of(&[(MergeSide::Source, &theirs), (MergeSide::Dest, &ours)]);
        if is_conflict {
            let request = lake.merge_request("job", "main", Strategy::Refuse);
            let request = MergeRequest { choices: choices(&[("**", side)]), ..request };
            merged = lake.catalog.merge(&SystemScope, &repo(), &request, &lake.by()).await;
        }
        let side = |id: &usize| match ours.get(id) == base.get(id) {
            _ if is_disputed(id) => winner.get(id).cloned(),
            true => theirs.get(id).cloned(),
            false => ours.get(id).cloned(),
        };
        let expected: Content = ours.keys().chain(theirs.keys()).filter_map(side).collect();
        assert_eq!(lake.content("main").await, expected, "seed {seed}");
        let commit = load_created_commit(&lake.catalog, &repo(), merged.unwrap()).await.unwrap();
        let warns = is_left_behind(&base, &ours, &theirs) || is_left_behind(&base, &theirs, &ours);
        assert_eq!(
            commit.metadata.contains_key(".braid.merge.left-behind"),
            warns,
            "seed {seed}: {ours:?} {theirs:?}"
        );
        conflicts += usize::from(is_conflict);
        warnings += usize::from(warns);
    }
    assert!(
        !braid_test_inputs::is_full_run() || conflicts > 15 && warnings > 5,
        "{conflicts} conflicts, {warnings} warnings"
    );
}

mod long {
    braid_test_inputs::full_runs!(each_file_ends_as_the_side_that_changed_it_has_it);
}
