//! What a collection does not know is not garbage.

use std::time::Duration;

use braid_catalog::extend::{GcRun, Row, finish, gc_run, record};
use braid_catalog::testing::lake::{branch, entry, expr, path, prefix, repo};
use braid_catalog::{
    Condition, CreateRepository, Fingerprint, Folder, RepositoryRecord, RepositoryState, RetentionRules,
    StagedOperation, SystemScope, create_repository, find_commits_containing, get_commit_at, pack_commits,
    set_retention,
};
use braid_feature_exchange::testing::refs_dump::{dumped, made_again};
use braid_types::{AddressType, Code, Entry, GcState, RepositoryName, Time};
use futures::TryStreamExt;

use crate::testing::bucket::{Bucket, DAY};

/// Creates `pond`, whose only commit has the object that `lake` no longer needs. No list of borrowed places tells so.
async fn with_borrower() -> (std::sync::Arc<Bucket>, RepositoryRecord) {
    let (bucket, old) = Bucket::with_garbage().await;
    let (lake, address) = (&bucket.lake, bucket.read(&old).await.unwrap().pop_first().unwrap());
    let name = RepositoryName::new("pond").unwrap();
    let create =
        CreateRepository { name, storage_namespace: "mem://pond".into(), default_branch: branch("main") };
    let pond = create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
    let entry = Entry { address, address_type: AddressType::Full, ..entry("1") };
    let link = StagedOperation::Put { path: path("a"), entry, condition: Condition::Always };
    lake.catalog.stage_in(&SystemScope, &pond, &branch("main"), &[link], &lake.by()).await.unwrap();
    lake.catalog
        .commit(&SystemScope, &pond.name, &lake.commit_request("main", "link"), &lake.by())
        .await
        .unwrap();
    (bucket, pond)
}

#[tokio::test]
async fn a_borrower_that_cannot_be_read_stops_the_collection_and_is_read_again() {
    let (bucket, pond) = with_borrower().await;
    let tree = get_commit_at(&bucket.lake.catalog, &SystemScope, &pond.name, &expr("main"))
        .await
        .unwrap()
        .1
        .metarange
        .unwrap();
    let (ranges, id) = (&bucket.lake.world.ranges, *tree.as_bytes());
    let file = ranges.bytes(&id);
    ranges.remove(&id);
    bucket.start(Duration::ZERO).await;
    let status = bucket.run().await.unwrap();
    assert!(status.state == GcState::Failed && status.note.unwrap().contains("braid fsck pond"));
    ranges.set(id, file);
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 0);
}

#[tokio::test]
async fn a_borrower_counts_until_its_deletion_is_irrevocable() {
    let (bucket, pond) = with_borrower().await;
    for is_irrevocable in [false, true] {
        let mut txn = bucket.lake.catalog.begin().await.unwrap();
        txn.put(
            record::repository::key(&pond.name),
            RepositoryRecord { state: RepositoryState::Deleting, ..pond.clone() }.encode(),
        );
        txn.put(
            gc_run::deletion_key(&pond.id),
            GcRun { is_irrevocable: Some(is_irrevocable), ..GcRun::default() }.to_row(),
        );
        assert!(finish(txn, "test").await.unwrap().is_done());
        assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, u64::from(is_irrevocable));
    }
}

#[tokio::test]
async fn a_commit_is_kept_from_the_time_when_it_was_made_whatever_its_date() {
    let (bucket, _) = Bucket::with_history().await;
    let (lake, rules) = (&bucket.lake, RetentionRules { default_days: 1, ..RetentionRules::default() });
    set_retention(&lake.catalog, &repo(), Some(&rules), &lake.by()).await.unwrap();
    for _ in 0..3 {
        bucket.put("main", "a").await;
        let mut request = lake.commit_request("main", "from the archive");
        request.text.time = Some(Time::from_seconds(1));
        lake.catalog.commit(&SystemScope, &repo(), &request, &lake.by()).await.unwrap();
    }
    assert_eq!(
        bucket.collect(Duration::ZERO).await.deleted.commits,
        1,
        "the one that was replaced two days ago"
    );
    lake.world.clock.advance(2 * DAY);
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.commits, 3);
}

#[tokio::test]
async fn what_was_written_about_the_time_of_creation_may_belong_to_the_dumped_predecessor() {
    let bucket = Bucket::new().await;
    dumped(&bucket.lake).await;
    made_again(&bucket.lake).await;
    let doubtful = format!("mem://lake/{}", bucket.upload().await);
    bucket.lake.world.clock.advance(Duration::from_secs(3600));
    bucket.upload().await;
    bucket.lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    assert_eq!(bucket.stored(), [doubtful].into());
}

#[tokio::test]
async fn files_below_the_folders_of_a_collection_are_left_alone() {
    let (bucket, _) = Bucket::with_garbage().await;
    let (lake, names) =
        (&bucket.lake, [(Folder::Gc, "inner/_lakefs/1"), (Folder::Packs, "paths/9-x/y.parquet")]);
    for (folder, name) in names {
        lake.world.ranges.folder(folder).files.lock().insert(name.into(), "theirs".into());
    }
    bucket.collect(Duration::ZERO).await;
    assert!(
        names.iter().all(|(folder, name)| lake.world.ranges.folder(*folder).files.lock().contains_key(*name))
    );
    for inside in ["mem://lake/_braid/gc/x", "mem://lake/_lakefs"] {
        let name = RepositoryName::new("inner").unwrap();
        let create =
            CreateRepository { name, storage_namespace: inside.into(), default_branch: branch("main") };
        assert_eq!(
            create_repository(&lake.catalog, create, &lake.by()).await.unwrap_err().code(),
            Code::NamespaceInUse
        );
    }
}

#[tokio::test]
async fn packs_that_alone_know_collected_commits_outlast_a_failed_read() {
    let (bucket, _) = Bucket::with_garbage().await;
    let blame = async || {
        braid_catalog::blame(&bucket.lake.restarted().catalog, &SystemScope, repo(), expr("main"), prefix(""))
            .try_collect::<Vec<_>>()
            .await
    };
    let pack = async |rebuild| {
        pack_commits(&bucket.lake.restarted().catalog, repo(), rebuild).try_collect::<Vec<_>>().await
    };
    let (before, packs) = (blame().await.unwrap(), bucket.lake.world.ranges.folder(Folder::Packs));
    bucket.collect(Duration::ZERO).await;
    let files = std::mem::take(&mut *packs.files.lock());
    for error in [blame().await.unwrap_err(), pack(false).await.unwrap_err()] {
        assert!(error.message().contains("braid pack lake --rebuild"), "{error}");
    }
    *packs.files.lock() = files;
    pack(false).await.unwrap();
    assert_eq!(blame().await.unwrap(), before);
    pack(true).await.unwrap();
    assert_ne!(blame().await.unwrap(), before);
}

#[tokio::test]
async fn the_changes_of_a_lost_commit_go_to_its_child_and_no_others_do() {
    let (bucket, mut commits) = (Bucket::new().await, Vec::new());
    for name in ["a", "b", "c"] {
        bucket.put("main", name).await;
        commits.push(bucket.lake.commit("main").await);
    }
    let (catalog, world) = (&bucket.lake.catalog, &bucket.lake.world);
    let (_, lost) = get_commit_at(catalog, &SystemScope, &repo(), &expr(&commits[1].to_hex())).await.unwrap();
    world.ranges.remove(lost.metarange.unwrap().as_bytes());
    world.clock.advance(2 * DAY);
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.commits, 2);
    let blamed: Vec<_> = braid_catalog::blame(catalog, &SystemScope, repo(), expr("main"), prefix(""))
        .try_collect()
        .await
        .unwrap();
    assert_eq!(
        blamed.iter().map(|blamed| blamed.id).collect::<Vec<_>>(),
        [commits[0], commits[2], commits[2]]
    );
}

#[tokio::test]
async fn an_expired_commit_that_lost_a_file_does_not_stop_collections_for_good() {
    let (bucket, old) = Bucket::with_garbage().await;
    let tree = get_commit_at(&bucket.lake.catalog, &SystemScope, &repo(), &expr(&old))
        .await
        .unwrap()
        .1
        .metarange
        .unwrap();
    bucket.lake.world.ranges.remove(tree.as_bytes());
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.commits, 2);
}

#[tokio::test]
async fn packs_shrink_by_the_entries_of_collected_commits() {
    let bucket = Bucket::new().await;
    let lake = &bucket.lake;
    let size = async || {
        pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap().pop().unwrap()
    };
    for number in 0..100 {
        bucket.put("main", &format!("d/{number}")).await;
    }
    bucket.put("main", "stays").await;
    lake.commit("main").await;
    lake.erase("main", "d/").await;
    let head = lake.commit("main").await;
    let before = size().await;
    bucket.collect(Duration::ZERO).await;
    let after = size().await;
    assert!(after.changes == before.changes && after.bytes < before.bytes * 3 / 4, "{before:?}, {after:?}");
    let checksum = lake.get("main", "stays").await.unwrap();
    let found =
        find_commits_containing(&lake.catalog, repo(), Fingerprint { size: checksum.len() as u64, checksum });
    assert_eq!(found.map_ok(|(id, _)| id).try_collect().await, Ok(vec![head]));
}
