//! What lakeFS's dumps may have, although Braid never writes it.

use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, get_commit_at};
use braid_feature_exchange::testing::refs_dump::{
    child, crafted, dumped, first_commit, made_again, request, restored, seen,
};
use braid_types::Commit;

use crate::fsck::{FsckEvent, FsckRequest, start_fsck};

async fn assert_no_faults(lake: &Lake) {
    let mut fsck =
        start_fsck(&lake.catalog, &SystemScope, &repo(), &FsckRequest { reference: None, history: true })
            .await
            .unwrap();
    while let Some(event) = fsck.next().await.unwrap() {
        assert!(matches!(event, FsckEvent::Progress(_)), "{event:?}");
    }
}

/// ```text
/// first ── squash (9) ── merge   main
///     └─── side (2) ─────┘       side
/// ```
#[tokio::test]
async fn a_squash_keeps_the_generation_that_lakefs_counted_from_its_source() {
    let (lake, first) = (Lake::new().await, first_commit());
    let (squash, side) = (Commit { generation: 9, ..child(&first, "squash") }, child(&first, "side"));
    let merge = Commit { parents: vec![squash.id(), side.id()], ..child(&squash, "merge") };
    let history = [merge, squash, side, first];
    let dump = crafted(&lake, &history, &[("main", history[0].id()), ("side", history[2].id())], &[]).await;
    restored(&lake, request(Some(dump))).await.unwrap();
    let expected: Vec<_> = history.iter().map(|commit| (commit.id(), commit.clone())).collect();
    assert_eq!(seen(&lake).await.2, expected);

    // The way back has the same generations.
    let again = dumped(&lake).await.manifest;
    made_again(&lake).await;
    restored(&lake, request(Some(again))).await.unwrap();
    assert_eq!(seen(&lake).await.2, expected);

    lake.put("side", "a", "1").await;
    lake.commit("side").await;
    lake.merge("side", "main").await;
    assert_eq!(seen(&lake).await.2[0].1.generation, 11);
    assert_no_faults(&lake).await;
}

#[tokio::test]
async fn unusable_commits_that_no_ref_reaches_are_left_out_with_their_descendants() {
    let (lake, first) = (Lake::new().await, first_commit());
    let dangling = child(&first, "dangling");
    let orphan = child(&child(&first, "made during the dump"), "orphan");
    let heir = child(&orphan, "heir");
    let merge = Commit { parents: vec![dangling.id(), heir.id()], ..child(&heir, "merge") };
    let unnumbered = Commit { generation: 0, ..child(&first, "unnumbered") };
    let low = Commit { generation: 1, ..child(&first, "low") };
    let all = [first, dangling, orphan, heir, merge, child(&unnumbered, "next"), unnumbered, low];
    let dump = crafted(&lake, &all, &[("main", all[0].id())], &[]).await;

    let counts = restored(&lake, request(Some(dump))).await.unwrap().counts;
    assert_eq!((counts.commits, counts.commits_total), (2, 8));
    for (number, commit) in all.iter().enumerate() {
        let found = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&commit.id().to_hex())).await;
        assert_eq!(found.is_ok(), number < 2, "{}", commit.message);
    }
    assert_no_faults(&lake).await;
}
