//! The search for the tables around some paths.

use std::sync::atomic::Ordering;

use crate::operation::read::stat::open_object_lookup;
use crate::operation::read::table_directories::DirectoryFormat::{self, Delta, Other};
use crate::scope::SystemScope;
use crate::testing::lake::*;

async fn tables_around(lake: &Lake, paths: &[&str]) -> Vec<(String, DirectoryFormat)> {
    let lookup = open_object_lookup(&lake.catalog, &SystemScope, &repo(), &expr("main"), &[]).await.unwrap();
    lookup.tables_around(paths).await.unwrap()
}

#[tokio::test]
async fn tables_are_found_by_their_logs_with_or_without_a_commit() {
    let lake = Lake::new().await;
    let logs = [
        "d/_delta_log/1.json",
        "d/metadata/v1.metadata.json",
        "h/.hoodie/1.commit",
        "i/metadata/a.avro",
        "i/metadata/v1.metadata.json",
        "no/_delta_log/",
        "no/metadata/cat.metadata.json",
        "no/snapshot/snapshot-1",
        "unasked/_versions/1.manifest",
    ];
    lake.stage("main", &logs.map(|log| put(log, "1"))).await.unwrap();
    let tables = [("d/", Delta), ("d/", Other("Iceberg")), ("h/", Other("Hudi")), ("i/", Other("Iceberg"))];
    let tables = tables.map(|(directory, format)| (directory.to_owned(), format));
    let paths = ["no/a", "i/data/a", "h/a", "d/day=1/a", "a"];
    assert_eq!(tables_around(&lake, &paths).await, tables);
    lake.commit("main").await;
    assert_eq!(tables_around(&lake, &paths).await, tables);
}

#[tokio::test]
async fn neither_many_directories_nor_a_large_lookalike_cost_many_reads() {
    let lake = Lake::new().await;
    let paths: Vec<_> = (0..200).map(|number| format!("users/{number}/photo")).collect();
    lake.stage("main", &Vec::from_iter(paths.iter().map(|path| put(path, "1")))).await.unwrap();
    lake.fill("main", "metadata/", 3_000).await;
    let counters = &lake.world.counters;
    for count in [1, paths.len()] {
        counters.scans.store(0, Ordering::Relaxed);
        counters.rows.store(0, Ordering::Relaxed);
        assert_eq!(
            tables_around(&lake, &Vec::from_iter(paths[..count].iter().map(String::as_str))).await,
            []
        );
        let cost = [&counters.scans, &counters.rows].map(|counter| counter.load(Ordering::Relaxed));
        assert!(cost[0] <= 16 && cost[1] < 2_500, "{count} paths cost {cost:?}");
    }
}
