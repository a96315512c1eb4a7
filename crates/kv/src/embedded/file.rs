//! Atomic creation of the store's file.
//!
//! redb does not create a database atomically: a crash during creation leaves a file that it can never open.
//! A new store is therefore created under another name, synced, and renamed.

use super::format::{self, failure};
use super::shared::Length;
use crate::KvError;
use braid_types::Random;
use redb::backends::FileBackend;
use std::{
    fs::{self, File, OpenOptions},
    io,
    path::{Path, PathBuf},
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
    let new = name_while_new(path);
    let file = OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&new);
    let file = file.map_err(|error| storage("make the file", &error))?;
    let kept = file.try_clone().map_err(|error| storage("make the file", &error))?;
    let database = redb::Builder::new().create_file(file);
    let database = database.map_err(|error| failure("make the file", error))?;
    format::prepare(&database, random)?;
    drop(database);
    kept.sync_all().map_err(|error| storage("sync the file", &error))?;
    fs::rename(&new, path).map_err(|error| storage("name the file", &error))
}

/// Returns the file's temporary name during creation.
pub(super) fn name_while_new(path: &Path) -> PathBuf {
    path.with_added_extension("new")
}

fn storage(operation: &'static str, error: &io::Error) -> KvError {
    KvError::Storage { operation, cause: error.to_string() }
}
