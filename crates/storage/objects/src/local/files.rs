//! The store's file system operations, as a trait so that tests can discard unsynced data.

use std::fmt::Debug;
use std::io;

/// A folder. Paths are relative to it, with `/` between their parts; the empty path is the folder itself.
///
/// A crash may undo a write until the file is synced, and a creation, rename or removal until the parent
/// folder is synced.
pub(crate) trait Files: Send + Sync + Debug + 'static {
    /// Creates a folder unless it exists.
    fn create_dir(&self, dir: &str) -> io::Result<()>;

    /// Creates a file, which must not exist.
    fn create(&self, path: &str) -> io::Result<Box<dyn WriteFile>>;

    /// Opens a file for reading.
    fn open(&self, path: &str) -> io::Result<Box<dyn ReadFile>>;

    /// Renames a file, replacing any file at `to`.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Removes a file.
    fn remove(&self, path: &str) -> io::Result<()>;

    /// Returns the names in a folder, in no particular order.
    fn list(&self, dir: &str) -> io::Result<Vec<String>>;

    /// Makes the names in a folder durable.
    fn sync_dir(&self, dir: &str) -> io::Result<()>;

    /// Opens or creates the index database. It must not be open already.
    fn open_index(&self, path: &str) -> Result<redb::Database, redb::DatabaseError>;

    /// Creates an empty database that is to replace the index. It can be renamed while it is open.
    fn create_index(&self, path: &str) -> Result<redb::Database, redb::DatabaseError>;
}

/// A file being written.
pub(crate) trait WriteFile: Send + Debug {
    /// Appends all of `bytes`.
    fn write(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// Makes the written data durable.
    fn sync(&mut self) -> io::Result<()>;
}

/// A file being read. It can be read to its end even if it is removed meanwhile.
pub(crate) trait ReadFile: Send + Sync + Debug {
    /// Fills `buffer` from `offset` on, or fails with [`io::ErrorKind::UnexpectedEof`].
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
}
