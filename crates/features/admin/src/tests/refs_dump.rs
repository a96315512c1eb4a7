//! A dump is restored with the same ids.

mod dying;
mod oddities;
mod of_lakefs;

use braid_catalog::testing::lake::*;
use braid_catalog::{RepositoryRecord, SystemScope, get_repository};
use braid_feature_exchange::testing::refs_dump::{dumped, lake, made_again, request, restored, rows, seen};
use braid_types::RefsProgress;

use crate::fsck::{FsckEvent, FsckRequest, start_fsck};
use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn what_was_dumped_is_restored_with_the_same_ids() {
    let lake = lake().await;
    let before = (seen(&lake).await, lake.content("main").await, lake.content("side").await);
    let dump = dumped(&lake).await;
    assert_eq!((dump.counts.commits, dump.counts.branches, dump.counts.tags), (5, 2, 1));
    made_again(&lake).await;
    let empty = get_repository(&lake.catalog, &repo()).await.unwrap();

    let restored = restored(&lake, request(None)).await.unwrap();
    assert_eq!(restored.counts, RefsProgress { commits_total: 5, checked: 5, ..dump.counts });
    assert_eq!(restored.repository, get_repository(&lake.catalog, &repo()).await.unwrap());
    assert_eq!(restored.repository, RepositoryRecord { id: restored.repository.id, ..empty });
    assert_eq!((seen(&lake).await, lake.content("main").await, lake.content("side").await), before);

    // And it is a repository like any other.
    assert_eq!(dumped(&lake).await.manifest, dump.manifest, "what is equal has equal dumps");
    lake.put("side", "d", "1").await;
    lake.commit("side").await;
    lake.merge("side", "main").await;
    assert_eq!(lake.content("main").await.len(), 4);
    let mut fsck =
        start_fsck(&lake.catalog, &SystemScope, &repo(), &FsckRequest { reference: None, history: true })
            .await
            .unwrap();
    while let Some(event) = fsck.next().await.unwrap() {
        assert!(matches!(event, FsckEvent::Progress(_)), "{event:?}");
    }
    lake.clean_up().await;
    lake.clean_up().await;
    // Three of them are the log of the put, the commit and the merge. The reflog has its start and two entries of two rows.
    // One row tells GC of the restore.
    assert_eq!(rows(&lake).await, 2 + 7 + 3 + 3 + 5 + 1, "nothing of the empty one is left");
}
