//! The ranges of a test's repositories, in memory.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_files::FileStore;
use braid_files::testing::MemoryFiles;
use braid_sstable::Table;
use braid_tree::{FileId, Metarange, RangeStore, TreeError, open_range};
use braid_types::{Clock, Code, Error, ManualClock, MetarangeId, Random, RangeId, Result, Time};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::{Counters, Fuse, Step, dead};
use crate::model::refs_dump::RefsManifest;
use crate::ports::owner_file::OwnerStore;
use crate::ports::storage::{Folder, Storage};

pub struct TestStorage(pub Arc<TestRanges>, pub Arc<ManualClock>);

#[boxed]
impl Storage for TestStorage {
    async fn claim(&self, _namespace: &str) -> Result<()> {
        Ok(())
    }

    async fn backups(&self, place: &str) -> Result<Option<Vec<crate::record::backup::BackupRecord>>> {
        match place {
            "s3://denied" => Err(Error::new(Code::PermissionDenied, place, "access is denied")),
            _ => Ok(None),
        }
    }

    async fn take_over(&self, _namespace: &str) -> Result<()> {
        Ok(())
    }

    fn owners(&self) -> Option<&dyn OwnerStore> {
        Some(self)
    }

    async fn put_refs_manifest(&self, _namespace: &str, manifest: &RefsManifest) -> Result<()> {
        let step = self.0.fuse.burn();
        if step != Step::Dead {
            *self.0.manifest.lock() = Some(*manifest);
        }
        if step == Step::Alive { Ok(()) } else { Err(dead().into()) }
    }

    async fn refs_manifest(&self, _namespace: &str) -> Result<Option<RefsManifest>> {
        match self.0.fuse.burn() {
            Step::Alive => Ok(*self.0.manifest.lock()),
            _ => Err(dead().into()),
        }
    }

    async fn now(&self, _namespace: &str, _: &dyn Random) -> Result<Option<Time>> {
        Ok(Some(self.1.now()))
    }

    async fn ranges(&self, _namespace: &str) -> Result<Arc<dyn RangeStore>> {
        Ok(self.0.clone())
    }

    async fn fast_ranges(&self, _namespace: &str) -> Result<Option<Arc<dyn RangeStore>>> {
        Ok(self.0.is_fast.load(Ordering::SeqCst).then(|| self.0.clone() as Arc<dyn RangeStore>))
    }

    async fn make_durable(&self, namespace: &str, files: &[FileId]) -> Result<()> {
        if self.0.is_fast.load(Ordering::SeqCst) {
            let store = self.ranges(namespace).await?;
            for file in files {
                store.file(*file).await?;
            }
        }
        Ok(())
    }

    fn files(&self, _namespace: &str, folder: Folder) -> Result<Arc<dyn FileStore>> {
        Ok(Arc::new(TestFiles { files: self.0.folder(folder), fuse: Arc::clone(&self.0.fuse) }))
    }
}

#[boxed]
impl OwnerStore for TestStorage {
    fn installation(&self) -> &str {
        "test"
    }

    async fn foreign_holder(&self, namespace: &str) -> Result<Option<Error>> {
        self.0.marker.reads.fetch_add(1, Ordering::Relaxed);
        match *self.0.marker.fault.lock() {
            None => Ok(None),
            Some(Code::NamespaceInUse) => Ok(Some(Error::new(Code::NamespaceInUse, namespace, "it is held"))),
            Some(code) => Err(Error::new(code, namespace, "the marker cannot be read")),
        }
    }

    async fn read_owner(&self, location: &str, key: &str) -> Result<Option<Bytes>> {
        let content = self.0.owners.read(&format!("{location}/{key}"), 0..1024).await?;
        Ok((!content.is_empty()).then_some(content))
    }

    async fn write_owner(&self, location: &str, key: &str, content: Bytes) -> Result<()> {
        self.0.owners.write(&format!("{location}/{key}"), content).await
    }
}

pub struct TestFiles {
    pub files: Arc<MemoryFiles>,
    pub fuse: Arc<Fuse>,
}

impl TestFiles {
    pub fn alive(&self) -> Result<&MemoryFiles> {
        self.fuse.step().map(|()| &*self.files)
    }
}

#[boxed]
impl FileStore for TestFiles {
    async fn read(&self, name: &str, span: Range<u64>) -> Result<Bytes> {
        self.alive()?.read(name, span).await
    }

    async fn write(&self, name: &str, content: Bytes) -> Result<()> {
        self.alive()?.write(name, content).await
    }

    async fn list(&self) -> Result<Vec<String>> {
        self.alive()?.list().await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn delete(&self, names: &[String]) -> Result<()> {
        self.alive()?.delete(names).await
    }
}

/// The file that names the holder of a namespace.
#[derive(Default)]
pub struct Marker {
    pub reads: AtomicUsize,
    /// `NamespaceInUse` if it names another installation, or the error of reading it.
    pub fault: Mutex<Option<Code>>,
}

pub struct TestRanges {
    /// Reads and writes of ranges wait until its sender is dropped.
    pub gate: Mutex<Option<watch::Receiver<()>>>,
    /// Number of writes of metaranges that are still to fail with a transient error.
    pub failures: Mutex<u32>,
    pub marker: Marker,
    /// Whether commits are published before their files count as durable.
    pub is_fast: AtomicBool,
    pub files: Mutex<HashMap<[u8; 32], Bytes>>,
    pub manifest: Mutex<Option<RefsManifest>>,
    pub owners: MemoryFiles,
    pub folders: Mutex<HashMap<Folder, Arc<MemoryFiles>>>,
    pub fuse: Arc<Fuse>,
    pub counters: Arc<Counters>,
}

impl TestRanges {
    pub fn remove(&self, id: &[u8; 32]) {
        self.files.lock().remove(id);
    }

    pub fn folder(&self, folder: Folder) -> Arc<MemoryFiles> {
        Arc::clone(self.folders.lock().entry(folder).or_default())
    }

    pub fn lose_everything(&self) {
        self.files.lock().clear();
    }

    /// The ids of all files.
    pub fn ids(&self) -> Vec<[u8; 32]> {
        self.files.lock().keys().copied().collect()
    }

    /// Modifies a file. An empty result removes it.
    pub fn damage(&self, id: &[u8; 32], damage: impl FnOnce(&mut Vec<u8>)) {
        let mut files = self.files.lock();
        let mut file = files[id].to_vec();
        damage(&mut file);
        match file.is_empty() {
            true => files.remove(id),
            false => files.insert(*id, file.into()),
        };
    }

    /// Returns a file's bytes.
    pub fn bytes(&self, id: &[u8; 32]) -> Bytes {
        self.files.lock()[id].clone()
    }

    /// Stores any bytes under an id.
    pub fn set(&self, id: [u8; 32], file: Bytes) {
        self.files.lock().insert(id, file);
    }

    pub async fn pass_gate(&self) {
        let gate = self.gate.lock().clone();
        if let Some(mut gate) = gate {
            gate.changed().await.unwrap_err();
        }
    }

    pub fn stored(&self, id: &[u8; 32], file: FileId) -> Result<Bytes, TreeError> {
        self.burn(file)?;
        self.files.lock().get(id).cloned().ok_or(TreeError::Missing { file })
    }

    pub fn put(&self, id: [u8; 32], file: FileId, bytes: Bytes) -> Result<(), TreeError> {
        self.counters.puts.fetch_add(1, Ordering::Relaxed);
        let step = self.fuse.burn();
        if step != Step::Dead {
            self.files.lock().insert(id, bytes);
        }
        if step == Step::Alive { Ok(()) } else { Err(store_dead(file)) }
    }

    pub fn burn(&self, file: FileId) -> Result<(), TreeError> {
        if self.fuse.burn() == Step::Alive { Ok(()) } else { Err(store_dead(file)) }
    }
}

pub fn store_dead(file: FileId) -> TreeError {
    TreeError::Store { file, code: Code::Unavailable, reason: "the process is dead".into() }
}

#[boxed]
impl RangeStore for TestRanges {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        self.pass_gate().await;
        self.counters.ranges.fetch_add(1, Ordering::Relaxed);
        open_range(id, self.stored(id.as_bytes(), FileId::Range(*id))?)
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        self.counters.metaranges.fetch_add(1, Ordering::Relaxed);
        Metarange::decode(id, self.stored(id.as_bytes(), FileId::Metarange(*id))?).map(Arc::new)
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        match file {
            FileId::Range(id) => self.stored(id.as_bytes(), file),
            FileId::Metarange(id) => self.stored(id.as_bytes(), file),
        }
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.pass_gate().await;
        self.put(*id.as_bytes(), FileId::Range(*id), file)
    }

    async fn put_metarange(&self, id: &MetarangeId, file: Bytes, _: Arc<Metarange>) -> Result<(), TreeError> {
        let mut failures = self.failures.lock();
        if *failures > 0 {
            *failures -= 1;
            return Err(store_dead(FileId::Metarange(*id)));
        }
        self.put(*id.as_bytes(), FileId::Metarange(*id), file)
    }
}
