//! A fast copy of a namespace's files in front of the durable store. It may be lost, incomplete or corrupt at
//! any time; that only costs time.
//!
//! Every request to the copy goes through [`FastCopy::ask`], which tells the circuit breaker and gives up on a silent
//! zone. A request that the durable store can serve too is *hedged*: it goes there as well once the copy is slow.

use std::collections::HashSet;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_objects::{ByteRange, ObjectError, ObjectStore, PutOptions};
use bytes::Bytes;
use futures::future::{Either, select};
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::sleep;

use crate::health::Health;
use crate::outcome::Outcome;

/// Name of the metric that counts reads.
const READS: &str = "braid_express_reads_total";

/// Time that a read waits for the copy before it also queries the durable store.
const READ_TIMEOUT: Duration = Duration::from_millis(250);

/// Time that the transfer of a small file waits for the copy before it also turns to the durable store.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(1);

/// Number of bytes for which a write waits another second.
const SLOWEST_BYTES_PER_SECOND: f64 = 8e6;

/// Time without any answer of the copy after which a request fails: one that moves content, and one that does not.
const TRANSFER_SILENCE: Duration = Duration::from_secs(20);
const SILENCE: Duration = Duration::from_secs(3);

/// Number of files deleted concurrently.
const DELETED_AT_ONCE: usize = 32;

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
        if !self.shared.health.is_good() {
            Outcome::Skipped.count(READS);
            return match durable.get(key, range).await {
                // The file may not have been copied to the durable store yet.
                Err(ObjectError::NotFound { .. }) => self.get(key, range).await,
                other => other,
            };
        }
        let copy = pin!(self.get(key, range));
        let copy = match select(copy, pin!(sleep(READ_TIMEOUT))).await {
            Either::Left((answer, _)) => answer,
            Either::Right(((), copy)) => {
                Outcome::Slow.count(READS);
                return race(copy, durable.get(key, range)).await;
            }
        };
        match copy {
            Ok(bytes) => {
                Outcome::Found.count(READS);
                Ok(bytes)
            }
            Err(ObjectError::NotFound { .. }) => {
                Outcome::Missing.count(READS);
                let bytes = durable.get(key, range).await?;
                self.fill(durable, key, range.is_none().then(|| bytes.clone()));
                Ok(bytes)
            }
            Err(error) => {
                Outcome::Failed.count(READS);
                unless_missing(durable.get(key, range).await, error)
            }
        }
    }

    /// Writes a file to the copy, or by `durable` if the copy fails or is slow.
    pub(crate) async fn write_or(
        &self,
        key: &str,
        content: Bytes,
        durable: impl Future<Output = Result<(), ObjectError>>,
    ) -> Result<(), ObjectError> {
        let sending = Duration::from_secs_f64(content.len() as f64 / SLOWEST_BYTES_PER_SECOND);
        let copy = pin!(self.write(key, content));
        match select(copy, pin!(sleep(TRANSFER_TIMEOUT + sending))).await {
            Either::Left((Ok(()), _)) => Ok(()),
            Either::Left((Err(_), _)) => durable.await,
            Either::Right(((), copy)) => {
                count_write("slow");
                race(copy, durable).await
            }
        }
    }

    /// Reads a file in order to make it durable. Returns `None` if `durable` turns out to have it, as it does after a
    /// write that fell back.
    pub(crate) async fn read_unless_in(
        &self,
        durable: &Arc<dyn ObjectStore>,
        key: &str,
    ) -> Result<Option<Bytes>, ObjectError> {
        let patience = if self.shared.health.rests() { Duration::ZERO } else { TRANSFER_TIMEOUT };
        let stored = async { durable.head(key).await.map(|_| None) };
        let copy = pin!(async { self.get(key, None).await.map(Some) });
        match select(copy, pin!(sleep(patience))).await {
            Either::Left((Ok(content), _)) => Ok(content),
            Either::Left((Err(error), _)) => unless_missing(stored.await, error),
            Either::Right(((), copy)) => race(copy, stored).await,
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
    async fn write(&self, key: &str, content: Bytes) -> Result<(), ObjectError> {
        let put = self.store.put(key, content, PutOptions { is_tree_file: true, ..PutOptions::default() });
        let written = self.ask(key, TRANSFER_SILENCE, put).await;
        count_write(if written.is_ok() { "written" } else { "failed" });
        written.map(drop)
    }

    /// Reads a file from the copy only.
    pub(crate) async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        self.ask(key, TRANSFER_SILENCE, self.store.get(key, range)).await
    }

    /// Checks that the copy has a file.
    pub(crate) async fn check(&self, key: &str) -> Result<(), ObjectError> {
        self.ask(key, SILENCE, self.store.head(key)).await.map(drop)
    }

    /// Deletes files. After a failure it begins no further deletion, but waits for those in flight. It also fails if a
    /// request may still arrive.
    #[expect(clippy::disallowed_methods, reason = "its caller needs a permit")]
    pub(crate) async fn delete(&self, keys: &[String]) -> Result<(), ObjectError> {
        let has_failed = &AtomicBool::new(false);
        let deletions = keys.iter().map(|key| async move {
            if has_failed.load(Ordering::Relaxed) {
                return Ok(());
            }
            let deletion = Box::pin(async {
                let deletions = self.store.delete_many(std::slice::from_ref(key)).await?;
                match deletions.is_unsettled && deletions.failed.is_empty() {
                    true => Err(ObjectError::Timeout { key: key.clone() }),
                    false => deletions.all_gone(),
                }
            });
            let deleted = self.ask(key, SILENCE, deletion).await;
            deleted.inspect_err(|_| has_failed.store(true, Ordering::Relaxed))
        });
        let deletions: Vec<_> = deletions.collect();
        let ended: Vec<_> = stream::iter(deletions).buffer_unordered(DELETED_AT_ONCE).collect().await;
        ended.into_iter().collect()
    }

    /// Waits for a request to the copy, until the copy has answered none for `limit`.
    async fn ask<T>(
        &self,
        key: &str,
        limit: Duration,
        request: impl Future<Output = Result<T, ObjectError>> + Unpin,
    ) -> Result<T, ObjectError> {
        let health = &self.shared.health;
        let watch = health.watch(READ_TIMEOUT);
        let answer = match select(request, pin!(health.silence(limit))).await {
            Either::Left((answer, _)) => answer,
            Either::Right(_) => {
                let reason = format!("S3 Express has not answered for {limit:?}");
                Err(ObjectError::Unknown { key: key.to_owned(), reason })
            }
        };
        let failure = answer.as_ref().err().filter(|error| !matches!(error, ObjectError::NotFound { .. }));
        if let Some(error) = failure {
            tracing::debug!(key, %error, "the fast copy failed");
        }
        watch.end(failure.is_none());
        answer
    }

    /// Returns whether a new file goes to the copy, and counts it as skipped if not.
    pub(crate) fn admits_write(&self) -> bool {
        let is_good = self.shared.health.is_good();
        if !is_good {
            count_write("skipped");
        }
        is_good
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

fn count_write(outcome: &'static str) {
    metrics::counter!("braid_express_writes_total", "outcome" => outcome).increment(1);
}

/// Returns the first success of the two stores.
async fn race<T>(
    copy: impl Future<Output = Result<T, ObjectError>> + Unpin,
    durable: impl Future<Output = Result<T, ObjectError>>,
) -> Result<T, ObjectError> {
    match select(copy, pin!(durable)).await {
        Either::Left((Ok(answer), _)) | Either::Right((Ok(answer), _)) => Ok(answer),
        Either::Left((Err(error), durable)) => unless_missing(durable.await, error),
        Either::Right((Err(failure), copy)) => {
            copy.await.or_else(|error| unless_missing(Err(failure), error))
        }
    }
}

/// Returns the durable store's result, or the copy's error if the durable store lacks the file: it may not
/// have been made durable yet.
fn unless_missing<T>(durable: Result<T, ObjectError>, copy: ObjectError) -> Result<T, ObjectError> {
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
