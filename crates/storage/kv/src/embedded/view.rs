//! One committed state of the store, and the snapshot over it.

use super::{
    format::{DATA, failure},
    record,
    shared::Shared,
};
use crate::{KeyRange, KvError, KvRead, ScanOptions, Snapshot, Timestamp};
use braid_boxed::boxed;
use braid_stopwatch::Part;
use braid_types::Time;
use bytes::{Bytes, BytesMut};
use redb::{AccessGuard, Database, ReadOnlyTable, ReadableDatabase, StorageError};
use rpds::RedBlackTreeMapSync;
use std::{cmp::Ordering, iter, sync::Arc};

/// Changes that are in the log but not yet in the database. `None` is a deletion. Clones share their nodes.
pub(super) type Memtable = RedBlackTreeMapSync<Bytes, Option<Bytes>>;

/// A redb read transaction, and the later changes up to a timestamp.
#[derive(Clone)]
pub(super) struct View {
    pub(super) timestamp: Timestamp,
    data: Arc<ReadOnlyTable<&'static [u8], &'static [u8]>>,
    pub(super) memtable: Memtable,
    _readers: Readers,
}

/// Counts the views of one database: each holds a clone.
#[derive(Clone, Default)]
pub(super) struct Readers(Arc<()>);

impl Readers {
    /// Returns whether this is the only clone.
    pub(super) fn are_gone(&self) -> bool {
        Arc::strong_count(&self.0) == 1
    }
}

type Pair<'a> = (AccessGuard<'a, &'static [u8]>, AccessGuard<'a, &'static [u8]>);

/// A key with its value.
enum Row<'a> {
    Stored(Pair<'a>),
    InMemory(&'a Bytes, &'a Bytes),
}

impl View {
    /// Returns the database's newest state, which has this timestamp.
    pub(super) fn newest(
        database: &Database,
        readers: Readers,
        timestamp: Timestamp,
    ) -> Result<Arc<Self>, KvError> {
        let read = database.begin_read().map_err(|error| failure("begin to read", error))?;
        let data = read.open_table(DATA).map_err(|error| failure("begin to read", error))?;
        Ok(Arc::new(Self {
            timestamp,
            data: Arc::new(data),
            memtable: Memtable::new_sync(),
            _readers: readers,
        }))
    }

    /// Returns whether a key exists. Its value may be corrupt.
    pub(super) fn contains(&self, key: &[u8]) -> Result<bool, StorageError> {
        match self.memtable.get(key) {
            Some(value) => Ok(value.is_some()),
            None => Ok(self.data.get(key)?.is_some()),
        }
    }

    /// Returns the first `limit` keys of a range. Their values may be corrupt.
    pub(super) fn keys(&self, range: &KeyRange, limit: usize) -> Result<Vec<Bytes>, StorageError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let (stored, newer) =
            (self.data.range::<&[u8]>(range.bounds())?, self.memtable.range::<[u8], _>(range.bounds()));
        merged(stored, newer, Ordering::Less)
            .take(limit)
            .map(|row| Ok(Bytes::copy_from_slice(row?.key())))
            .collect()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        if let Some(value) = self.memtable.get(key) {
            return Ok(value.clone());
        }
        let value = self.data.get(key).map_err(|error| failure("read", error))?;
        value.map(|value| record::open(key, value.value()).map(Bytes::copy_from_slice)).transpose()
    }

    fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let stored = self.data.range::<&[u8]>(range.bounds()).map_err(|error| failure("scan", error))?;
        let newer = self.memtable.range::<[u8], _>(range.bounds());
        match options.reverse {
            true => collect(merged(stored.rev(), newer.rev(), Ordering::Greater), options),
            false => collect(merged(stored, newer, Ordering::Less), options),
        }
    }
}

impl Row<'_> {
    fn key(&self) -> &[u8] {
        match self {
            Self::Stored((key, _)) => key.value(),
            Self::InMemory(key, _) => key,
        }
    }

    fn value(&self) -> Result<&[u8], KvError> {
        match self {
            Self::Stored((key, value)) => record::open(key.value(), value.value()),
            Self::InMemory(_, value) => Ok(value),
        }
    }
}

/// Applies newer changes to stored rows. In both, an earlier key compares with a later one as `earlier`.
fn merged<'a>(
    stored: impl Iterator<Item = Result<Pair<'a>, StorageError>>,
    newer: impl Iterator<Item = (&'a Bytes, &'a Option<Bytes>)>,
    earlier: Ordering,
) -> impl Iterator<Item = Result<Row<'a>, StorageError>> {
    let (mut stored, mut newer) = (stored.peekable(), newer.peekable());
    iter::from_fn(move || {
        loop {
            let order = match (stored.peek(), newer.peek()) {
                (Some(Ok((key, _))), Some((changed, _))) => key.value().cmp(&changed[..]),
                (None, Some(_)) => earlier.reverse(),
                _ => earlier,
            };
            if order == earlier {
                return stored.next().map(|pair| pair.map(Row::Stored));
            }
            if order.is_eq() {
                stored.next();
            }
            if let Some((key, Some(value))) = newer.next() {
                return Some(Ok(Row::InMemory(key, value)));
            }
        }
    })
}

/// Copies the rows into one shared buffer: an allocation for each would take longer than the scan.
fn collect<'a>(
    rows: impl Iterator<Item = Result<Row<'a>, StorageError>>,
    options: ScanOptions,
) -> Result<Vec<(Bytes, Bytes)>, KvError> {
    let (mut memory, mut lengths) = (BytesMut::new(), Vec::new());
    for row in rows.take(options.limit) {
        let row = row.map_err(|error| failure("scan", error))?;
        let (key, value) = (row.key(), row.value()?);
        let value = if options.keys_only { &[] } else { value };
        memory.extend_from_slice(key);
        memory.extend_from_slice(value);
        lengths.push((key.len(), value.len()));
    }
    let mut memory = memory.freeze();
    Ok(lengths.into_iter().map(|(key, value)| (memory.split_to(key), memory.split_to(value))).collect())
}

/// A view exposed as a snapshot of the port.
pub(super) struct EmbeddedSnapshot {
    pub(super) shared: Arc<Shared>,
    pub(super) view: Arc<View>,
    pub(super) taken: Time,
}

#[boxed]
impl KvRead for EmbeddedSnapshot {
    fn timestamp(&self) -> Timestamp {
        self.view.timestamp
    }

    fn is_remote(&self) -> bool {
        false
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        let _activity = Part::Database.begin();
        self.shared.readable(self.view.timestamp, self.taken)?;
        self.view.get(key)
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let _activity = Part::Database.begin();
        self.shared.readable(self.view.timestamp, self.taken)?;
        keys.iter().map(|key| self.view.get(key)).collect()
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        let _activity = Part::Database.begin();
        self.shared.readable(self.view.timestamp, self.taken)?;
        self.view.scan(range, options)
    }
}

impl Snapshot for EmbeddedSnapshot {
    fn pin(&self) {
        self.shared.pin(&self.view, self.taken);
    }
}
