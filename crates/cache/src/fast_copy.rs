//! A fast copy of a namespace's files in front of the durable store. It may be lost, incomplete or corrupt at
//! any time; that only costs time.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use braid_objects::{ByteRange, ObjectError, ObjectStore, PutOptions};
use bytes::Bytes;
use futures::future::{Either, select};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::sleep;

use crate::health::Health;
use crate::outcome::Outcome;

/// Name of the metric that counts reads.
const READS: &str = "express_reads_total";

/// Time that a read waits for the copy before it also queries the durable store.
const READ_TIMEOUT: Duration = Duration::from_millis(250);

/// Maximum number of concurrent background writes to the copy. Further files are skipped until they are read.
const WRITTEN_AT_ONCE: usize = 64;

/// The copy of one namespace.
#[derive(Debug, Clone)]
pub struct FastCopy {
    namespace: Arc<str>,
    store: Arc<dyn ObjectStore>,
    shared: Arc<CopyState>,
}

/// State shared by the copies of all namespaces, which are in one bucket.
#[derive(Debug)]
pub struct CopyState {
    health: Health,
    places: Arc<Semaphore>,
    /// Files that are being written, by namespace and key.
    under_way: Mutex<HashSet<(Arc<str>, String)>>,
}

impl Default for CopyState {
    fn default() -> Self {
        let places = Arc::new(Semaphore::new(WRITTEN_AT_ONCE));
        Self { health: Health::default(), places, under_way: Mutex::default() }
    }
}

impl FastCopy {
    /// Creates the copy of `namespace` in `store`.
    pub fn new(namespace: impl Into<Arc<str>>, store: Arc<dyn ObjectStore>, shared: Arc<CopyState>) -> Self {
        Self { namespace: namespace.into(), store, shared }
    }

    /// Reads a file from the copy, or from `durable` if the copy lacks it, fails or is slow.
    pub(crate) async fn read(
        &self,
        durable: &Arc<dyn ObjectStore>,
        key: &str,
        range: Option<ByteRange>,
    ) -> Result<Bytes, ObjectError> {
        let health = &self.shared.health;
        if !health.is_good() {
            Outcome::Skipped.count(READS);
            return match durable.get(key, range).await {
                // The file may not have been copied to the durable store yet.
                Err(ObjectError::NotFound { .. }) => self.store.get(key, range).await,
                other => other,
            };
        }
        let copy = match select(self.store.get(key, range), Box::pin(sleep(READ_TIMEOUT))).await {
            Either::Left((answer, _)) => answer,
            Either::Right(((), copy)) => return self.race(copy, durable.get(key, range)).await,
        };
        match copy {
            Ok(bytes) => {
                health.succeeded();
                Outcome::Found.count(READS);
                Ok(bytes)
            }
            Err(ObjectError::NotFound { .. }) => {
                health.succeeded();
                Outcome::Missing.count(READS);
                let bytes = durable.get(key, range).await?;
                self.fill(durable, key, range.is_none().then(|| bytes.clone()));
                Ok(bytes)
            }
            Err(error) => {
                tracing::debug!(key, %error, "the fast copy failed");
                health.failed();
                Outcome::Failed.count(READS);
                unless_missing(durable.get(key, range).await, error)
            }
        }
    }

    /// Waits for the first store to respond.
    async fn race(
        &self,
        copy: impl Future<Output = Result<Bytes, ObjectError>> + Unpin,
        durable: impl Future<Output = Result<Bytes, ObjectError>> + Unpin,
    ) -> Result<Bytes, ObjectError> {
        Outcome::Slow.count(READS);
        match select(copy, durable).await {
            Either::Left((Ok(bytes), _)) => {
                self.shared.health.succeeded();
                Ok(bytes)
            }
            Either::Left((Err(error), durable)) => {
                self.shared.health.failed();
                unless_missing(durable.await, error)
            }
            Either::Right((Err(ObjectError::NotFound { .. }), copy)) => copy.await,
            Either::Right((answer, _)) => {
                self.shared.health.failed();
                answer
            }
        }
    }

    /// Writes a file in the background, replacing any existing one. Reads the content from `durable` if
    /// `content` is `None`.
    pub(crate) fn fill(&self, durable: &Arc<dyn ObjectStore>, key: &str, content: Option<Bytes>) {
        let Some(writing) = self.begin(key) else { return };
        let (copy, durable, key) = (self.clone(), Arc::clone(durable), key.to_owned());
        tokio::spawn(async move {
            let _writing = writing;
            let content = match content {
                Some(content) => Ok(content),
                None => durable.get(&key, None).await,
            };
            match content {
                // `write` records the outcome.
                Ok(content) => drop(copy.write(&key, content).await),
                Err(error) => tracing::debug!(key, %error, "cannot read a file to copy it"),
            }
        });
    }

    /// Writes a file, replacing any existing one.
    pub(crate) async fn write(&self, key: &str, content: Bytes) -> Result<(), ObjectError> {
        let written = self.store.put(key, content, PutOptions::default()).await.map(|_| ());
        let outcome = if written.is_ok() { "written" } else { "failed" };
        metrics::counter!("express_writes_total", "outcome" => outcome).increment(1);
        match &written {
            Ok(()) => self.shared.health.succeeded(),
            Err(error) => {
                tracing::debug!(key, %error, "a file was not copied; it will be copied on its next read");
                self.shared.health.failed();
            }
        }
        written
    }

    /// Reads a whole file from the copy only.
    pub(crate) async fn get(&self, key: &str) -> Result<Bytes, ObjectError> {
        self.store.get(key, None).await
    }

    /// Returns whether the copy accepts writes.
    pub(crate) fn is_good(&self) -> bool {
        self.shared.health.is_good()
    }

    /// Acquires a permit to write a file. Returns `None` if no permit is free or the file is already being
    /// written.
    fn begin(&self, key: &str) -> Option<Writing> {
        let place = Arc::clone(&self.shared.places).try_acquire_owned().ok()?;
        let file = (Arc::clone(&self.namespace), key.to_owned());
        let is_new = self.shared.under_way.lock().insert(file.clone());
        is_new.then(|| Writing { file, shared: Arc::clone(&self.shared), _place: place })
    }
}

/// Returns the durable store's result, or the copy's error if the durable store lacks the file: it may not
/// have been made durable yet.
fn unless_missing(durable: Result<Bytes, ObjectError>, copy: ObjectError) -> Result<Bytes, ObjectError> {
    match durable {
        Err(ObjectError::NotFound { .. }) => Err(copy),
        other => other,
    }
}

/// Guard that marks a file as being written until it is dropped.
struct Writing {
    file: (Arc<str>, String),
    shared: Arc<CopyState>,
    _place: OwnedSemaphorePermit,
}

impl Drop for Writing {
    fn drop(&mut self) {
        self.shared.under_way.lock().remove(&self.file);
    }
}
