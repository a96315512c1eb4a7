//! A store with a model of its rows, and a folder of incremental backups with small parts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_kv::{Kv, Memory, MemorySettings, Mode, Outcome};
use braid_objects::{Counted, Faulty, MemoryStore, ObjectStore, Prefixed};
use braid_types::{Code, Error, ManualClock, Random, Result, SeededRandom, Time};
use bytes::Bytes;

use super::Rows;
use crate::files::{INDEX, SHARED};
use crate::incremental::Sizes;
use crate::index::{Index, Part, SharedFile};
use crate::{Deleter, IncrementalWriter, Origin, Plan, Reader, delete};

pub(super) struct World {
    kv: Memory,
    model: BTreeMap<Bytes, Bytes>,
    random: Arc<dyn Random>,
    pub(super) faults: Arc<Faulty>,
    pub(super) place: Arc<Counted>,
    pub(super) sizes: Sizes,
    /// The rows that each backup must have.
    states: BTreeMap<String, Rows>,
    /// Number of files after which a deletion fails.
    pub(super) deletions: AtomicUsize,
}

impl World {
    /// Creates a store whose rows have every tenth number.
    pub(super) async fn new(seed: u64, rows: u32) -> Self {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1)));
        let faults = Arc::new(Faulty::new(Arc::new(MemoryStore::new(clock.clone()))));
        let mut world = Self {
            kv: Memory::new(MemorySettings::default(), clock),
            model: BTreeMap::new(),
            random: Arc::new(SeededRandom::new(seed)),
            place: Arc::new(Counted::new(faults.clone())),
            faults,
            sizes: Sizes { part_rows: 32, part_bytes: 4096, index_parts: 3 },
            states: BTreeMap::new(),
            deletions: AtomicUsize::new(usize::MAX),
        };
        world.put((0..rows).map(|number| number * 10)).await;
        world
    }

    pub(super) fn below(&self, bound: u32) -> u32 {
        u32::from_be_bytes(self.random.bytes()) % bound
    }

    pub(super) async fn put(&mut self, numbers: impl Iterator<Item = u32>) {
        let mut txn = self.kv.begin(Mode::Optimistic).await.unwrap();
        for number in numbers {
            let value = Bytes::copy_from_slice(&self.random.bytes::<240>()[..self.below(240) as usize]);
            txn.put(key(number), value.clone());
            self.model.insert(key(number), value);
        }
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    }

    pub(super) async fn remove(&mut self, numbers: impl Iterator<Item = u32>) {
        let mut txn = self.kv.begin(Mode::Optimistic).await.unwrap();
        numbers.map(key).filter(|key| self.model.remove(key).is_some()).for_each(|key| txn.delete(key));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    }

    pub(super) async fn plan(&mut self, base: Option<&String>) -> Plan {
        let name = format!("20260101T000000Z-{:04x}", self.states.len());
        self.states.insert(name.clone(), self.model.clone().into_iter().collect());
        Plan {
            snapshot: self.kv.held_snapshot().await.unwrap(),
            omitted: Vec::new(),
            place: self.place.clone(),
            name,
            origin: Origin::default(),
            base: base.cloned(),
            lanes: 4,
        }
    }

    pub(super) async fn open(&self, plan: &Plan) -> IncrementalWriter {
        IncrementalWriter::with_sizes(plan.clone(), self.sizes).await.unwrap()
    }

    /// Makes a backup, checks it, and returns its name.
    pub(super) async fn back_up(&mut self, base: Option<&String>) -> String {
        let plan = self.plan(base).await;
        finish(self.open(&plan).await).await;
        self.assert_whole(&plan.name).await;
        plan.name
    }

    pub(super) async fn delete_backup(&self, name: &str) -> Result<()> {
        delete(&*self.place, name, self).await
    }

    pub(super) async fn read(&self, name: &str) -> Result<Rows> {
        let folder = Arc::new(Prefixed::new(self.place.clone(), format!("{name}/")));
        super::read_all(Reader::open(folder, self.place.clone()).await?).await
    }

    pub(super) async fn assert_whole(&self, name: &str) {
        assert!(self.read(name).await.unwrap() == self.states[name], "{name} has other rows");
    }

    /// Asserts that the shared files are exactly those that indexes name.
    pub(super) async fn assert_swept(&self) {
        let named: BTreeSet<_> =
            self.parts("").await.iter().flat_map(|part| &part.files).map(SharedFile::key).collect();
        assert_eq!(self.keys(SHARED).await, Vec::from_iter(named));
    }

    pub(super) async fn parts(&self, name: &str) -> Vec<Part> {
        let mut parts = Vec::new();
        for key in self.keys(name).await.iter().filter(|key| key.contains(INDEX)) {
            parts.extend(Index::read(&*self.place, key).await.unwrap().parts);
        }
        parts
    }

    pub(super) async fn keys(&self, prefix: &str) -> Vec<String> {
        self.place.list_all(prefix).await.unwrap().into_iter().map(|file| file.key).collect()
    }

    pub(super) fn written(&self) -> u64 {
        self.place.counters().counts().written
    }
}

#[boxed]
impl Deleter for World {
    async fn delete(&self, keys: &[String]) -> Result<()> {
        for key in keys {
            if self.deletions.fetch_sub(1, Ordering::Relaxed) == 0 {
                return Err(Error::new(Code::Unavailable, key, "the process has died"));
            }
            self.place.delete(key).await.unwrap();
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

pub(super) fn key(number: u32) -> Bytes {
    format!("row/{number:07}").into()
}

/// Takes up to this many steps, and returns whether more are left.
pub(super) async fn advance(writer: &mut IncrementalWriter, steps: u32) -> bool {
    for _ in 0..steps {
        if writer.write_part().await.unwrap().is_none() {
            return false;
        }
    }
    true
}

pub(super) async fn finish(mut writer: IncrementalWriter) {
    advance(&mut writer, u32::MAX).await;
    writer.finish().await.unwrap();
}
