//! A working copy: a folder, its source, and the index of its files.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use braid_client::Client;
use braid_types::{Clock, Code, CommitId, Error, Random, RefExpression};

use crate::console::Console;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{Meter, refuse_own};
use crate::working_copy::cache::FileCache;
use crate::working_copy::compare::{Comparer, Objects};
use crate::working_copy::disk::{Disk, ignores_case};
use crate::working_copy::durable::Unsynced;
use crate::working_copy::index::{self, Index, Seen};
use crate::working_copy::link::Link;
use crate::working_copy::remote::named;
use crate::working_copy::scan::{Scan, Scanner};
use crate::working_copy::stamp::Stamp;

/// Operation names, recorded in the link while the operation is in progress.
pub(crate) const CLONE: &str = "clone";

/// Time between attempts to lock a folder.
const LOCK_INTERVAL: Duration = Duration::from_millis(50);

/// What a command does with a working copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// It only looks, and does not wait for other commands.
    Read,
    /// It changes the folder or commits it, when no other command does.
    Write,
}

impl Access {
    /// Returns the access of a command that changes the folder unless it is a dry run.
    pub(crate) fn unless_dry(dry_run: bool) -> Self {
        if dry_run { Self::Read } else { Self::Write }
    }
}

/// A working copy. When it is dropped, as on an interrupt, the index is saved.
pub(crate) struct WorkingCopy {
    /// The folder's canonical path.
    pub(crate) folder: PathBuf,
    pub(crate) link: Link,
    pub(crate) index: Index,
    pub(super) client: Client,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) random: Arc<dyn Random>,
    pub(super) file_cache: Option<FileCache>,
    pub(super) ignores_case: bool,
    /// Stamps of files that were just given the data of their rows. Those that have settled when the index is
    /// saved go into it.
    pub(super) written: Vec<(String, Stamp)>,
    pub(super) unsynced: Unsynced,
    /// Whether the index differs from its file.
    pub(super) is_unsaved: bool,
    /// Path of the index file, unless there is no cache or another command has the lock.
    place: Option<PathBuf>,
    _lock: Option<File>,
}

impl WorkingCopy {
    /// Opens the working copy that contains `path`. The index is loaded from the cache, or else rebuilt from
    /// the server.
    ///
    /// # Errors
    /// Those of [`Link::find`], and of the server.
    pub(crate) async fn open(
        path: &Path,
        access: Access,
        session: &mut Session<'_>,
    ) -> Result<Self, Failure> {
        let (folder, _) = Link::find(path)?;
        refuse_own(&folder, "keep a working copy in")?;
        let lock = lock(&folder, access, session.console).await?;
        // The command that had the lock may have moved the link.
        let (folder, link) = Link::find(&folder)?;
        if lock.is_some() {
            // A folder that cannot be written can still be looked at.
            let _ = link.restore_partial_mark(&folder, &*session.random);
        }
        let found = session.cache.as_deref().and_then(|cache| Index::load(&index::place(cache, &folder)));
        let mut copy = Self::new(folder, link, lock, session);
        Box::pin(copy.recover(found, session.console)).await?;
        copy.forget_own_files();
        Ok(copy)
    }

    /// Makes `folder`, given by its canonical path, an unfinished clone. Any files in it count as added.
    pub(crate) async fn create(
        folder: PathBuf,
        link: Link,
        session: &mut Session<'_>,
    ) -> Result<Self, Failure> {
        let lock = lock(&folder, Access::Write, session.console).await?;
        let mut copy = Self::new(folder, link, lock, session);
        copy.index.toward = Some(copy.link.commit);
        // First, since an earlier working copy at this path may have left an index.
        copy.require_saved_index()?;
        copy.write_link()?;
        copy.ignores_case = ignores_case(&copy.folder);
        Ok(copy)
    }

    fn new(folder: PathBuf, link: Link, lock: Option<File>, session: &Session<'_>) -> Self {
        let cache = session.cache.as_deref().filter(|_| lock.is_some());
        Self {
            index: Index::new(&link, &folder),
            client: session.client.clone(),
            clock: session.clock.clone(),
            random: session.random.clone(),
            file_cache: session.file_cache.clone(),
            ignores_case: ignores_case(&folder),
            written: Vec::new(),
            unsynced: Unsynced::default(),
            is_unsaved: false,
            place: cache.map(|cache| index::place(cache, &folder)),
            _lock: lock,
            folder,
            link,
        }
    }

    /// Returns whether the clone is unfinished.
    pub(crate) fn is_cloning(&self) -> bool {
        self.link.unfinished == CLONE
    }

    /// Returns whether the folder is between two commits.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.index.toward.is_some() || !matches!(self.link.unfinished.as_str(), "" | "commit")
    }

    /// Returns the reason why the folder is between two commits, and the way out.
    pub(crate) fn way_out(&self) -> Option<String> {
        match self.link.unfinished.as_str() {
            "" if self.index.toward.is_none() => None,
            "" => Some("the folder is behind its link file: `braid pull` updates it".to_owned()),
            operation => Some(format!("the last {operation} was interrupted: `braid pull` finishes it")),
        }
    }

    /// Returns the commit that the folder's source is at.
    pub(crate) async fn newest(&self) -> Result<CommitId, Failure> {
        match self.link.source.newest(&self.client).await {
            Err(error) if error.code() == Code::RefNotFound => {
                let message = format!("{}: `braid checkout BRANCH` follows another ref", error.message());
                Err(Error::new(error.code(), error.subject(), message).into())
            }
            newest => Ok(newest?),
        }
    }

    /// Compares the folder with the rows.
    pub(crate) async fn scan(&mut self, console: &mut Console) -> Result<Scan, Failure> {
        let commits = [Some(self.link.commit), self.index.toward];
        let references = commits.iter().flatten().map(named).collect::<Result<_, _>>()?;
        let objects = Objects { client: &self.client, source: &self.link.source, references };
        let scanner = Scanner {
            folder: &self.folder,
            ignores_case: self.ignores_case,
            comparer: Comparer::new(&self.folder, Some(objects)),
            now: self.clock.now(),
        };
        let meter = |bytes| Meter::start(console, Some(bytes));
        Box::pin(scanner.scan(&mut self.index.rows, &mut self.is_unsaved, meter)).await
    }

    /// Returns a comparer of the folder's files with the objects at `reference`.
    pub(super) fn comparer(&self, reference: RefExpression) -> Comparer<'_> {
        let objects =
            Objects { client: &self.client, source: &self.link.source, references: vec![reference] };
        Comparer::new(&self.folder, Some(objects))
    }

    pub(super) fn disk(&self) -> Disk<'_> {
        Disk::new(&self.folder, self.ignores_case)
    }

    pub(super) fn write_link(&self) -> Result<(), Failure> {
        self.link.write(&self.folder, &*self.random)
    }

    /// Saves the index. Errors are ignored: without an index, no file is taken for unchanged that is not.
    pub(super) fn save_index(&mut self) {
        let _ = self.write_index();
    }

    /// Saves the index before steps that, after an interrupt, only it can tell from the user's changes.
    pub(super) fn require_saved_index(&mut self) -> Result<(), Failure> {
        let (Err(error), Some(place)) = (self.write_index(), self.place.clone()) else { return Ok(()) };
        // The steps of a clone follow from its link, unless an older index is there to contradict it.
        if self.is_cloning() && (fs::remove_file(&place).is_ok() || File::open(&place).is_err()) {
            self.place = None;
            return Ok(());
        }
        Err(Failure::Unfit(format!(
            "no file was changed, because the folder's index cannot be saved in '{}': {error}. Make room there, or set \
             XDG_CACHE_HOME to a folder that you can write",
            place.parent().unwrap_or(&place).display()
        )))
    }

    /// Waits until the files that were written and deleted are so on the disk.
    pub(super) fn sync_files(&mut self) -> Result<(), Failure> {
        self.unsynced.sync(&self.folder).map_err(Failure::local(format!("write '{}'", self.folder.display())))
    }

    pub(super) fn write_index(&mut self) -> io::Result<()> {
        self.is_unsaved = false;
        self.unsynced.sync(&self.folder)?;
        let now = self.clock.now();
        for (path, stamp) in self.written.drain(..).filter(|(_, stamp)| stamp.is_settled(now)) {
            if let Some(row) = self.index.rows.get_mut(&path) {
                row.seen = Some(Seen { stamp, is_same: true });
            }
        }
        self.place.as_ref().map_or(Ok(()), |place| self.index.save(place, &*self.random))
    }
}

impl Drop for WorkingCopy {
    fn drop(&mut self) {
        if self.is_unsaved {
            self.save_index();
        }
    }
}

/// Locks the folder until the file is closed. Returns `None` to a reader if another command has the lock.
async fn lock(folder: &Path, access: Access, console: &mut Console) -> Result<Option<File>, Failure> {
    let file = File::open(folder).map_err(Failure::local(format!("open '{}'", folder.display())))?;
    // Any other error comes from a file system without locks, where commands run without them.
    let is_taken = || matches!(file.try_lock(), Err(TryLockError::WouldBlock));
    if is_taken() {
        if access == Access::Read {
            return Ok(None);
        }
        console.note(format_args!("waiting for another command in '{}'", folder.display()));
        while is_taken() {
            tokio::time::sleep(LOCK_INTERVAL).await;
        }
    }
    Ok(Some(file))
}
