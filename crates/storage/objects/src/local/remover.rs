//! The work of the thread that removes content files.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::files::Files;
use super::index::Index;
use super::record::FileId;
use super::sweep::{shards, sweep};

/// Removes files without syncing, and remembers what it takes to make sure that they are gone.
#[derive(Debug)]
pub(super) struct Remover {
    files: Arc<dyn Files>,
    index: Arc<Index>,
    boot: u64,
    stop: Arc<AtomicBool>,
    is_swept: bool,
    /// Files that may be unreferenced and still there, because their removal or the commit that dropped them failed.
    doubtful: BTreeSet<FileId>,
    /// Folders in which a crash could undo a removal.
    unsynced: BTreeSet<String>,
}

impl Remover {
    pub(super) fn new(files: Arc<dyn Files>, index: Arc<Index>, boot: u64, stop: Arc<AtomicBool>) -> Self {
        // An earlier process may have removed files in any folder.
        let unsynced = shards().collect();
        Self { files, index, boot, stop, is_swept: false, doubtful: BTreeSet::new(), unsynced }
    }

    /// Removes the leftovers of earlier processes, unless that has succeeded before.
    pub(super) fn sweep(&mut self) {
        self.is_swept = self.is_swept || sweep(&*self.files, &self.index, self.boot, &self.stop);
    }

    pub(super) fn remove(&mut self, file: FileId) {
        if let Err(error) = self.try_remove(file) {
            tracing::warn!(path = %file.path(), %error, "content file not removed; the next start tries again");
            self.doubt(file);
        }
    }

    pub(super) fn doubt(&mut self, file: FileId) {
        self.doubtful.insert(file);
    }

    /// Repeats the removals that failed, and makes all of them durable.
    pub(super) fn flush(&mut self) -> io::Result<()> {
        self.sweep();
        if !self.is_swept {
            return Err(io::Error::other(
                "cannot remove the files of deleted objects; the log names the folder",
            ));
        }
        while let Some(&file) = self.doubtful.first() {
            if !self.index.read(|snapshot| snapshot.names(file)).map_err(io::Error::other)? {
                self.try_remove(file)?;
            }
            self.doubtful.remove(&file);
        }
        for folder in &self.unsynced {
            self.files.sync_dir(folder)?;
        }
        self.unsynced.clear();
        self.files.sync_dir("tmp")
    }

    /// Removes a file, whether or not it was fully written.
    fn try_remove(&mut self, file: FileId) -> io::Result<()> {
        self.unsynced.insert(file.shard());
        for path in [file.path(), file.temporary_path()] {
            match self.files.remove(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                removed => return removed,
            }
        }
        Ok(())
    }
}
