//! Imports of many prefixes, and of none.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::testing::lake::*;
use braid_catalog::{ImportSource, ImportStore, Importable, SystemScope, get_commit_at};
use braid_types::{Code, Random, Result, SeededRandom};
use parking_lot::Mutex;

use crate::import::record::ImportState;
use crate::import::{ImportRequest, run_import};
use crate::tests::imports::intervals::LakeWithIntervals;
use crate::tests::imports::{Bucket, LakeWithImports, directory, import_of, imported, object};

/// A bucket that notes how many of its folders are being listed at once: begun, and not yet seen to end.
struct Watched {
    bucket: Arc<Bucket>,
    open: Mutex<BTreeSet<String>>,
    most_open: AtomicU64,
}

#[boxed]
impl ImportStore for Watched {
    fn check(&self, namespace: &str, source: &ImportSource) -> Result<()> {
        self.bucket.check(namespace, source)
    }

    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        let page = self.bucket.list(uri, after).await?;
        let mut open = self.open.lock();
        match page.is_empty() {
            true => open.remove(uri),
            false => open.insert(uri.to_owned()),
        };
        self.most_open.fetch_max(open.len() as u64, Ordering::SeqCst);
        Ok(page)
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        self.bucket.find(uri).await
    }
}

/// Returns a source for each of the first folders of a [filled](Bucket::filled) bucket, the last one first.
fn days(count: usize, destination: impl Fn(usize) -> String) -> Vec<ImportSource> {
    (0..count).rev().map(|day| directory(&format!("s3://bucket/in/{day:02}/"), &destination(day))).collect()
}

fn own_directory(day: usize) -> String {
    format!("table/day={day}/")
}

async fn check_import(lake: &Lake, sources: Vec<ImportSource>, bucket: &Arc<Bucket>) {
    let expected = imported(&lake.content("main").await, &sources, bucket);
    let ended = lake.done(&import_of(sources, true), bucket).await;
    assert!(matches!(ended, ImportState::Finished { commit: Some(_), .. }), "{ended:?}");
    assert_eq!(lake.content("main@").await, expected);
}

#[tokio::test]
async fn a_thousand_folders_become_one_commit_with_and_without_workers() {
    for has_workers in [false, true] {
        let bucket = Arc::new(Bucket::filled(1000, 2));
        let mut lake = Lake::with_intervals_of(300).await;
        if has_workers {
            lake = lake.with_workers(bucket.clone(), u64::MAX).0;
        }
        for at in ["table/day=7/replaced", "table/day=70.csv", "table/day=1000/kept"] {
            lake.put("main", at, "old").await;
        }
        lake.commit("main").await;
        check_import(&lake, days(1000, own_directory), &bucket).await;
        assert!(bucket.served.load(Ordering::SeqCst) < 4000, "{:?}", bucket.served);
    }
}

#[tokio::test]
async fn only_the_next_folders_are_being_listed() {
    // Each folder has more pages than are read ahead, so its listing ends only when the merge has come to it.
    let bucket = Arc::new(Bucket { page: 1, ..Bucket::filled(100, 25) });
    let lake = Lake::new().await;
    let import = ImportRequest { allow_empty: true, ..import_of(days(100, own_directory), true) };
    let id = lake.start(&import, &bucket).await.unwrap();
    let watched = Arc::new(Watched { bucket, open: Mutex::default(), most_open: AtomicU64::new(0) });
    let store: Arc<dyn ImportStore> = watched.clone();
    run_import(&lake.catalog, &SystemScope, &repo(), id, &store).await.unwrap();
    assert_eq!(lake.content("main").await.len(), 2500);
    assert_eq!(watched.most_open.load(Ordering::SeqCst), 16);
}

#[tokio::test]
async fn the_last_of_many_sources_wins_wherever_their_destinations_overlap() {
    for seed in 0..6 {
        let random: &dyn Random = &SeededRandom::new(seed);
        let destinations = ["", "a/", "a/00/", "a/b/", "a0/", "b/", "b/a/b/"];
        let any = |_| destinations[usize::from(random.bytes::<1>()[0]) % destinations.len()].to_owned();
        let mut sources = days(if seed < 4 { 60 } else { 300 }, any);
        sources.insert(30, object("s3://bucket/in/01/001", "b/000"));
        let bucket = Arc::new(Bucket { page: 2, ..Bucket::filled(300, 3) });
        let mut lake = Lake::with_intervals_of(4).await;
        if seed % 2 == 1 {
            lake = lake.with_workers(bucket.clone(), u64::MAX).0;
        }
        check_import(&lake, sources, &bucket).await;
    }
}

#[tokio::test]
async fn a_thousand_folders_for_one_directory_keep_only_a_part_of_each_page() {
    let large = (0..200).map(|at| (format!("s3://bucket/in/500/{at:03}"), at.to_string()));
    let bucket = Arc::new(Bucket {
        page: 1000,
        ..Bucket::of(Bucket::filled(1000, 1).objects.into_iter().chain(large))
    });
    let (lake, workers) = Lake::with_intervals_of(300).await.with_workers(bucket.clone(), u64::MAX);
    check_import(&lake, days(1000, |_| "flat/".to_owned()), &bucket).await;
    let (looks, pages, ends) = (1000 - 16, 999 + 200_u64.div_ceil(64), 1000);
    assert_eq!(bucket.served.load(Ordering::SeqCst), looks + pages + ends);
    assert_eq!(workers.tasks.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn an_empty_folder_among_many_is_found_before_anything_is_built() {
    let mut bucket = Bucket { page: 1, ..Bucket::filled(100, 1) };
    bucket.objects.retain(|address, _| !address.contains("/98/") && !address.contains("/99/"));
    bucket.objects.extend(["97", "98"].map(|day| (format!("s3://bucket/in/{day}/"), "marker".to_owned())));
    let ended = Lake::new().await.done(&import_of(days(100, own_directory), true), &Arc::new(bucket)).await;
    let said = "no object has the prefix 's3://bucket/in/99/', 's3://bucket/in/98/': nothing was changed";
    assert!(matches!(&ended, ImportState::Failed(error) if error.message() == said), "{ended:?}");
}

#[tokio::test]
async fn an_import_without_a_commit_replaces_no_more_directories_than_a_branch_has_layers() {
    let (lake, bucket) = (Lake::new().await, Arc::new(Bucket::filled(100, 1)));
    let error = lake.start(&import_of(days(65, own_directory), false), &bucket).await.unwrap_err();
    assert!(error.code() == Code::LimitExceeded && error.message().contains("commit message"), "{error}");
    let sources = days(100, |day| own_directory(day % 64));
    lake.done(&import_of(sources.clone(), false), &bucket).await;
    assert_eq!(lake.content("main").await, imported(&Content::default(), &sources, &bucket));
}

#[tokio::test]
async fn an_import_without_sources_can_only_make_an_empty_commit() {
    let (lake, bucket) = (Lake::new().await, Arc::new(Bucket::filled(1, 1)));
    lake.put("main", "kept", "1").await;
    let (head, before) = (lake.commit("main").await, lake.content("main").await);
    let allowed = |is_committed| ImportRequest { allow_empty: true, ..import_of(Vec::new(), is_committed) };
    assert_eq!(lake.start(&allowed(false), &bucket).await.unwrap_err().code(), Code::LimitExceeded);
    lake.done(&allowed(true), &bucket).await;
    let (_, made) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    assert_eq!((made.parents.clone(), lake.content("main").await), (vec![head], before));
}
