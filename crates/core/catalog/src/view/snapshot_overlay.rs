//! An overlay of unwritten rows on a snapshot.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Fetched, KeyRange, KvError, KvRead, Prefetch, ScanOptions, Snapshot, Timestamp};
use bytes::Bytes;

use crate::view::Reads;

/// A snapshot with changed rows on top of it. Rows cannot be deleted.
#[derive(Clone)]
pub struct SnapshotOverlay {
    snapshot: Arc<dyn Snapshot>,
    rows: Arc<BTreeMap<Bytes, Bytes>>,
}

impl SnapshotOverlay {
    pub(crate) fn new(snapshot: Arc<dyn Snapshot>) -> Self {
        Self { snapshot, rows: Arc::default() }
    }

    /// Returns the underlying snapshot.
    pub fn snapshot(&self) -> &Arc<dyn Snapshot> {
        &self.snapshot
    }

    /// Puts a row, replacing any previous value.
    pub fn put(&mut self, key: Bytes, value: Bytes) {
        Arc::make_mut(&mut self.rows).insert(key, value);
    }

    /// Returns the present state as a snapshot for cursors. While that lives, the next put copies the rows.
    pub(crate) fn frozen(&self) -> Arc<dyn Snapshot> {
        Arc::new(Frozen(self.clone()))
    }
}

struct Frozen(SnapshotOverlay);

#[boxed]
impl KvRead for Frozen {
    fn timestamp(&self) -> Timestamp {
        self.0.snapshot.timestamp()
    }

    fn is_remote(&self) -> bool {
        self.0.snapshot.is_remote()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.0.get(key).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.0.get_many(keys).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.0.scan(range, options).await
    }

    /// Each read must see the changed rows.
    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        rows.fetch_apart(self).await
    }
}

impl Snapshot for Frozen {
    fn pin(&self) {}
}

#[boxed]
impl Reads for SnapshotOverlay {
    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        match self.rows.get(key) {
            Some(value) => Ok(Some(value.clone())),
            None => self.snapshot.get(key).await,
        }
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let below = self.snapshot.get_many(keys).await?;
        let own = keys.iter().map(|key| self.rows.get(key).cloned());
        Ok(own.zip(below).map(|(own, below)| own.or(below)).collect())
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        let below = self.snapshot.scan(range, options).await?;
        let own: Vec<_> =
            self.rows.range(range.start.clone()..).take_while(|(key, _)| range.contains(key)).collect();
        if own.is_empty() {
            return Ok(below);
        }
        let mut merged: BTreeMap<Bytes, Bytes> = below.into_iter().collect();
        for (key, value) in own {
            let value = if options.keys_only { Bytes::new() } else { value.clone() };
            merged.insert(key.clone(), value);
        }
        let limit = options.limit;
        Ok(match options.reverse {
            false => merged.into_iter().take(limit).collect(),
            true => merged.into_iter().rev().take(limit).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use braid_kv::{Kv, Memory, MemorySettings, Mode, Outcome};
    use braid_types::{ManualClock, Time};

    use super::*;

    fn b(text: &'static str) -> Bytes {
        Bytes::from_static(text.as_bytes())
    }

    #[tokio::test]
    async fn rows_of_a_draft_are_read_in_place_among_those_of_its_snapshot() {
        let clock = Arc::new(ManualClock::at(Time::default()));
        let kv = Memory::new(MemorySettings::default(), clock);
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        for key in ["a", "c", "e"] {
            txn.put(b(key), b("below"));
        }
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        let mut draft = SnapshotOverlay::new(kv.snapshot().await.unwrap());
        for key in ["b", "c", "x"] {
            draft.put(b(key), b("own"));
        }
        assert_eq!(draft.get(b"c").await.unwrap(), Some(b("own")));
        assert_eq!(draft.get(b"e").await.unwrap(), Some(b("below")));
        let many = draft.get_many(&[b("a"), b("b"), b("z")]).await.unwrap();
        assert_eq!(many, [Some(b("below")), Some(b("own")), None]);
        let scan = async |options| {
            let rows = draft.scan(&KeyRange::new(b("a"), b("f")), options).await.unwrap();
            rows.iter()
                .map(|(key, value)| format!("{}{}", key.escape_ascii(), value.len()))
                .collect::<Vec<_>>()
        };
        assert_eq!(scan(ScanOptions::first(9)).await, ["a5", "b3", "c3", "e5"]);
        assert_eq!(scan(ScanOptions::first(2).keys_only()).await, ["a0", "b0"]);
        assert_eq!(scan(ScanOptions::last(3)).await, ["e5", "c3", "b3"]);
    }
}
