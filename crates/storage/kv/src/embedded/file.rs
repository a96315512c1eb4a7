//! The store's files on a file system.
//!
//! redb does not create a database atomically: a crash during creation leaves a file that it can never open.
//! A new store is therefore created under another name, synced, and renamed.

use super::compaction::Folder;
use super::format::{self, failure};
use super::shared::Length;
use crate::KvError;
use braid_types::Random;
use redb::{StorageBackend, backends::FileBackend};
use std::{
    fs::{self, File, OpenOptions},
    io,
    os::unix::fs::{MetadataExt, fchown},
    path::{Path, PathBuf},
    sync::Arc,
};

/// Opens the store in the file `path`, creating it if necessary.
pub(super) fn open(path: &Path, random: &dyn Random) -> Result<FileBackend, KvError> {
    let directory = open_directory(path).map_err(|error| storage("open the directory", &error))?;
    if !exists(path).map_err(|error| storage("open the file", &error))? {
        // If two callers create the same store, one waits here and then finds it.
        directory.lock().map_err(|error| storage("lock the directory", &error))?;
        if !exists(path).map_err(|error| storage("open the file", &error))? {
            make(path, random)?;
        }
        directory.unlock().map_err(|error| storage("unlock the directory", &error))?;
    }
    // Also if the file existed: its creator may have crashed before this sync.
    directory.sync_all().map_err(|error| storage("sync the directory", &error))?;
    let file = OpenOptions::new().read(true).write(true).open(path);
    let file = file.map_err(|error| storage("open the file", &error))?;
    FileBackend::new(file).map_err(|error| format::open_error(error, &path.display()))
}

/// Opens the write-ahead log of the store in the file `path`, or creates an empty one.
pub(super) fn open_log(path: &Path) -> Result<FileBackend, KvError> {
    let path = log_name(path);
    let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&path);
    let file = file.map_err(|error| storage("open the write-ahead log", &error))?;
    let synced = open_directory(&path).and_then(|directory| directory.sync_all());
    synced.map_err(|error| storage("sync the directory", &error))?;
    FileBackend::new(file).map_err(|error| format::open_error(error, &path.display()))
}

/// Returns the name of the write-ahead log.
pub(super) fn log_name(path: &Path) -> PathBuf {
    path.with_added_extension("log")
}

/// Returns a function that reads the length of the file `path`, or 0 on failure.
pub(super) fn length_of(path: &Path) -> Length {
    let path = path.to_owned();
    Box::new(move || fs::metadata(&path).map_or(0, |metadata| metadata.len()))
}

fn open_directory(path: &Path) -> io::Result<File> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(directory.unwrap_or(Path::new(".")))
}

/// An empty file counts as missing: redb would start creating a database in it.
fn exists(path: &Path) -> io::Result<bool> {
    match fs::metadata(path) {
        Ok(metadata) => Ok(metadata.len() > 0),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

fn make(path: &Path, random: &dyn Random) -> Result<(), KvError> {
    // The log is created after the file.
    let log = log_name(path);
    if exists(&log).map_err(|error| storage("open the write-ahead log", &error))? {
        let what = format!(
            "'{}' is missing or empty, but its write-ahead log is there: restore both from one backup, or remove '{}' \
             to start with an empty store",
            path.display(),
            log.display()
        );
        return Err(KvError::Corrupted { what });
    }
    let new = name_while_new(path);
    let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&new);
    let file = file.map_err(|error| storage("make the file", &error))?;
    let kept = file.try_clone().map_err(|error| storage("make the file", &error))?;
    let database = FileBackend::new(file).and_then(|file| redb::Builder::new().create_with_backend(file));
    let database = database.map_err(|error| failure("make the file", error))?;
    format::prepare(&database, random)?;
    drop(database);
    kept.sync_all().map_err(|error| storage("sync the file", &error))?;
    fs::rename(&new, path).map_err(|error| storage("name the file", &error))
}

/// Returns the file's temporary name during creation or compaction.
pub(super) fn name_while_new(path: &Path) -> PathBuf {
    path.with_added_extension("new")
}

/// Returns the name of the file by which an operator accepts the loss of commits, for one start.
pub(super) fn consent_name(path: &Path) -> PathBuf {
    path.with_added_extension("accept-loss")
}

/// Durably removes the file of [`consent_name`].
pub(super) fn remove_consent(path: &Path) -> Result<(), KvError> {
    let removed = fs::remove_file(consent_name(path)).and_then(|()| open_directory(path)?.sync_all());
    removed.map_err(|error| storage("remove the file that accepts a loss", &error))
}

/// The folder of the store's file with this path.
pub(super) struct FolderOf(PathBuf);

impl FolderOf {
    /// Follows links, so that a compacted file stays on its disk.
    pub(super) fn new(path: &Path) -> Result<Self, KvError> {
        fs::canonicalize(path).map(Self).map_err(|error| storage("open the file", &error))
    }
}

impl Folder for FolderOf {
    fn length(&self) -> u64 {
        length_of(&self.0)()
    }

    fn create_copy(&self) -> Result<Arc<dyn StorageBackend>, redb::Error> {
        let file = File::create_new(name_while_new(&self.0))?;
        let original = fs::metadata(&self.0)?;
        // Only root may give a file away; any other user can go on using the copy.
        let _ = fchown(&file, Some(original.uid()), Some(original.gid()));
        file.set_permissions(original.permissions())?;
        Ok(Arc::new(FileBackend::new(file)?))
    }

    fn rename_copy(&self) -> io::Result<()> {
        fs::rename(name_while_new(&self.0), &self.0)
    }

    fn sync(&self) -> io::Result<()> {
        open_directory(&self.0)?.sync_all()
    }

    fn remove_copy(&self) -> bool {
        fs::remove_file(name_while_new(&self.0)).is_ok()
    }
}

fn storage(operation: &'static str, error: &io::Error) -> KvError {
    KvError::Storage { operation, cause: error.to_string() }
}
