//! Deferred removal of content files. One thread removes a file once it is unreferenced and no longer read.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::sync::mpsc;
use std::thread::JoinHandle;

use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::change::BucketAndKey;
use super::record::FileId;
use super::remover::Remover;

/// Tracks the content files that are being read, and owns the removal thread.
#[derive(Debug)]
pub(super) struct Pins {
    read: Mutex<HashMap<FileId, Pin>>,
    remover: Mutex<Option<mpsc::Sender<Job>>>,
}

/// A job for the removal thread. Jobs run in order.
#[derive(Debug)]
enum Job {
    Remove(FileId),
    /// Remember a file that may be unreferenced.
    Doubt(FileId),
    /// Make sure of all earlier removals.
    Flush(oneshot::Sender<io::Result<()>>),
    /// Signal that all earlier jobs are done.
    Tell(oneshot::Sender<()>),
}

#[derive(Debug, Default)]
struct Pin {
    readers: usize,
    /// Set once the file is unreferenced, to the place whose content it was.
    doomed: Option<BucketAndKey>,
}

/// Keeps content files from being removed.
#[derive(Debug)]
pub(super) struct Pinned {
    pins: Arc<Pins>,
    files: Vec<FileId>,
}

/// Guard for a content file that no object references yet. Removes the file on drop, unless it is kept.
#[derive(Debug)]
pub(super) struct FileGuard {
    pins: Arc<Pins>,
    file: FileId,
    keep: bool,
}

impl Pins {
    /// Starts the thread that removes files; it first sweeps.
    pub(super) fn start(mut remover: Remover) -> io::Result<(Arc<Self>, JoinHandle<()>)> {
        let (sender, jobs) = mpsc::channel();
        let thread = std::thread::Builder::new().name("objects-remover".to_owned()).spawn(move || {
            remover.sweep();
            for job in jobs {
                match job {
                    Job::Remove(file) => remover.remove(file),
                    Job::Doubt(file) => remover.doubt(file),
                    Job::Flush(done) => drop(done.send(remover.flush())),
                    // The receiver may be gone.
                    Job::Tell(done) => drop(done.send(())),
                }
            }
        })?;
        Ok((Arc::new(Self { read: Mutex::default(), remover: Mutex::new(Some(sender)) }), thread))
    }

    /// Runs `look` on the index and pins the files that it returns, before any of them can be removed.
    pub(super) fn pin<T, E>(
        self: &Arc<Self>,
        look: impl FnOnce() -> Result<(T, Vec<FileId>), E>,
    ) -> Result<(T, Pinned), E> {
        let mut read = self.read.lock();
        let (found, files) = look()?;
        for file in &files {
            read.entry(*file).or_default().readers += 1;
        }
        drop(read);
        Ok((found, Pinned { pins: Arc::clone(self), files }))
    }

    /// Removes files as soon as they have no readers. The index must no longer reference them.
    pub(super) fn doom<'p>(&self, dropped: impl Iterator<Item = (&'p BucketAndKey, Vec<FileId>)>) {
        let mut read = self.read.lock();
        for (place, files) in dropped {
            for file in files {
                match read.get_mut(&file) {
                    Some(pin) => pin.doomed = Some(place.clone()),
                    None => self.remove(file),
                }
            }
        }
    }

    /// Removes the unreferenced files of these keys without waiting for their readers, which may then fail.
    pub(super) fn evict(&self, bucket: &str, keys: &[String]) {
        for (file, pin) in &mut *self.read.lock() {
            if pin.doomed.take_if(|place| place.bucket == bucket && keys.contains(&place.key)).is_some() {
                self.remove(*file);
            }
        }
    }

    /// Takes note of files that were dropped by a commit with an unknown outcome.
    pub(super) fn doubt(&self, files: impl Iterator<Item = FileId>) {
        for file in files {
            self.send(Job::Doubt(file));
        }
    }

    /// Like [`Self::settled`], but fails unless the files are gone for good.
    pub(super) async fn flush(&self) -> io::Result<()> {
        let (done, told) = oneshot::channel();
        self.send(Job::Flush(done));
        told.await.map_err(io::Error::other)?
    }

    /// Returns a guard for a file that is about to be created.
    pub(super) fn guard(self: &Arc<Self>, file: FileId) -> FileGuard {
        FileGuard { pins: Arc::clone(self), file, keep: false }
    }

    /// Waits until the sweep has finished and all files that are removable by now have been removed.
    pub(super) async fn settled(&self) {
        let (done, told) = oneshot::channel();
        self.send(Job::Tell(done));
        // An error means that the thread has exited and removes no more files.
        let _ = told.await;
    }

    /// Stops the thread once it has finished its queued jobs.
    pub(super) fn close(&self) {
        *self.remover.lock() = None;
    }

    fn unpin(&self, file: FileId) {
        let mut read = self.read.lock();
        let pin = read.get_mut(&file).expect("a pinned file is in the table");
        pin.readers -= 1;
        if pin.readers > 0 {
            return;
        }
        if read.remove(&file).is_some_and(|pin| pin.doomed.is_some()) {
            self.remove(file);
        }
    }

    fn remove(&self, file: FileId) {
        self.send(Job::Remove(file));
    }

    fn send(&self, job: Job) {
        if let Some(remover) = &*self.remover.lock() {
            // If the thread has stopped, the next start removes the file.
            let _ = remover.send(job);
        }
    }
}

impl Drop for Pinned {
    fn drop(&mut self) {
        for file in self.files.drain(..) {
            self.pins.unpin(file);
        }
    }
}

impl FileGuard {
    /// Keeps the file.
    pub(super) fn keep(mut self) {
        self.keep = true;
    }
}

impl Drop for FileGuard {
    fn drop(&mut self) {
        if !self.keep {
            self.pins.remove(self.file);
        }
    }
}
