//! Continuing a repository that lakeFS has dumped, and dumping it again.

use braid_catalog::SystemScope;
use braid_catalog::testing::lake::*;
use braid_feature_exchange::testing::refs_dump::of_lakefs::opened;
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored, seen};

use crate::fsck::{FsckEvent, FsckRequest, start_fsck};

#[tokio::test]
async fn what_lakefs_made_is_gone_on_with_and_dumped_again() {
    let lake = opened().await;
    lake.put("side", "c", "1").await;
    lake.commit("side").await;
    lake.merge("side", "main").await;
    let names: Vec<_> = lake.content("main").await.into_keys().collect();
    assert_eq!(names, ["a", "b", "c"]);
    let mut fsck =
        start_fsck(&lake.catalog, &SystemScope, &repo(), &FsckRequest { reference: None, history: true })
            .await
            .unwrap();
    while let Some(event) = fsck.next().await.unwrap() {
        assert!(matches!(event, FsckEvent::Progress(_)), "{event:?}");
    }
    let before = seen(&lake).await;
    let dump = dumped(&lake).await;
    made_again(&lake).await;
    restored(&lake, request(Some(dump.manifest))).await.unwrap();
    assert_eq!(seen(&lake).await, before);
}
