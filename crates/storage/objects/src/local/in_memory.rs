//! An in-memory file system.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};

use super::files::{Files, ReadFile, WriteFile};

type Content = Arc<RwLock<Vec<u8>>>;

/// Files in memory. Folders need not be created, and nothing is ever synced.
#[derive(Debug, Default)]
pub(super) struct InMemory {
    files: Mutex<BTreeMap<String, Content>>,
}

#[derive(Debug)]
struct Opened(Content);

impl Files for InMemory {
    fn create_dir(&self, _: &str) -> io::Result<()> {
        Ok(())
    }

    fn create(&self, path: &str) -> io::Result<Box<dyn WriteFile>> {
        let content = Content::default();
        self.files.lock().insert(path.to_owned(), Arc::clone(&content));
        Ok(Box::new(Opened(content)))
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn ReadFile>> {
        let files = self.files.lock();
        let content = files.get(path).ok_or(io::ErrorKind::NotFound)?;
        Ok(Box::new(Opened(Arc::clone(content))))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut files = self.files.lock();
        let content = files.remove(from).ok_or(io::ErrorKind::NotFound)?;
        files.insert(to.to_owned(), content);
        Ok(())
    }

    fn remove(&self, path: &str) -> io::Result<()> {
        self.files.lock().remove(path).map(drop).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let files = self.files.lock();
        let names = files.keys().filter_map(|path| path.strip_prefix(dir)?.strip_prefix('/'));
        Ok(names.filter(|name| !name.contains('/')).map(str::to_owned).collect())
    }

    fn sync_dir(&self, _: &str) -> io::Result<()> {
        Ok(())
    }

    fn create_index(&self, path: &str) -> Result<redb::Database, redb::DatabaseError> {
        self.create(path)?;
        self.open_index(path)
    }

    fn open_index(&self, _: &str) -> Result<redb::Database, redb::DatabaseError> {
        redb::Builder::new().create_with_backend(redb::backends::InMemoryBackend::new())
    }
}

impl WriteFile for Opened {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write().extend_from_slice(bytes);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl ReadFile for Opened {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let content = self.0.read();
        let from = usize::try_from(offset).expect("the file is in memory");
        let found = content.get(from..from + buffer.len()).ok_or(io::ErrorKind::UnexpectedEof)?;
        buffer.copy_from_slice(found);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{Fixture, clock, conformance, conformance_transfers, internal_key};
    use crate::{Buckets, LocalBuckets, LocalStore};

    async fn in_memory() -> Fixture {
        let store = LocalStore::in_memory(clock()).unwrap();
        let buckets = LocalBuckets::new(store, "http://127.0.0.1:1", &internal_key());
        Fixture { store: buckets.bucket("braid.local"), _keep: Box::new(()) }
    }

    conformance!(in_memory);
    conformance_transfers!(in_memory);
}
