//! A merge that leaves ranges unread gives the answer of one that reads everything, because its whole tree is one range.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_test_inputs::{is_full_run, number, short_or_full};
use braid_tree::Strategy;
use braid_types::{Result, SeededRandom};

use crate::operation::refs::repositories::get_repository;
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::merge_history::Dice;
use crate::testing::observer::Recorder;
use crate::testing::world::remote_ranges::RemoteRanges;

/// Number of files in a directory of many ranges.
const FILES: usize = 70;

/// The directories of the base: plain files, a Delta table and a Lance table.
const DIRECTORIES: [&str; 3] = ["c/", "g/", "m/"];
const DELTA: &str = "g/";

async fn load(lake: &Lake, on: &str, start: &str, first: usize) {
    let names = (first..first + FILES).map(|number| format!("{start}{number:03}"));
    lake.stage(on, &names.map(|name| put(&name, &name)).collect::<Vec<_>>()).await.unwrap();
}

/// Changes a side in one or two ways. Only the source adds large directories whose names the other may give a file.
async fn change(lake: &Lake, on: &str, dice: &Dice) {
    for _ in 0..=dice.below(2) {
        let (directory, file) = (*dice.one_of(&DIRECTORIES), format!("p/{:03}", dice.below(FILES)));
        match dice.below(11) {
            0 | 1 => _ = lake.erase(on, directory).await,
            2 => _ = lake.erase(on, &format!("{directory}p/")).await,
            3 => _ = lake.try_move(on, directory, ["e/", "x/"][dice.below(2)]).await,
            4 => _ = lake.move_object(on, [&format!("{directory}{file}"), "moved"], true).await,
            5 => lake.put(on, &format!("{directory}{file}{}", dice.one_of(&["", "-new"])), on).await,
            6 => load(lake, on, &format!("{directory}q/"), FILES * dice.below(2)).await,
            7 => load(lake, on, "g/_delta_log/", 1 + FILES * dice.below(2)).await,
            8 => lake.put(on, &format!("m/_versions/{}.manifest", 2 + dice.below(2)), on).await,
            9 if on == "main" => lake.put(on, "k", on).await,
            9 => load(lake, on, "k/", 0).await,
            _ => lake.put(on, ["b", "d", "h", "n"][dice.below(4)], "beside").await,
        }
    }
    lake.delete(on, if on == "main" { "a" } else { "z" }).await;
    lake.commit(on).await;
}

/// Returns the error, or the merged files with the kinds of warnings. Also returns whether the store was asked about the Delta table,
/// if both sides changed it.
async fn answer(seed: u64, has_one_range: bool) -> (Result<(Content, Vec<String>), String>, bool) {
    let (mut lake, recorder) = (Lake::new().await, Arc::new(Recorder::default()));
    if has_one_range {
        lake = lake.restarted_with(|settings| settings.tree_format = None);
    }
    lake.catalog = lake.catalog_with(|parts| parts.tables = Some(recorder.clone()));
    for directory in DIRECTORIES {
        load(&lake, "main", &format!("{directory}p/"), 0).await;
    }
    lake.edit("main", &["a=0", "g/_delta_log/000=0", "m/_versions/1.manifest=0", "z=0"]).await;
    let base = lake.branch("job", "main").await.to_hex();
    let dice = Dice(SeededRandom::new(seed));
    let mut changes = Vec::new();
    for side in ["main", "job"] {
        change(&lake, side, &dice).await;
        let mut lines = lake.diff(&base, side, braid_types::DiffMode::TwoDot).await;
        lines.retain(|line| line[1..].starts_with(DELTA));
        changes.push(lines);
    }
    let changes_log = |lines: &Vec<String>| lines.iter().any(|line| line.contains("_delta_log/"));
    let is_contested = changes[0] != changes[1] && changes.iter().all(changes_log);
    let strategy = *dice.one_of(&[Strategy::Refuse, Strategy::Refuse, Strategy::SourceWins]);
    let merged = match lake.try_merge("job", "main", strategy).await {
        Ok(id) => {
            let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
            let snapshot = lake.catalog.snapshot().await.unwrap();
            let commit = lake.catalog.load_commit(&snapshot, &repository, &id).await.unwrap();
            Ok((lake.content("main").await, commit.metadata.keys().cloned().collect()))
        }
        Err(error) => Err(error.to_string()),
    };
    (merged, is_contested && recorder.take().contains(&format!("combine {DELTA}")))
}

#[tokio::test]
async fn unread_ranges_change_no_conflict_doubt_warning_or_table() {
    let (first, mut seen) = (number("FIRST_SEED", 0), BTreeSet::new());
    for seed in first..first + number("SEEDS", short_or_full(10, Backend::cases(500).into())) {
        let wanted = Box::pin(answer(seed, true)).await;
        assert_eq!(Box::pin(answer(seed, false)).await, wanted, "seed {seed}");
        seen.insert(format!("{:?} table {}", wanted.0.map(|(_, keys)| keys), wanted.1));
    }
    let has_all_seeds = is_full_run() && Backend::chosen() == Backend::Memory;
    for kind in ["looks as if", "Lance table", "left-behind", "hides the other", "table true"] {
        assert!(!has_all_seeds || seen.iter().any(|answer| answer.contains(kind)), "no merge had '{kind}'");
    }
}

#[tokio::test]
async fn a_file_that_moved_out_of_a_directory_which_both_sides_deleted_is_in_doubt() {
    for mover in ["main", "job"] {
        let lake = Lake::new().await;
        load(&lake, "main", "m/", 0).await;
        lake.edit("main", &["a=0", "z=0"]).await;
        lake.branch("job", "main").await;
        lake.move_object(mover, ["m/035", "moved"], false).await.unwrap();
        for side in ["main", "job"] {
            lake.erase(side, "m/").await;
            lake.commit(side).await;
        }
        let error = lake.try_merge("job", "main", Strategy::Refuse).await.unwrap_err();
        assert!(error.message().contains("moved 'm/035' to 'moved'"), "{error}");
    }
}

#[tokio::test]
async fn a_rollback_asks_about_the_tables_in_a_gap() {
    let (mut lake, recorder) = (Lake::new().await, Arc::new(Recorder::default()));
    lake.catalog = lake.catalog_with(|parts| parts.tables = Some(recorder.clone()));
    let roll_back = async |target: &str| {
        let text = crate::model::commit_text::CommitText::new("tester", "");
        let request = crate::operation::heads::rollback::RollbackRequest {
            branch: branch("main"),
            target: expr(target),
            text,
            strategy: Strategy::Refuse,
        };
        lake.catalog.rollback(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
        recorder.take()
    };
    // Only the middle of what goes has data files of the table.
    let before = lake.edit("main", &["a=0", "t/_delta_log/0=0", "z=0"]).await.to_hex();
    for start in ["t/p/.", "t/p/0", "t/p/_"] {
        load(&lake, "main", start, 0).await;
    }
    lake.commit("main").await;
    assert_eq!(roll_back(&before).await, ["combine t/"]);

    // The log of what comes back is in the middle of a range.
    let files = (0..2 * FILES).map(|number| put(&format!("n/{number:03}/0.parquet"), "rows"));
    lake.stage("main", &files.collect::<Vec<_>>()).await.unwrap();
    let tables: Vec<_> = (FILES..FILES + 5).map(|number| format!("n/{number:03}/")).collect();
    for table in &tables {
        lake.put("main", &format!("{table}_delta_log/0"), "0").await;
    }
    let loaded = lake.commit("main").await.to_hex();
    roll_back(&before).await;
    let asked = roll_back(&loaded).await;
    assert!(tables.iter().all(|table| asked.contains(&format!("combine {table}"))), "{asked:?}");
}

#[tokio::test]
async fn a_log_that_loses_its_first_files_behind_a_large_deletion_is_asked_for_erased_needs() {
    let (mut lake, recorder) = (Lake::new().await, Arc::new(Recorder::default()));
    load(&lake, "main", "m/", 0).await;
    lake.edit("main", &["t/_delta_log/0=0", "t/_delta_log/1=0"]).await;
    let mut remote = RemoteRanges::new(lake.world.ranges.clone());
    remote.erase_in("mem://lake");
    lake.catalog = lake.catalog_with(|parts| {
        parts.storage = Arc::new(remote);
        parts.tables = Some(recorder.clone());
    });
    lake.erase("main", "m/").await;
    lake.edit("main", &["t/_delta_log/0"]).await;
    assert_eq!(recorder.take(), ["erased need t/"]);
}

mod long {
    braid_test_inputs::full_runs!(unread_ranges_change_no_conflict_doubt_warning_or_table);
}
