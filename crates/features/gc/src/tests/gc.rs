//! Garbage collection: the deleted objects and the timing.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{branch, expr, path, repo};
use braid_catalog::testing::read_leases::leasing;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    CommitText, Condition, CopySource, CreateRepository, Folder, ImportSource, ImportStore, StagedOperation,
    SystemScope, announce_link, create_repository, delete_repository, get_commit_at,
};
use braid_feature_exchange::{ImportRequest, insert_import, run_import, start_dump};
use braid_tree::Strategy;
use braid_types::{Code, CommitId, Garbage, GcState, Random, RepositoryName, Result, SeededRandom, Time};

use crate::control::{set_gc_paused, undo_expiry};
use crate::run::run_gc;
use crate::testing::bucket::{Bucket, DAY};

#[tokio::test]
async fn garbage_is_planned_then_quarantined_then_deleted() {
    let (bucket, old) = Bucket::with_garbage().await;
    let (catalog, clock) = (&bucket.lake.catalog, &bucket.lake.world.clock);
    let plan = bucket.plan().await.plan;
    assert_eq!((plan.total.commits, plan.total.objects), (2, 1));
    assert_eq!(
        plan.by_commit[0].name,
        get_commit_at(catalog, &SystemScope, &repo(), &expr("main~1")).await.unwrap().0.to_hex()
    );
    assert_eq!((plan.by_prefix[0].name.as_str(), plan.by_prefix[0].objects), ("", 1));
    bucket.read(&old).await.unwrap();

    assert_eq!(bucket.collect(DAY).await.quarantined, plan.total);
    assert!(bucket.read(&old).await.unwrap_err().message().contains("braid gc undo lake"));
    assert_eq!(undo_expiry(catalog, &repo()).await.unwrap(), 2);
    bucket.read(&old).await.unwrap();
    clock.advance(DAY);
    assert_eq!(bucket.collect(DAY).await.deleted, Garbage::default(), "the quarantine begins again");

    clock.advance(DAY);
    assert_eq!(bucket.collect(DAY).await.deleted, plan.total);
    assert_eq!(undo_expiry(catalog, &repo()).await.unwrap(), 0);
    assert_eq!(bucket.stored(), bucket.read("main").await.unwrap());
    assert_eq!(bucket.lake.world.ranges.ids().len(), 2);

    bucket.listed.lock().clear();
    assert_eq!(bucket.collect(DAY).await.files_read, 0);
    assert!(bucket.listed.lock().is_empty());
}

#[tokio::test]
async fn no_lease_outlasts_the_expiry_of_its_commit() {
    let (bucket, old) = Bucket::with_garbage().await;
    let (reader, collector) = (leasing(&bucket.lake), leasing(&bucket.lake));
    bucket.start(DAY).await;
    reader.try_content(&old).await.unwrap();
    assert!(run_gc(&collector.catalog, &repo(), &*bucket, &|_, _| {}).await.unwrap());
    assert_eq!(reader.try_content(&old).await.unwrap_err().code(), Code::DataNotFound);
}

#[tokio::test]
async fn an_unlinked_upload_stays_while_it_can_be_linked_and_older_data_stays_for_good() {
    let bucket = Bucket::new().await;
    let earlier = format!("mem://lake/{}", bucket.upload().await);
    bucket.objects.lock().insert(earlier.clone(), Time::from_seconds(1));
    for _ in 0..2 {
        bucket.upload().await;
        assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 0);
    }
    bucket.lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    assert_eq!(bucket.stored(), BTreeSet::from([earlier]));
}

#[tokio::test]
async fn a_lost_ledger_is_made_again_and_a_lost_tree_stops_the_collection() {
    let (bucket, _) = Bucket::with_garbage().await;
    let ranges = &bucket.lake.world.ranges;
    bucket.collect(DAY).await;
    ranges.folder(Folder::Gc).files.lock().clear();
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 1);
    ranges.folder(Folder::Gc).files.lock().clear();
    ranges.lose_everything();
    bucket.start(Duration::ZERO).await;
    assert_eq!(bucket.run().await.unwrap().state, GcState::Failed);
    assert_eq!(bucket.stored().len(), 1);
}

#[tokio::test]
async fn a_paused_collection_is_finished_by_the_next() {
    let (bucket, _) = Bucket::with_garbage().await;
    bucket.start(Duration::ZERO).await;
    set_gc_paused(&bucket.lake.catalog, &repo(), &bucket.lake.by()).await.unwrap();
    assert_eq!(bucket.run().await.unwrap().state, GcState::Paused);
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 1);
}

#[tokio::test]
async fn the_latest_dump_keeps_its_files_and_its_heads() {
    let (bucket, _) = Bucket::with_history().await;
    let mut dump = start_dump(&bucket.lake.catalog, &repo()).await.unwrap();
    while dump.next().await.unwrap().is_some() {}
    bucket.lake.delete("main", "a").await;
    bucket.lake.commit("main").await;
    for _ in 0..2 {
        bucket.collect(Duration::ZERO).await;
        assert_eq!(bucket.read("main~1").await.unwrap().len(), 2);
    }
}

#[tokio::test]
async fn data_stays_while_another_repository_links_or_imports_it() {
    let (bucket, old) = Bucket::with_garbage().await;
    let (lake, uri) = (&bucket.lake, bucket.read(&old).await.unwrap().pop_first().unwrap());
    let create = CreateRepository {
        name: RepositoryName::new("pond").unwrap(),
        storage_namespace: "mem://pond".into(),
        default_branch: branch("main"),
    };
    let pond = create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
    announce_link(&lake.catalog, &pond, &uri).await.unwrap();
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 0);

    lake.world.clock.advance(DAY);
    let sources = vec![ImportSource::Object { uri, destination: path("a") }];
    let import = ImportRequest {
        branch: branch("main"),
        sources,
        commit: Some(CommitText::new("tester", "import")),
        allow_empty: false,
        inventory: None,
    };
    let store: Arc<dyn ImportStore> = bucket.clone();
    let id = insert_import(&lake.catalog, &ClientScope::default(), &pond.name, &import, &*store, &lake.by())
        .await
        .unwrap();
    assert!(bucket.collect(Duration::ZERO).await.note.unwrap().contains("'pond'"));
    Box::pin(run_import(&lake.catalog, &SystemScope, &pond.name, id, &store)).await.unwrap();
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 0);

    delete_repository(&lake.catalog, &pond.name, &lake.by()).await.unwrap();
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted.objects, 1);
}

#[tokio::test]
async fn after_random_histories_exactly_what_is_reachable_is_left() {
    for seed in 0..Backend::cases(10) {
        let bucket = if seed % 2 == 0 { Bucket::with_tiny_trees().await } else { Bucket::new().await };
        let random: &dyn Random = &SeededRandom::new(seed.into());
        let (lake, mut commits, mut deleted) = (&bucket.lake, Vec::new(), 0);
        lake.branch("side", "main").await;
        for _ in 0..3 {
            for _ in 0..25 {
                match Box::pin(random_step(&bucket, random.bytes())).await {
                    Ok(made) => commits.extend(made),
                    Err(error) => assert!(
                        error.code().http() < 500 && error.code() != Code::DataNotFound,
                        "{seed}: {error}"
                    ),
                }
            }
            // An entry that a newer layer hides is kept as long as its own layer.
            for on in ["main", "side"] {
                if lake.record_of(on).await.has_deltas() {
                    lake.compact(on).await;
                }
                if lake.record_of(on).await.sealed.len() > 1 {
                    lake.flatten(on).await;
                }
            }
            lake.world.clock.advance(2 * DAY);
            deleted += bucket.collect(Duration::ZERO).await.deleted.objects;
            let mut reached = &bucket.read("main").await.unwrap() | &bucket.read("side").await.unwrap();
            for commit in &commits {
                match bucket.read(&commit.to_hex()).await {
                    Ok(addresses) => reached.extend(addresses),
                    Err(error) => assert_eq!(error.code(), Code::DataNotFound, "{seed}: {error}"),
                }
            }
            assert_eq!(bucket.stored(), reached, "seed {seed}");
        }
        assert!(deleted > 0, "seed {seed}");
    }
}

pub(crate) async fn random_step(
    bucket: &Bucket,
    [kind, side, first, second]: [u8; 4],
) -> Result<Option<CommitId>> {
    let (lake, [at, to]) = (&bucket.lake, [first, second].map(|number| format!("d/{}", number % 6)));
    let (on, other) = if side < 128 { ("main", "side") } else { ("side", "main") };
    if side.is_multiple_of(3) {
        lake.compact(other).await;
    }
    match kind % 12 {
        0..4 => bucket.put(on, &at).await,
        4 => lake.delete(on, &at).await,
        5 => lake.move_object(on, [&at, &to], true).await?,
        6 => drop(lake.stage(on, &[copy_from(other, &at, &to)]).await?),
        7..10 => return lake.try_commit(on).await.map(Some),
        _ => return lake.try_merge(other, on, Strategy::SourceWins).await.map(Some),
    }
    Ok(None)
}

pub(crate) fn copy_from(reference: &str, source: &str, to: &str) -> StagedOperation {
    let source = CopySource { reference: Some(expr(reference)), path: path(source) };
    StagedOperation::Copy { source, path: path(to), metadata: None, condition: Condition::Always }
}
