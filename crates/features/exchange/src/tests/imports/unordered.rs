//! Imports from stores that list a directory before the names that begin like it.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{ImportSource, ImportStore, Importable, SystemScope};
use braid_types::{Random, Result, SeededRandom};

use crate::import::{insert_import, load_import, run_import};
use crate::tests::imports::intervals::LakeWithIntervals;
use crate::tests::imports::{Bucket, directory, import_of, importable, imported, object};

/// A bucket that orders addresses name by name, as a walk through directories does.
struct ByDirectories(Bucket);

#[boxed]
impl ImportStore for ByDirectories {
    fn check(&self, namespace: &str, source: &ImportSource) -> Result<()> {
        self.0.check(namespace, source)
    }

    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        let is_later = |address: &str| after.is_none_or(|after| address.split('/').gt(after.split('/')));
        let mut found: Vec<_> = self
            .0
            .objects
            .iter()
            .filter(|(address, _)| address.starts_with(uri) && is_later(address))
            .collect();
        found.sort_by(|(left, _), (right, _)| left.split('/').cmp(right.split('/')));
        Ok(found.into_iter().take(self.0.page).map(|(address, etag)| importable(address, etag)).collect())
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        self.0.find(uri).await
    }
}

/// A lake with tiny intervals gets workers.
async fn check_import(lake: &Lake, keys: impl IntoIterator<Item = String>, page: usize) {
    let objects = keys.into_iter().map(|key| (format!("s3://bucket/in/{key}"), key));
    let bucket = Arc::new(ByDirectories(Bucket { page, ..Bucket::of(objects) }));
    let sources = vec![directory("s3://bucket/in/", ""), directory("s3://bucket/in/", "again/")];
    let expected = imported(&Content::new(), &sources, &bucket.0);
    let store: Arc<dyn ImportStore> = bucket;
    let with_workers = lake.with_workers(Arc::clone(&store), u64::MAX).0;
    let lake = if lake.world.part_entries == 1 { &with_workers } else { lake };
    let id = insert_import(
        &lake.catalog,
        &ClientScope::default(),
        &repo(),
        &import_of(sources, true),
        &*store,
        &lake.by(),
    )
    .await
    .unwrap();
    assert!(run_import(&lake.catalog, &SystemScope, &repo(), id, &store).await.unwrap());
    assert_eq!(lake.content("main").await, expected, "pages of {page}");
    assert_eq!(load_import(&lake.catalog, &repo(), id).await.unwrap().objects, expected.len() as u64);
}

#[tokio::test]
async fn a_file_that_is_listed_after_the_directory_of_its_name_is_imported_wherever_pages_end() {
    for page in 1..=5 {
        let keys = ["a", "train/1", "train/2", "train/3", "train-2/1", "train.csv", "z"];
        check_import(&Lake::new().await, keys.map(str::to_owned), page).await;
        check_import(&Lake::with_intervals_of(1).await, keys.map(str::to_owned), page).await;
    }
}

#[tokio::test]
async fn no_object_is_skipped_between_pages_or_intervals() {
    let (lake, random): (_, &dyn Random) = (Lake::new().await, &SeededRandom::new(1));
    let cutting = Lake::with_intervals_of(1).await;
    for round in 0..40 {
        let key = |_| {
            let names = random.bytes::<3>().map(|byte| ["a", "a", "a-", "a.", "b"][usize::from(byte) % 5]);
            names[..=usize::from(random.bytes::<1>()[0]) % 3].join("/")
        };
        let keys: Vec<_> = (0..2 + round / 2).map(key).collect();
        check_import(&lake, keys.clone(), 1 + round % 3).await;
        check_import(&cutting, keys, 1 + round % 3).await;
    }
}

#[tokio::test]
async fn an_interval_that_begins_just_before_a_directory_does_not_skip_it() {
    let objects = ["in/train/1", "other"].map(|key| (format!("s3://bucket/{key}"), key.to_owned()));
    let store: Arc<dyn ImportStore> = Arc::new(ByDirectories(Bucket::of(objects)));
    let lake = Lake::with_intervals_of(1).await.with_workers(Arc::clone(&store), u64::MAX).0;
    let import =
        import_of(vec![directory("s3://bucket/in/", ""), object("s3://bucket/other", "train.csv")], true);
    let id = insert_import(&lake.catalog, &ClientScope::default(), &repo(), &import, &*store, &lake.by())
        .await
        .unwrap();
    run_import(&lake.catalog, &SystemScope, &repo(), id, &store).await.unwrap();
    assert_eq!(lake.content("main").await.len(), 2);
}
