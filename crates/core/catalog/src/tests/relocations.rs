//! Equal content at a new address: the address that was acknowledged stays.

use braid_tree::Strategy;
use braid_types::{AddressType, Code, Entry, ResetScope};

use crate::operation::read::stat::stat_object;
use crate::operation::staging::stage::StagedOperation;
use crate::operation::staging::stage::condition::Condition;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::relocations::{IMPORTED, lake_with, stat, write};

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
