//! The real disk.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use braid_resources::memory_budget::{CacheKind, budget};

use super::files::{Files, ReadFile, WriteFile};
use super::sweep::shards;

/// A folder on a disk.
#[derive(Debug)]
pub(super) struct DiskFiles {
    root: PathBuf,
}

impl DiskFiles {
    /// Opens the folder `root`, creating it if needed.
    pub(super) fn open(root: &Path) -> io::Result<Self> {
        let missing: Vec<&Path> = root.ancestors().take_while(|dir| !dir.exists()).collect();
        fs::create_dir_all(root)?;
        for dir in missing {
            sync_folder(parent(dir))?;
        }
        Ok(Self { root: root.to_owned() })
    }

    /// Refuses to begin an index beside content files, which later starts would remove as unreferenced.
    fn check_not_lost(&self, index: &Path) -> io::Result<()> {
        let is_there = index.try_exists()? && fs::metadata(index)?.len() > 0;
        if is_there {
            return Ok(());
        }
        for shard in shards() {
            if !self.list(&shard)?.is_empty() {
                return Err(io::Error::other(format!(
                    "'{}' is missing or empty, but its objects are there: restore it, or move '{}' away to start without them",
                    index.display(),
                    self.root.display()
                )));
            }
        }
        Ok(())
    }

    fn path(&self, path: &str) -> PathBuf {
        if path.is_empty() { self.root.clone() } else { self.root.join(path) }
    }
}

fn parent(dir: &Path) -> &Path {
    match dir.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

fn sync_folder(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

impl Files for DiskFiles {
    fn create_dir(&self, dir: &str) -> io::Result<()> {
        match fs::create_dir(self.path(dir)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            other => other,
        }
    }

    fn create(&self, path: &str) -> io::Result<Box<dyn WriteFile>> {
        Ok(Box::new(File::create_new(self.path(path))?))
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn ReadFile>> {
        Ok(Box::new(File::open(self.path(path))?))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path(from), self.path(to))
    }

    fn remove(&self, path: &str) -> io::Result<()> {
        fs::remove_file(self.path(path))
    }

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(self.path(dir))? {
            names.extend(entry?.file_name().into_string());
        }
        Ok(names)
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        sync_folder(&self.path(dir))
    }

    fn open_index(&self, path: &str) -> Result<redb::Database, redb::DatabaseError> {
        self.check_not_lost(&self.path(path))?;
        self.create_index(path)
    }

    fn create_index(&self, path: &str) -> Result<redb::Database, redb::DatabaseError> {
        redb::Builder::new()
            .set_cache_size(budget().cache_bytes(CacheKind::ObjectIndex) as usize)
            .create(self.path(path))
    }
}

impl WriteFile for File {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.write_all(bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}

impl ReadFile for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.read_exact_at(buffer, offset)
    }
}
