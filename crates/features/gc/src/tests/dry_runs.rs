//! Plans and measurements leave nothing behind, and leave room for collections.

use std::pin::pin;
use std::time::Duration;

use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::{Folder, RetentionRules, get_retention, set_retention};
use braid_resources::shares::Tenant;
use braid_types::Garbage;
use futures::{StreamExt, TryStreamExt};

use crate::SpaceMeasurements;
use crate::mark::load_gc;
use crate::plan::{GcPlanOptions, compute_gc_plan};
use crate::roots::{PlannedRules, Roots};
use crate::testing::bucket::{Bucket, DAY};

fn list_ledger_files(bucket: &Bucket) -> Vec<String> {
    bucket.lake.world.ranges.folder(Folder::Gc).files.lock().keys().cloned().collect()
}

#[tokio::test]
async fn tried_rules_reach_no_collection() {
    let (bucket, old) = Bucket::with_garbage().await;
    let (catalog, stored) =
        (&bucket.lake.catalog, RetentionRules { default_days: 30, ..RetentionRules::default() });
    set_retention(catalog, &repo(), Some(&stored), &bucket.lake.by()).await.unwrap();
    bucket.collect(DAY).await;
    let repository = braid_catalog::get_repository(catalog, &repo()).await.unwrap();
    let load_ledger = async || load_gc(&catalog.snapshot().await.unwrap(), &repository).await.unwrap().ledger;
    let (ledger, files) = (load_ledger().await, list_ledger_files(&bucket));

    let options =
        GcPlanOptions { tried_retention: Some(RetentionRules::default()), ..GcPlanOptions::default() };
    let reports: Vec<_> =
        compute_gc_plan(catalog, repo(), options, bucket.clone()).try_collect().await.unwrap();
    let total = &reports.last().unwrap().plan.total;
    assert_eq!((total.commits, total.objects), (2, 1));

    assert_eq!((load_ledger().await, list_ledger_files(&bucket)), (ledger, files));
    assert_eq!(get_retention(catalog, &repo()).await.unwrap(), stored);
    assert_eq!(bucket.plan().await.plan.total, Garbage::default());
    let status = bucket.collect(Duration::ZERO).await;
    assert_eq!((status.deleted, status.quarantined), (Garbage::default(), Garbage::default()));
    bucket.read(&old).await.unwrap();
}

#[tokio::test]
async fn tried_rules_outlast_the_snapshot_of_their_plan() {
    let (bucket, _) = Bucket::with_garbage().await;
    let catalog = &bucket.lake.catalog;
    set_retention(catalog, &repo(), None, &bucket.lake.by()).await.unwrap();
    let repository = braid_catalog::get_repository(catalog, &repo()).await.unwrap();
    let mut roots = Roots::read(catalog, &repository).await.unwrap();
    let rules = PlannedRules { retention: Some(RetentionRules::default()), now: catalog.now().seconds };
    roots.apply_rules(catalog, &repository, rules).await.unwrap();
    roots.renew(catalog, &repository).await.unwrap();
    assert_eq!(roots.expired.len(), 2);
}

#[tokio::test]
async fn a_plan_does_not_promise_to_free_recent_uploads() {
    let bucket = Bucket::new().await;
    bucket.upload().await;
    let plan = bucket.plan().await.plan;
    assert_eq!((plan.total, plan.uncommitted), (Garbage::default(), Garbage::default()));
    let recent = plan.recent.unwrap();
    let grace = Duration::from_secs(25 * 3600);
    assert_eq!((recent.objects, recent.until.seconds), (1, bucket.lake.catalog.now().plus(grace).seconds));

    bucket.lake.world.clock.advance(grace);
    let plan = bucket.plan().await.plan;
    assert_eq!((plan.total.objects, plan.recent), (1, None));
    assert_eq!(bucket.collect(Duration::ZERO).await.deleted, plan.total);
}

#[tokio::test]
async fn an_interrupted_dry_run_deletes_its_files() {
    let lake = Lake::new().await;
    let bucket = Bucket::over(lake.restarted_with(|settings| settings.gc_buffer_rows = 2)).await;
    for number in 0..10 {
        bucket.put("main", &number.to_string()).await;
    }
    bucket.lake.commit("main").await;
    let mut reports =
        compute_gc_plan(&bucket.lake.catalog, repo(), GcPlanOptions::default(), bucket.clone()).boxed();
    while list_ledger_files(&bucket).is_empty() {
        assert!(
            !matches!(futures::poll!(reports.next()), std::task::Poll::Ready(None)),
            "it has ended too early"
        );
        tokio::task::yield_now().await;
    }
    drop(reports);
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    assert_eq!(list_ledger_files(&bucket), Vec::<String>::new());
}

#[tokio::test]
async fn a_measurement_waits_for_that_of_another_user() {
    let bucket = Bucket::new().await;
    let measurements = SpaceMeasurements::default();
    let _running = measurements.turns.try_take(Tenant::new("ada", None), 1).unwrap();
    let mut reports =
        pin!(measurements.measure(&bucket.lake.catalog, Tenant::new("bo", None), repo(), bucket.clone()));
    assert!(reports.try_next().await.unwrap().unwrap().is_waiting);
    assert!(bucket.listed.lock().is_empty());
}
