//! Erasures: what a plan finds, and what that costs.

use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::testing::lake::{Lake, entry, path, put};
use braid_catalog::{Condition, DataStore, Folder, StagedOperation, StoredObject, note_copies};
use braid_feature_feed::catch_up_feed;
use braid_packs::DataVersion;
use braid_types::erasure::DataRef;
use braid_types::{AddressType, Deletions, Entry, Error, Result, xid};

use crate::holders::is_all_under;
use crate::sharing::{Sharing, find_sharing, list_data_versions};
use crate::testing::erasure::home;
use crate::wanted::WantedData;

pub(crate) const NAMESPACE: &str = "mem://lake";

struct Places;

#[boxed]
impl DataStore for Places {
    async fn check_holder(&self, _: &str) -> Result<()> {
        unreachable!("a plan only asks for places")
    }

    fn own_places(&self, namespace: &str) -> Result<Vec<String>> {
        Ok(vec![format!("{namespace}/data/")])
    }

    async fn own_objects(&self, _: &str, _: Option<&str>) -> Result<Vec<StoredObject>> {
        unreachable!("a plan lists no data")
    }

    async fn delete(&self, _: &str, _: Vec<String>) -> Result<Deletions<Error>> {
        unreachable!("a plan deletes nothing")
    }

    async fn release(&self, _: &str) -> Result<Deletions<Error>> {
        unreachable!("a plan deletes nothing")
    }
}

/// Returns an entry at a new address.
pub(crate) fn upload(lake: &Lake, content: &str) -> Entry {
    Entry { address: format!("data/{0}/{0}", xid::encode(lake.catalog.random().bytes())), ..entry(content) }
}

pub(crate) async fn write(lake: &Lake, on: &str, at: &str, entry: &Entry) {
    let put = StagedOperation::Put { path: path(at), entry: entry.clone(), condition: Condition::Always };
    lake.stage(on, &[put]).await.unwrap();
}

/// Returns the versions of a path, what shares their data, and the number of entries that were read.
pub(crate) async fn plan(lake: &Lake, at: &str) -> (Vec<DataVersion>, Sharing, u64) {
    let home = home(lake).await;
    let read = AtomicU64::new(0);
    let wanted = WantedData { paths: [at.to_owned()].into(), ..WantedData::default() };
    let versions = list_data_versions(&lake.catalog, &home, &wanted, &read).await.unwrap();
    let sharing = find_sharing(&lake.catalog, &home, &versions, &Places, &read).await.unwrap();
    (versions, sharing, read.into_inner())
}

fn paths(sharing: &Sharing) -> Vec<&str> {
    sharing.repositories[0].objects.iter().map(|version| version.path.as_str()).collect()
}

/// Drops all events, as their retention does.
pub(crate) async fn forget_events(lake: &Lake) {
    let home = home(lake).await;
    catch_up_feed(&lake.catalog, &home).await.unwrap();
    let mut txn = lake.catalog.begin().await.unwrap();
    let range = braid_catalog::extend::FeedKey::Batch.range(&home.id);
    for key in braid_catalog::extend::scan_all(&txn, range, |key, _| Ok(key.clone())).await.unwrap() {
        txn.delete(key);
    }
    assert!(matches!(txn.commit().await, braid_kv::Outcome::Committed(_)));
}

#[tokio::test]
async fn the_feed_knows_uploads_that_no_commit_has() {
    let lake = Lake::new().await;
    for content in ["first", "second"] {
        write(&lake, "main", "a", &upload(&lake, content)).await;
    }
    lake.delete("main", "a").await;
    assert_eq!(plan(&lake, "a").await.0.len(), 2);
}

#[tokio::test]
async fn copies_of_copies_are_found_and_their_other_sources_are_not() {
    let lake = Lake::new().await;
    let names = ["source", "other", "joined", "last", "unfinished"];
    let entries = names.map(|name| upload(&lake, name));
    for (name, entry) in names.iter().zip(&entries[..4]) {
        write(&lake, "main", name, entry).await;
    }
    let [source, other, joined, last, unfinished] =
        entries.each_ref().map(|entry| DataRef::of(NAMESPACE, entry));
    let unrelated: Vec<_> = (0..600).map(|_| upload(&lake, "x")).collect();
    let unrelated: Vec<_> = unrelated.iter().map(|entry| DataRef::of(NAMESPACE, entry)).collect();
    for (sources, target) in
        [(&[source, other][..], joined), (&[joined], last), (&[source], unfinished), (&unrelated, other)]
    {
        note_copies(&lake.catalog, sources, target).await.unwrap();
    }
    assert_eq!(paths(&plan(&lake, "source").await.1), ["joined", "last", "source", ""]);
    let (_, sharing, _) = plan(&lake, "other").await;
    assert_eq!((paths(&sharing), sharing.originals.len()), (vec!["joined", "last", "other"], 600));
}

#[tokio::test]
async fn an_imported_file_has_no_owner_and_is_shared_unless_it_was_replaced() {
    let lake = Lake::new().await;
    for (at, checksum) in
        [("imported", "a".repeat(32)), ("replaced", "b".repeat(32)), ("linked", "claimed".to_owned())]
    {
        let address = "s3://theirs/file".to_owned();
        write(&lake, "main", at, &Entry { address, address_type: AddressType::Full, checksum, ..entry("x") })
            .await;
    }
    let (_, sharing, _) = plan(&lake, "imported").await;
    assert_eq!(paths(&sharing), ["imported", "linked"]);
    assert!(sharing.data.values().all(|data| data.owner.is_none()));
}

#[tokio::test]
async fn copies_are_found_at_the_edges_of_sections_and_scans() {
    const COPIES: [usize; 6] = [0, 1023, 1024, 8191, 8192, 9215];
    let lake = Lake::new().await.restarted_with(|settings| {
        settings.pack_prefix_paths = 100;
        settings.tree_format = None;
    });
    // With such long paths, a scan ends after 8 sections.
    let name = |number| format!("large/{number:0980}");
    let content = |number| if COPIES.contains(&number) { "copied".to_owned() } else { format!("c{number}") };
    let puts: Vec<_> = (0..9 * 1024).map(|number| put(&name(number), &content(number))).collect();
    for puts in puts.chunks(1000) {
        lake.stage("main", puts).await.unwrap();
    }
    lake.commit("main").await;
    forget_events(&lake).await;
    assert_eq!(paths(&plan(&lake, &name(0)).await.1), COPIES.map(name));
    let wanted = WantedData { prefixes: vec!["large/".to_owned()], ..WantedData::default() };
    lake.world.counters.metaranges.store(0, Ordering::Relaxed);
    let versions = list_data_versions(&lake.catalog, &home(&lake).await, &wanted, &AtomicU64::new(0)).await;
    assert_eq!(versions.unwrap().len(), puts.len());
    let metaranges = lake.world.counters.metaranges.load(Ordering::Relaxed);
    assert!((2..9).contains(&metaranges), "{metaranges} metaranges for two scans of nine sections");
}

#[tokio::test]
async fn prefixes_cover_a_repository_if_no_data_is_outside_of_them() {
    let lake = Lake::new().await;
    let covers = async |prefixes: &[&str]| {
        let prefixes: Vec<_> = prefixes.iter().map(ToString::to_string).collect();
        is_all_under(&lake.catalog, &home(&lake).await, &prefixes).await.unwrap()
    };
    assert!(!covers(&["a/"]).await);
    lake.put("main", "a/1", "x").await;
    lake.put("main", "b/1", "y").await;
    write(&lake, "main", "marker", &Entry { size: 0, ..entry("z") }).await;
    assert_eq!(
        [covers(&["a/"]).await, covers(&["b/"]).await, covers(&["b", "a/"]).await],
        [false, false, true]
    );
}

mod long {
    use super::*;

    #[tokio::test]
    async fn only_the_first_plan_reads_a_large_directory_and_none_walks_the_commits() {
        let lake = Lake::new().await.restarted_with(|settings| {
            settings.pack_prefix_paths = 100;
            settings.tree_format = None;
        });
        let puts: Vec<_> =
            (0..6000).map(|number| put(&format!("large/{number:04}"), &format!("c{number}"))).collect();
        for puts in puts.chunks(1000) {
            lake.stage("main", puts).await.unwrap();
        }
        lake.put("main", "large/copy", "c7").await;
        lake.commit("main").await;
        for number in 0..30 {
            lake.put("main", "small", &format!("s{number}")).await;
            lake.commit("main").await;
        }
        forget_events(&lake).await;
        let cost = async || {
            lake.world.counters.metaranges.store(0, Ordering::Relaxed);
            let (_, sharing, read) = plan(&lake.restarted(), "large/0007").await;
            assert_eq!(paths(&sharing), ["large/0007", "large/copy"]);
            (read, lake.world.counters.metaranges.load(Ordering::Relaxed))
        };
        assert!(plan(&lake, "large/0007").await.2 > 6000);
        let (read, trees) = cost().await;
        assert!(read < 2100 && trees < 10, "{read} entries, {trees} metaranges");

        let filters = lake.world.ranges.folder(Folder::Filters);
        filters.files.lock().values_mut().for_each(|file| *file = file.slice(1..));
        filters.files.lock().insert("unused-0.v1".to_owned(), "x".into());
        assert!(cost().await.0 > 6000, "damaged filters are built again");
        assert!(!filters.files.lock().contains_key("unused-0.v1"));
        lake.world.ranges.folder(Folder::Packs).files.lock().clear();
        cost().await;
    }
}
