//! Imports from inventories, whose rows are in any order.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::testing::backend::crash_steps;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    ImportSource, ImportStore, Importable, InventoryFile, InventoryManifest, InventoryStore, SystemScope,
};
use braid_types::{Code, Error, ImportId, Random, Result, SeededRandom, Time};
use easy_ext::ext;
use futures::stream::{self, BoxStream, StreamExt};
use parking_lot::Mutex;

use super::intervals::{everything, flat, tree_of};
use crate::import::{ImportRequest, insert_import, load_import, run_import};
use crate::tests::imports::intervals::LakeWithIntervals;
use crate::tests::imports::{Bucket, LakeWithImports, directory, ended_code, importable, object};

const CREATED: i64 = 2_000_000_000;

pub(crate) struct Inventory {
    files: Vec<Vec<Importable>>,
    /// The error at the end of the last file.
    fault: Mutex<Option<Code>>,
    reads: AtomicU64,
    /// What the bucket has beyond the rows.
    others: Mutex<Vec<Importable>>,
    listings: AtomicU64,
}

impl Inventory {
    /// With an odd seed, rows are shuffled and some objects also have an earlier one.
    fn of(bucket: &Bucket, files: usize, seed: u64) -> Arc<Self> {
        let random: &dyn Random = &SeededRandom::new(seed);
        let mut rows: Vec<_> =
            bucket.objects.iter().map(|(address, etag)| importable(address, etag)).collect();
        if seed % 2 == 1 {
            let earlier =
                |address: &String| Importable { mtime: Time::default(), ..importable(address, "earlier") };
            rows.extend(bucket.objects.keys().step_by(3).map(earlier));
            rows.sort_by_cached_key(|_| random.bytes::<4>());
        }
        let files = rows.chunks(rows.len().div_ceil(files).max(1)).map(<[_]>::to_vec).collect();
        Arc::new(Self {
            files,
            fault: Mutex::default(),
            reads: AtomicU64::new(0),
            others: Mutex::default(),
            listings: AtomicU64::new(0),
        })
    }
}

#[boxed]
impl ImportStore for Inventory {
    fn check(&self, _: &str, _: &ImportSource) -> Result<()> {
        Ok(())
    }

    async fn list(&self, _: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        self.listings.fetch_add(1, Ordering::SeqCst);
        let mut page = [self.files.concat(), self.others.lock().clone()].concat();
        page.retain(|object| Some(object.address.as_str()) > after);
        page.sort_by_key(|object| object.address.clone());
        page.truncate(2);
        Ok(page)
    }

    async fn find(&self, _: &str) -> Result<Importable> {
        unreachable!("no object is looked up")
    }

    fn inventories(&self) -> Option<&dyn InventoryStore> {
        Some(self)
    }
}

#[boxed]
impl InventoryStore for Inventory {
    fn check_manifest(&self, _: &str, _: &str) -> Result<()> {
        Ok(())
    }

    async fn manifest(&self, _: &str, _: &str) -> Result<InventoryManifest> {
        let file = |index: usize| InventoryFile { address: index.to_string(), ..InventoryFile::default() };
        Ok(InventoryManifest {
            files: (0..self.files.len()).map(file).collect(),
            created: Some(Time::from_seconds(CREATED)),
        })
    }

    fn objects(&self, file: &InventoryFile, _: &str) -> Result<BoxStream<'static, Result<Vec<Importable>>>> {
        self.reads.fetch_add(1, Ordering::SeqCst);
        let index: usize = file.address.parse().unwrap();
        let mut pages: Vec<_> = self.files[index].chunks(2).map(|page| Ok(page.to_vec())).collect();
        let fault = self.fault.lock().filter(|_| index + 1 == self.files.len());
        pages.extend(fault.map(|code| Err(Error::new(code, "file", "it cannot be read"))));
        Ok(stream::iter(pages).boxed())
    }
}

fn request() -> ImportRequest {
    ImportRequest { inventory: Some("s3://reports/manifest.json".into()), ..everything() }
}

#[ext(LakeWithInventory)]
pub(crate) impl Lake {
    async fn start_from(&self, inventory: &Inventory) -> ImportId {
        insert_import(&self.catalog, &ClientScope::default(), &repo(), &request(), inventory, &self.by())
            .await
            .unwrap()
    }

    async fn run_from(&self, id: ImportId, inventory: &Arc<Inventory>) -> Result<bool> {
        let store: Arc<dyn ImportStore> = inventory.clone();
        run_import(&self.catalog, &SystemScope, &repo(), id, &store).await
    }
}

#[tokio::test]
async fn rows_in_any_order_give_the_tree_of_a_listing() {
    let bucket = Arc::new(flat(90));
    for seed in 0..12 {
        // More files, or more buffers of one file, than one merge takes.
        let inventory = Inventory::of(&bucket, [1, 4, 45][seed as usize % 3], seed);
        let mut lake = Lake::with_intervals_of(if seed < 6 { 2 } else { 20 }).await;
        if seed % 4 < 2 {
            lake = lake.with_workers(inventory.clone(), 5).0;
        }
        let id = lake.start_from(&inventory).await;
        lake.run_from(id, &inventory).await.unwrap();
        let ended = load_import(&lake.catalog, &repo(), id).await.unwrap();
        assert_eq!(
            tree_of(&ended.state),
            lake.tree_in_one_piece(&everything(), &bucket).await,
            "seed {seed}"
        );
        assert_eq!(ended.objects, 90);
    }
}

#[tokio::test]
async fn files_that_do_not_overlap_are_not_merged() {
    let inventory = Inventory::of(&flat(100), 5, 0);
    let (lake, workers) = Lake::with_intervals_of(10).await.with_workers(inventory.clone(), u64::MAX);
    lake.run_from(lake.start_from(&inventory).await, &inventory).await.unwrap();
    assert_eq!((lake.content("main").await.len(), workers.tasks.load(Ordering::SeqCst)), (100, 5));
}

#[tokio::test]
async fn the_next_run_reads_only_the_files_that_were_in_progress() {
    let inventory = Inventory::of(&flat(60), 10, 1);
    let lake = Lake::new().await;
    let id = lake.start_from(&inventory).await;
    *inventory.fault.lock() = Some(Code::Unavailable);
    assert_eq!(lake.run_from(id, &inventory).await.unwrap_err().code(), Code::Unavailable);
    *inventory.fault.lock() = None;
    inventory.reads.store(0, Ordering::SeqCst);
    assert!(lake.successor().run_from(id, &inventory).await.unwrap());
    assert!(inventory.reads.load(Ordering::SeqCst) <= 2);
    assert_eq!(lake.content("main").await.len(), 60);
}

#[tokio::test]
async fn an_inventory_that_is_empty_or_damaged_at_its_very_end_changes_nothing() {
    for (objects, code) in [(0, Code::NothingToImport), (30, Code::InvalidArgument)] {
        let inventory = Inventory::of(&flat(objects), 3, 0);
        *inventory.fault.lock() = Some(Code::InvalidArgument);
        let lake = Lake::with_intervals_of(4).await.with_workers(inventory.clone(), u64::MAX).0;
        lake.put("main", "a/old", "1").await;
        let head = lake.commit("main").await;
        let id = lake.start_from(&inventory).await;
        lake.run_from(id, &inventory).await.unwrap();
        assert_eq!(ended_code(&lake.import_state(id).await), Some(code));
        assert_eq!((lake.branch_head("main").await, lake.content("main").await.len()), (head, 1));
    }
}

#[tokio::test]
async fn an_inventory_whose_filter_is_narrower_than_the_source_changes_nothing() {
    let object = |key: &str, time| Importable {
        mtime: Time::from_seconds(time),
        ..importable(&format!("s3://bucket/in/{key}"), "1")
    };
    // The last is the marker of the source's own directory, which no import takes.
    for (older, is_refused) in [("c", true), ("m", true), ("z", true), ("", false)] {
        let mut inventory = Inventory::of(&flat(0), 1, 0);
        let rows = (0..50).map(|number| object(&format!("m/{number}"), 0)).collect();
        Arc::get_mut(&mut inventory).unwrap().files.push(rows);
        inventory.others.lock().extend(["a", "b", "m/new", "x", "y"].map(|key| object(key, CREATED)));
        inventory.others.lock().push(object(older, CREATED - 1));
        let lake = Lake::new().await;
        let id = lake.start_from(&inventory).await;
        lake.run_from(id, &inventory).await.unwrap();
        assert_eq!(
            ended_code(&lake.import_state(id).await),
            is_refused.then_some(Code::InvalidArgument),
            "{older}"
        );
        assert_eq!(lake.content("main").await.len(), if is_refused { 0 } else { 50 });
        assert!(inventory.listings.load(Ordering::SeqCst) <= 5);
    }
}

#[tokio::test]
async fn an_inventory_needs_one_prefix() {
    let inventory = Inventory::of(&flat(1), 1, 0);
    let lake = Lake::new().await;
    let refusal = async |import: ImportRequest| {
        insert_import(&lake.catalog, &ClientScope::default(), &repo(), &import, &*inventory, &lake.by())
            .await
            .unwrap_err()
            .code()
    };
    for sources in [vec![object("s3://bucket/a", "a")], vec![directory("s3://bucket/", "a/"); 2]] {
        assert_eq!(refusal(ImportRequest { sources, ..request() }).await, Code::InvalidArgument);
    }
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_run_may_die_at_every_step_of_sorting_and_merging() {
        let bucket = Arc::new(flat(12));
        let inventory = Inventory::of(&bucket, 2, 1);
        let expected = Lake::new().await.tree_in_one_piece(&everything(), &bucket).await;
        for steps in crash_steps(7) {
            let lake = Lake::with_intervals_of(6).await.with_workers(inventory.clone(), u64::MAX).0;
            let id = lake.start_from(&inventory).await;
            lake.world.fuse.set(steps);
            let _ = lake.run_from(id, &inventory).await;
            let has_died = lake.world.fuse.is_burnt();
            let next = lake.successor();
            next.resume(id, inventory.clone()).await;
            assert_eq!(tree_of(&next.import_state(id).await), expected, "after {steps} steps");
            if !has_died {
                assert!(steps > 30);
                return;
            }
        }
    }
}
