//! Ranges as a process with cold caches has them: the first read of anything takes a round trip on Tokio's paused clock.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_tree::{
    DataBlock, Fetch, FileId, Metarange, Passes, RangeDescriptor, RangeStore, Table, TableIndex, TreeError,
};
use braid_types::erasure::{DataId, DataRef, ErasedData, Tombstone};
use braid_types::{ErasureId, MetarangeId, RangeId, Result, Time};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, sleep_until};

use crate::model::refs_dump::RefsManifest;
use crate::ports::storage::Storage;
use crate::testing::lake::entry;

pub const ROUND_TRIP: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Piece {
    Whole,
    Index,
    Block(usize),
}

/// Clones share what has been read.
#[derive(Clone)]
pub struct RemoteRanges {
    pub inner: Arc<dyn RangeStore>,
    pub arrivals: Arc<Mutex<HashMap<(FileId, Piece), Instant>>>,
    pub erased: Arc<ErasedData>,
}

impl RemoteRanges {
    pub fn new(inner: Arc<dyn RangeStore>) -> Self {
        Self { inner, arrivals: Arc::default(), erased: Arc::default() }
    }

    /// Lets the process know of an erasure in a storage namespace, whose data no test uses.
    pub fn erase_in(&mut self, namespace: &str) {
        let erasure = ErasureId::from_bytes([1; 16]);
        let data = DataRef::of(namespace, &entry("leaked")).id();
        let ids = vec![data, DataId::of_confined(erasure), DataId::of_namespace(namespace)];
        self.erased = Arc::new(ErasedData::new(vec![(Tombstone { time: Time::default(), erasure }, ids)]));
    }

    /// Returns the number of ranges that were read whole, or written.
    pub fn whole_ranges(&self) -> usize {
        self.arrivals.lock().keys().filter(|key| matches!(key, (FileId::Range(_), Piece::Whole))).count()
    }

    /// Returns the number of requests, and the bytes of the ranges that were read whole, or written.
    pub async fn cost(&self) -> [usize; 2] {
        let requests: Vec<_> = self.arrivals.lock().keys().copied().collect();
        let mut bytes = 0;
        for request in &requests {
            if let (file @ FileId::Range(_), Piece::Whole) = *request {
                bytes += self.inner.file(file).await.unwrap().len();
            }
        }
        [requests.len(), bytes]
    }

    /// Requests a piece unless it or its file has been requested, and returns when it is there.
    pub fn arrival(&self, file: FileId, piece: Piece) -> Instant {
        let mut arrivals = self.arrivals.lock();
        match arrivals.get(&(file, Piece::Whole)) {
            Some(arrival) => *arrival,
            None => *arrivals.entry((file, piece)).or_insert(Instant::now() + ROUND_TRIP),
        }
    }

    pub async fn read(&self, file: FileId, piece: Piece) {
        let arrival = self.arrival(file, piece);
        if arrival > Instant::now() {
            sleep_until(arrival).await;
        }
    }

    pub async fn write(&self, file: FileId) {
        self.arrival(file, Piece::Whole);
        sleep(ROUND_TRIP).await;
    }
}

#[boxed]
impl RangeStore for RemoteRanges {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        self.read((*id).into(), Piece::Whole).await;
        self.inner.range(id).await
    }

    async fn index(&self, id: &RangeId) -> Result<Arc<TableIndex>, TreeError> {
        self.read((*id).into(), Piece::Index).await;
        self.inner.index(id).await
    }

    async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        self.read((*id).into(), Piece::Block(blocks.start)).await;
        self.inner.blocks(id, index, blocks).await
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        self.read((*id).into(), Piece::Whole).await;
        self.inner.metarange(id).await
    }

    fn fetch_ahead(&self, range: &RangeDescriptor, _: Passes) -> Fetch {
        match self.arrival(range.id.into(), Piece::Whole) > Instant::now() {
            true => Fetch::Begun(Arc::new(())),
            false => Fetch::Needless,
        }
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        sleep(ROUND_TRIP).await;
        self.inner.file(file).await
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.write((*id).into()).await;
        self.inner.put_range(id, file).await
    }

    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        decoded: Arc<Metarange>,
    ) -> Result<(), TreeError> {
        self.write((*id).into()).await;
        self.inner.put_metarange(id, file, decoded).await
    }
}

#[boxed]
impl Storage for RemoteRanges {
    async fn claim(&self, _: &str) -> Result<()> {
        unreachable!("the repository exists")
    }

    async fn take_over(&self, _: &str) -> Result<()> {
        unreachable!("the repository exists")
    }

    async fn put_refs_manifest(&self, _: &str, _: &RefsManifest) -> Result<()> {
        unreachable!("no refs are dumped")
    }

    async fn refs_manifest(&self, _: &str) -> Result<Option<RefsManifest>> {
        unreachable!("no refs are restored")
    }

    fn erased_data(&self) -> Arc<ErasedData> {
        Arc::clone(&self.erased)
    }

    async fn ranges(&self, _: &str) -> Result<Arc<dyn RangeStore>> {
        Ok(Arc::new(self.clone()))
    }
}
