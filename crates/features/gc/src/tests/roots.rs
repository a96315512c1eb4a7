//! Data of other catalog features that a collection keeps or deletes.

use std::time::Duration;

use braid_catalog::extend::{PendingCopy, finish, queue_key};
use braid_catalog::testing::lake::{branch, expr, path, repo};
use braid_catalog::{
    Folder, SystemScope, UploadPlace, UploadRecord, copy_committed, get_commit_at, get_repository,
    put_upload, remove_upload,
};
use braid_feature_feed::testing::feed::LakeWithFeed;
use braid_types::{EventKind, SearchOrder};

use crate::testing::bucket::{Bucket, DAY};

#[tokio::test]
async fn an_upload_in_parts_stays_until_it_is_ended() {
    let bucket = Bucket::new().await;
    let catalog = &bucket.lake.catalog;
    let place = UploadPlace {
        repository: get_repository(catalog, &repo()).await.unwrap().id,
        branch: branch("main"),
        path: path("a"),
        upload: "1".into(),
    };
    let record = UploadRecord {
        address: bucket.upload().await,
        ..braid_catalog::testing::uploads::record(catalog.now())
    };
    put_upload(catalog, &place, &record).await.unwrap();
    bucket.lake.world.clock.advance(2 * DAY);
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 0);
    remove_upload(catalog, &place).await.unwrap();
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 1);
}

#[tokio::test]
async fn a_tree_that_is_not_durable_yet_stays_whole() {
    let (bucket, old) = Bucket::with_garbage().await;
    let catalog = &bucket.lake.catalog;
    let tree = get_commit_at(catalog, &SystemScope, &repo(), &expr(&old)).await.unwrap().1.metarange.unwrap();
    let pending = PendingCopy {
        namespace: "mem://lake".into(),
        published: catalog.now(),
        commits: Vec::new(),
        files: vec![tree.into()],
        repository: Some(get_repository(catalog, &repo()).await.unwrap().id),
        is_lost: false,
    };
    let mut txn = catalog.begin().await.unwrap();
    txn.put(queue_key(txn.timestamp(), [0; 8]), pending.encode());
    assert!(finish(txn, "test").await.unwrap().is_done());
    assert_eq!(
        (bucket.collect(Duration::ZERO).await.deleted.objects, bucket.lake.world.ranges.ids().len()),
        (0, 4)
    );
    copy_committed(catalog).await.unwrap();
    assert_eq!(
        (bucket.collect(Duration::ZERO).await.deleted.objects, bucket.lake.world.ranges.ids().len()),
        (1, 2)
    );
}

#[tokio::test]
async fn events_keep_their_old_entries_and_indexes_go_with_their_ranges() {
    let (bucket, old) = Bucket::with_garbage().await;
    for at in [&old, "main"] {
        assert_eq!(bucket.lake.find(at, "", SearchOrder::Path).await.len(), 1);
    }
    bucket.collect(Duration::ZERO).await;
    assert_eq!(bucket.lake.world.ranges.folder(Folder::Search).files.lock().len(), 1);
    assert!(
        bucket
            .lake
            .events()
            .await
            .iter()
            .any(|event| event.kind == EventKind::ObjectDeleted && event.old.is_some())
    );
}
