//! A store for tests and benchmarks.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;
use parking_lot::Mutex;

use crate::FileStore;

/// Files in memory.
#[derive(Debug, Default)]
pub struct MemoryFiles {
    /// The files, which a test may damage.
    pub files: Mutex<BTreeMap<String, Bytes>>,
    reads: AtomicU64,
    /// The spans whose last response was damaged, by file and start; `None` while none are damaged.
    damaged: Mutex<Option<BTreeSet<(String, u64)>>>,
}

impl MemoryFiles {
    /// From now on, flips a bit in every other response for the same bytes, beginning with the first.
    pub fn damage_responses(&self) {
        *self.damaged.lock() = Some(BTreeSet::new());
    }

    fn is_next_damaged(&self, name: &str, start: u64) -> bool {
        let span = (name.to_owned(), start);
        self.damaged.lock().as_mut().is_some_and(|damaged| !damaged.remove(&span) && damaged.insert(span))
    }

    /// Returns the number of reads since the last call.
    pub fn take_reads(&self) -> u64 {
        self.reads.swap(0, Ordering::Relaxed)
    }
}

#[boxed]
impl FileStore for MemoryFiles {
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        let file = self.files.lock().get(name).cloned().unwrap_or_default();
        let bytes = file.slice(file.len().min(span.start as usize)..file.len().min(span.end as usize));
        if bytes.is_empty() || !self.is_next_damaged(name, span.start) {
            return Ok(bytes);
        }
        let mut damaged = bytes.to_vec();
        damaged[bytes.len() / 2] ^= 1;
        Ok(damaged.into())
    }

    async fn write(&self, name: &str, content: Bytes) -> Result<()> {
        self.files.lock().insert(name.to_owned(), content);
        Ok(())
    }

    async fn list(&self) -> Result<Vec<String>> {
        Ok(self.files.lock().keys().cloned().collect())
    }

    async fn delete(&self, names: &[String]) -> Result<()> {
        self.files.lock().retain(|name, _| !names.contains(name));
        Ok(())
    }
}
