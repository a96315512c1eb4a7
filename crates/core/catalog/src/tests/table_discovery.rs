//! Which tables a merge gives to their store.

use std::sync::Arc;

use crate::testing::lake::*;
use crate::testing::observer::Recorder;

/// Returns a lake whose branches `main` and `job` have the table `t/` among many ranges.
async fn lake() -> (Lake, Arc<Recorder>) {
    let (mut lake, recorder) = (Lake::new().await, Arc::new(Recorder::default()));
    lake.catalog = lake.catalog_with(|parts| parts.tables = Some(recorder.clone()));
    let files: Vec<_> = (0..300).map(|number| put(&format!("t/p/{number:03}.parquet"), "rows")).collect();
    lake.stage("main", &files).await.unwrap();
    lake.put("main", &version(0), "first").await;
    lake.fill("main", "a/", 300).await;
    lake.commit("main").await;
    lake.branch("job", "main").await;
    (lake, recorder)
}

fn version(number: u64) -> String {
    format!("t/_delta_log/{number:020}.json")
}

#[tokio::test]
async fn a_table_is_found_by_its_log_or_a_lost_data_file_in_small_and_large_merges() {
    for (others, writes_log, takes_in_main) in
        [(1, true, true), (1, false, false), (600, true, true), (600, true, false), (600, false, false)]
    {
        let (lake, recorder) = lake().await;
        lake.put("main", &version(1), "main").await;
        lake.commit("main").await;
        match writes_log {
            true => lake.put("job", &version(1), "job").await,
            false => lake.delete("job", "t/p/200.parquet").await,
        }
        lake.fill("job", "z/", others).await;
        lake.commit("job").await;
        if takes_in_main {
            lake.merge("main", "job").await;
            recorder.take();
        }
        lake.merge("job", "main").await;
        assert_eq!(recorder.take(), ["combine t/"], "{others} {writes_log} {takes_in_main}");
    }
}

#[tokio::test]
async fn a_merge_of_other_files_does_not_ask_the_store() {
    for others in [1, 600] {
        let (lake, recorder) = lake().await;
        lake.put("main", &version(1), "main").await;
        lake.commit("main").await;
        lake.fill("job", "0/", others).await;
        lake.commit("job").await;
        lake.merge("job", "main").await;
        assert!(recorder.take().is_empty());
    }
}

#[tokio::test]
async fn the_store_of_tables_is_asked_about_a_replaced_data_file_of_any_name() {
    let (mut lake, recorder) = (Lake::new().await, Arc::new(Recorder::default()));
    lake.catalog = lake.catalog_with(|parts| parts.tables = Some(recorder.clone()));
    let files = ["plain/000000_0", "t/day=1/000000_0", "u/_SUCCESS"];
    for path in files.into_iter().chain(["t/_delta_log/0.json", "u/_delta_log/0.json"]) {
        lake.put("main", path, "1").await;
    }
    lake.commit("main").await;
    lake.branch("side", "main").await;
    for path in files {
        lake.put("side", path, "2").await;
    }
    lake.commit("side").await;
    lake.merge("side", "main").await;
    assert_eq!(recorder.take(), ["combine t/"]);
}
