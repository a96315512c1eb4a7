//! Equal content at a new address: the address that was acknowledged stays.

use braid_types::{AddressType, AttributeEdit, Code, Entry, EventKind};

use super::lake::*;
use crate::operation::read::stat::stat_object;
use crate::scope::SystemScope;
use crate::*;

const IMPORTED: &str = "s3://theirs/a";

/// Writes the same content to `a` each time.
async fn write(lake: &Lake, on: &str, address: &str) {
    let address_type = if address.contains("://") { AddressType::Full } else { AddressType::Relative };
    let entry = Entry { address: address.to_owned(), address_type, ..entry("same") };
    lake.stage(on, &[StagedOperation::Put { path: path("a"), entry, condition: Condition::Always }])
        .await
        .unwrap();
}

async fn stat(lake: &Lake, at: &str) -> Entry {
    stat_object(&lake.catalog, &SystemScope, &repo(), &expr(at), &path("a")).await.unwrap().entry
}

async fn lake_with(address: &str) -> Lake {
    let lake = Lake::new().await;
    write(&lake, "main", address).await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake
}

#[tokio::test]
async fn an_upload_over_an_import_is_committed_merged_and_announced() {
    let lake = lake_with(IMPORTED).await;
    write(&lake, "side", "data/own").await;
    lake.commit("side").await;
    assert!(lake.diff("main", "side", DiffMode::ThreeDot).await.is_empty());
    let edit = AttributeEdit { set: [("label".into(), "cat".into())].into(), remove: Vec::new() };
    let label = StagedOperation::Edit { path: path("a"), edit, marker: None, condition: Condition::Always };
    lake.branch("plain", "main").await;
    lake.stage("main", &[label]).await.unwrap();
    lake.commit("main").await;
    for into in ["main", "plain"] {
        lake.merge("side", into).await;
        assert_eq!(stat(&lake, &format!("{into}@")).await.address, "data/own");
        let last = lake.events().await.pop().unwrap();
        assert_eq!((last.kind, last.new.unwrap().address), (EventKind::ObjectChanged, "data/own".into()));
    }
    assert_eq!(stat(&lake, "main").await.metadata["label"], "cat");
}

#[tokio::test]
async fn a_repair_is_nothing_to_commit_and_stays_through_resets_and_merges() {
    let lake = lake_with("data/lost").await;
    write(&lake, "main", "data/repaired").await;
    assert_eq!(lake.try_commit("main").await.unwrap_err().code(), Code::NothingToCommit);
    for scope in [ResetScope::Prefix(prefix("a")), ResetScope::All, ResetScope::Path(path("a"))] {
        lake.put("main", "a", "other").await;
        lake.reset("main", scope).await;
        assert_eq!(stat(&lake, "main").await.address, "data/repaired");
    }
    lake.put("side", "b", "1").await;
    lake.commit("side").await;
    lake.merge("side", "main").await;
    assert_eq!(stat(&lake, "main@").await.address, "data/repaired");
}

#[tokio::test]
async fn a_merge_takes_a_repair_from_its_source() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    write(&lake, "side", "data/lost").await;
    lake.commit("side").await;
    write(&lake, "side", "data/repaired").await;
    assert_eq!(lake.try_commit("side").await.unwrap_err().code(), Code::NothingToCommit);
    lake.merge("side", "main").await;
    assert_eq!(stat(&lake, "main@").await.address, "data/repaired");
}

#[tokio::test]
async fn a_table_that_is_taken_whole_keeps_the_new_addresses_of_the_side_that_lost() {
    for (source, into, strategy) in
        [("side", "main", Strategy::SourceWins), ("main", "side", Strategy::DestWins)]
    {
        let lake = lake_with(IMPORTED).await;
        write(&lake, "main", "s3://moved/a").await;
        for on in ["main", "side"] {
            lake.put(on, "_delta_log/1.json", on).await;
            lake.commit(on).await;
        }
        let expected = lake.content("side").await;
        lake.try_merge(source, into, strategy).await.unwrap();
        assert_eq!(lake.content(into).await["_delta_log/1.json"], expected["_delta_log/1.json"]);
        assert_eq!(stat(&lake, into).await.address, "s3://moved/a");
    }
}

#[tokio::test]
async fn a_directory_that_is_replaced_by_its_copy_keeps_the_new_addresses() {
    let lake = Lake::with_layers().await;
    let copy = |at: &str| StagedOperation::Put {
        path: path(at),
        entry: Entry {
            address: format!("s3://theirs/{at}"),
            address_type: AddressType::Full,
            ..entry("same")
        },
        condition: Condition::Always,
    };
    lake.stage("main", &["d/1", "d/2"].map(copy)).await.unwrap();
    lake.commit("main").await;
    lake.stage("main", &["moved/1", "moved/2"].map(copy)).await.unwrap();
    lake.catalog
        .move_directory(&SystemScope, &repo(), &move_directory("main", "moved/", "d/", true), &lake.by())
        .await
        .unwrap();
    lake.commit("main").await;
    let found =
        stat_object(&lake.catalog, &SystemScope, &repo(), &expr("main@"), &path("d/2")).await.unwrap();
    assert_eq!(found.entry.address, "s3://theirs/moved/2");
}

#[tokio::test]
async fn a_revert_goes_back_to_an_old_address_only_if_the_commit_changed_nothing_else() {
    for (has_more, expected) in [(true, "data/own"), (false, IMPORTED)] {
        let lake = lake_with(IMPORTED).await;
        write(&lake, "main", "data/own").await;
        if has_more {
            lake.put("main", "notes", "1").await;
        }
        lake.commit("main").await;
        lake.catalog
            .revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &lake.by())
            .await
            .unwrap();
        assert_eq!(
            (stat(&lake, "main").await.address.as_str(), lake.get("main", "notes").await),
            (expected, None)
        );
    }
}
