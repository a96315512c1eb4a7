//! The search for units reads what has changed, and nothing else.

use std::sync::atomic::Ordering;

use crate::testing::lake::*;
use crate::testing::units::{LANCE, forked, lake};

/// Returns a lake with large folders wherever a log could be, in which both sides have added a file to `d/`.
async fn with_lookalikes(files: usize) -> Lake {
    let lake = lake(true).await;
    for folder in [".hoodie.old/", "_versions/", "metadata/", "part/", "schema/", "snapshot/"] {
        for directory in ["", "d/"] {
            lake.fill("main", &format!("{directory}{folder}"), files).await;
        }
    }
    lake.commit("main").await;
    lake.branch("job", "main").await;
    lake.edit("main", &["d/part/20a=0"]).await;
    lake.edit("job", &["d/part/40a=0"]).await;
    lake
}

/// Returns how often a merge opens a range.
async fn ranges_read(lake: &Lake) -> u64 {
    lake.world.counters.ranges.store(0, Ordering::Relaxed);
    lake.merge("job", "main").await;
    lake.world.counters.ranges.load(Ordering::Relaxed)
}

#[tokio::test]
async fn a_merge_without_units_reads_no_range_for_them_where_nothing_has_changed() {
    for files in [60, 600] {
        let lake = with_lookalikes(files).await;
        lake.name_units(r#"["**/*.zarr"]"#).await.unwrap();
        let ranges = ranges_read(&lake).await;
        assert!(ranges <= 8, "{ranges} ranges for folders of {files} files");
    }
}

#[tokio::test]
async fn a_large_table_that_only_the_source_changed_is_not_read() {
    let mut costs = Vec::new();
    for files in [1_000, 4_000] {
        let lake = forked(LANCE).await;
        lake.edit("main", &["readme=1"]).await;
        lake.fill("job", "t/data/new-", files).await;
        lake.append("job", 2).await;
        costs.push(ranges_read(&lake).await);
    }
    assert!(costs[1] <= costs[0] + 4, "{costs:?}");
}
