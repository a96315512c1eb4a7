//! A collection while checks run.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{CheckVerdict, ProposedChange, RequiredChecks};
use braid_catalog::testing::lake::repo;
use braid_catalog::{Checker, SystemScope, delete_branch};
use braid_feature_review::store_check_settings;
use braid_tree::Strategy;
use braid_types::{RepositoryName, Result};
use futures::future::join;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::testing::bucket::{Bucket, DAY};

#[derive(Debug, Default)]
struct Slow {
    commits: Mutex<Vec<String>>,
    begun: Notify,
    released: Notify,
}

#[boxed]
impl Checker for Slow {
    async fn check(&self, change: &ProposedChange) -> Result<CheckVerdict> {
        self.commits.lock().extend(change.after.map(|id| id.to_hex()));
        if self.commits.lock().len() == 1 {
            self.begun.notify_one();
            self.released.notified().await;
        }
        Ok(CheckVerdict::default())
    }

    fn wake(&self, _: &RepositoryName) {}
}

#[tokio::test]
async fn a_prepared_commit_outlives_a_collection_after_its_source_is_deleted() {
    let ((bucket, _), slow) = (Bucket::with_history().await, Arc::new(Slow::default()));
    let lake = &bucket.lake;
    lake.branch("side", "main~1").await;
    bucket.put("side", "c").await;
    lake.commit("side").await;
    lake.world.clock.advance(2 * DAY);
    let required = RequiredChecks {
        document: "slow".into(),
        branches: vec!["main".into()],
        ..RequiredChecks::default()
    };
    store_check_settings(&lake.catalog, &repo(), (None, Some(&required)), None, &lake.by()).await.unwrap();
    let mut merger = lake.restarted();
    merger.catalog = merger.catalog_checked_by(slow.clone());
    let collect = async {
        slow.begun.notified().await;
        delete_branch(
            &lake.catalog,
            &SystemScope,
            &repo(),
            &braid_catalog::testing::lake::branch("side"),
            &lake.by(),
        )
        .await
        .unwrap();
        bucket.collect(Duration::ZERO).await;
        let prepared = slow.commits.lock()[0].clone();
        assert_eq!(bucket.read(&prepared).await.unwrap().len(), 3);
        slow.released.notify_one();
    };
    let (merged, ()) = join(merger.try_merge("side", "main", Strategy::Refuse), collect).await;
    assert_eq!(bucket.read("main").await.unwrap().len(), if merged.is_ok() { 3 } else { 2 });
}
