//! Deltas of scattered uploads, and how `fsck` checks them.

use std::sync::atomic::Ordering;

use braid_catalog::testing::deltas::{BATCH, folding, upload, with_delta};
use braid_catalog::testing::lake::*;
use braid_catalog::{Settings, SystemScope};

use crate::fsck::{FsckEvent, FsckRequest, start_fsck};
use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn scattered_uploads_leave_the_tree_alone_until_their_commit() {
    let lake = folding(true).await;
    let counters = &lake.world.counters;
    counters.ranges.store(0, Ordering::Relaxed);
    counters.puts.store(0, Ordering::Relaxed);
    upload(&lake, "a/", 0).await;
    assert_eq!(counters.ranges.load(Ordering::Relaxed), 0);
    for batch in 1..64 {
        upload(&lake, "a/", batch).await;
        let sealed = lake.record_of("main").await.sealed;
        assert!(sealed.len() <= 6 && sealed.iter().all(|sealed| sealed.layer.is_delta()), "{sealed:?}");
    }
    let written = counters.puts.load(Ordering::Relaxed);
    assert!(written < 64 * 15, "{written} files; flattening writes more than one for each upload");
    lake.world.clock.advance(Settings::default().destroy_delay);
    assert!(lake.clean_up().await.tokens >= 64);
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await.len(), 1000 + 64 * BATCH);
}

#[tokio::test]
async fn fsck_checks_a_delta_and_takes_no_tombstone_for_an_entry() {
    let lake = with_delta().await;
    let check = async || {
        let (mut fsck, mut faults) =
            (start_fsck(&lake.catalog, &SystemScope, &repo(), &FsckRequest::default()).await.unwrap(), 0);
        while let Some(event) = fsck.next().await.unwrap() {
            faults += usize::from(matches!(event, FsckEvent::Fault(_)));
        }
        let (mut entries, mut paths) = (fsck.entries().await.unwrap(), Vec::new());
        while let Some(batch) = entries.next_batch().await.unwrap() {
            paths.extend(batch.entries.into_iter().map(|(path, _)| path));
        }
        paths.sort();
        (faults, paths.concat())
    };
    assert_eq!(check().await, (0, "abc".to_owned()));
    lake.world.ranges.remove(lake.record_of("main").await.layer_trees().next().unwrap().as_bytes());
    assert_eq!(check().await, (1, "ab".to_owned()));
}
