//! Trees, uploads and a ledger in memory, with workers of which many die.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_files::testing::MemoryFiles;
use braid_tree::testing::MemoryRangeStore;
use braid_tree::{FileId, PageFormat, Pool, RecordEncoder, TreeFormat, build};
use braid_types::{AddressType, ChecksumSource, Entry, MetarangeId, Result, SeededRandom, Time};
use bytes::Bytes;
use futures::{FutureExt, stream};

use crate::*;

const PLACE: &str = "s3://lake/";

/// Returns the address of an upload. 32 share a partition.
pub(super) fn address(number: u64) -> Address {
    Address([(number / 32).wrapping_mul(0x9e37_79b9_7f4a_7c15), 0, number])
}

pub(super) struct Lake {
    pub(super) folder: Arc<MemoryFiles>,
    pub(super) ledger: Ledger,
    /// The uploads that a listing finds.
    pub(super) stored: BTreeSet<Address>,
    pub(super) now: i64,
    pub(super) slots: usize,
    pub(super) tasks: AtomicU64,
    reader: TreeReader,
    listed: BTreeSet<Address>,
    trees: BTreeSet<MetarangeId>,
    format: TreeFormat,
    random: SeededRandom,
}

impl Lake {
    pub(super) fn new(buffer_rows: usize, pages: PageFormat) -> Self {
        let folder = Arc::new(MemoryFiles::default());
        let random = SeededRandom::new(1);
        let latest = TreeFormat::version(TreeFormat::LATEST).unwrap();
        Self {
            ledger: Ledger::open(folder.clone(), Manifest::default(), &random, buffer_rows),
            folder,
            stored: BTreeSet::new(),
            listed: BTreeSet::new(),
            trees: BTreeSet::new(),
            now: 1_000,
            slots: 0,
            tasks: AtomicU64::new(0),
            reader: TreeReader { ranges: Arc::new(MemoryRangeStore::new()), pool: Pool::inline() },
            format: TreeFormat { min_bytes: 1, break_one_in: 4, pages: Some(pages), ..latest },
            random,
        }
    }

    /// Writes a tree that has these uploads in this order.
    pub(super) async fn tree(&self, uploads: &[u64]) -> MetarangeId {
        let mut encoder = RecordEncoder::default();
        let mut records = Vec::new();
        for (index, upload) in uploads.iter().enumerate() {
            let entry = Entry {
                address: address(*upload).to_string(),
                address_type: AddressType::Relative,
                size: 1,
                checksum: upload.to_string(),
                checksum_source: ChecksumSource::Unknown,
                content_type: String::new(),
                metadata: [].into(),
                mtime: Time::default(),
            };
            records.push(Ok(encoder.encode(format!("{index:06}").as_bytes(), &entry)));
        }
        let TreeReader { ranges, pool } = &self.reader;
        build(ranges, pool, &self.format, stream::iter(records)).await.unwrap().tree.unwrap()
    }

    pub(super) async fn files_of(&self, trees: &[MetarangeId]) -> HashSet<FileId> {
        let mut files = HashSet::new();
        for tree in trees {
            self.reader.visit_uploads(*tree, &mut files, self, &mut |_| {}).await.unwrap();
        }
        files
    }

    fn sources(&self) -> Sources<'_> {
        Sources { reader: &self.reader, listing: self }
    }

    /// Updates the ledger a second later. Every tree is offered as a witness for every other, dead ones too.
    pub(super) async fn update(&mut self, live: &[MetarangeId], pinned: &[u64]) -> Result<()> {
        self.now += 1;
        let Ledger { manifest, files, .. } = &self.ledger;
        let mut ledger = Ledger::open(self.folder.clone(), manifest.clone(), &self.random, files.buffer_rows);
        let mut pins = Pins::default();
        for upload in pinned {
            pins.insert(address(*upload));
            pins.spill_if_full(&ledger).await?;
        }
        self.trees.extend(live);
        let pairs = |tree: &MetarangeId| self.trees.iter().map(|other| [*tree, *other]).collect::<Vec<_>>();
        let neighbours: Vec<_> = self.trees.iter().flat_map(pairs).collect();
        let scope = Scope {
            sources: self.sources(),
            workers: self,
            progress: self,
            places: [PLACE.to_owned()].into(),
            reuses: &Reuses::default(),
            now: self.now,
            grace: 0,
        };
        let trees = live.iter().map(|tree| (*tree, TreeState::Live)).collect();
        let mut update = Update::begin(&mut ledger, scope, &trees, &neighbours).await?;
        if !self.stored.is_subset(&self.listed) {
            update.list_uploads(vec![format!("{PLACE}data/")]).await?;
        }
        update.finish(&pins).await?;
        self.ledger = ledger;
        self.listed.clone_from(&self.stored);
        Ok(())
    }

    pub(super) async fn due(&self, cutoff: i64) -> BTreeSet<Address> {
        let mut all = BTreeSet::new();
        let mut position = Some(DuePosition::default());
        while let Some(from) = position {
            let (due, next) = self.ledger.due_objects(&from, cutoff, &[PLACE.to_owned()]).await.unwrap();
            assert!(due.len() <= self.ledger.files.buffer_rows);
            assert!(due.iter().all(|object| all.insert(Address::parse(&object.id).unwrap().1)));
            position = next;
        }
        all
    }

    pub(super) async fn due_files(&self, cutoff: i64) -> HashSet<FileId> {
        self.ledger.due_files(cutoff).await.unwrap().into_iter().map(|file| file.id).collect()
    }

    pub(super) async fn delete(&mut self, objects: &[Address]) {
        self.ledger.forget_objects(objects).await.unwrap();
        self.stored.retain(|address| !objects.contains(address));
        self.listed.clone_from(&self.stored);
    }

    pub(super) async fn delete_unused_files(&self) {
        for name in self.ledger.unused_files(self.now).await.unwrap() {
            self.folder.files.lock().remove(&name);
        }
    }

    pub(super) fn stored_bytes(&self) -> usize {
        self.folder.files.lock().values().map(Bytes::len).sum()
    }
}

#[boxed]
impl Progress for Lake {
    async fn step(&self, _: u64) -> Result<()> {
        Ok(())
    }
}

#[boxed]
impl Listing for Lake {
    async fn page(&self, prefix: &str, after: Option<&str>) -> Result<ListedPage> {
        let all = self.stored.iter().map(|address| format!("{PLACE}{address}"));
        let rest = all.filter(|address| address.starts_with(prefix) && Some(address.as_str()) > after);
        let objects: Vec<_> = rest.take(20).map(|address| (address, 1)).collect();
        Ok(ListedPage { next: objects.last().map(|(address, _)| address.clone()), objects })
    }
}

#[boxed]
impl Workers for Lake {
    fn slots(&self) -> usize {
        self.slots
    }

    async fn compute(&self, task: Bytes) -> Option<Bytes> {
        let sources = self.sources();
        let mut work =
            sources.compute(task, self.folder.clone(), &self.random, self.ledger.files.buffer_rows);
        let number = self.tasks.fetch_add(1, Ordering::Relaxed);
        match number % 7 {
            // It dies in the middle.
            0 => (0..number % 5).find_map(|_| (&mut work).now_or_never()).and(None),
            // Its response is lost, or cut short.
            2 => work.await.ok().and(None),
            4 => work.await.ok().map(|_| Bytes::new()),
            _ => Some(work.await.unwrap()),
        }
    }
}
