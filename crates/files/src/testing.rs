//! A store for tests and benchmarks.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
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
}

impl MemoryFiles {
    /// Returns the number of reads since the last call.
    pub fn take_reads(&self) -> u64 {
        self.reads.swap(0, Ordering::Relaxed)
    }
}

#[async_trait]
impl FileStore for MemoryFiles {
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        let file = self.files.lock().get(name).cloned().unwrap_or_default();
        Ok(file.slice(file.len().min(span.start as usize)..file.len().min(span.end as usize)))
    }

    async fn write(&self, name: &str, content: Bytes) -> Result<()> {
        self.files.lock().insert(name.to_owned(), content);
        Ok(())
    }

    async fn list(&self) -> Result<Vec<String>> {
        Ok(self.files.lock().keys().cloned().collect())
    }

    async fn delete(&self, name: &str) -> Result<()> {
        self.files.lock().remove(name);
        Ok(())
    }
}
