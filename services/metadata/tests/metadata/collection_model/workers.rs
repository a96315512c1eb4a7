//! A worker that is killed in every third task.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_cache::{TreeFile, Worker, Workers};
use braid_metadata::PartComputer;
use braid_objects::ByteRange;
use braid_tree::Value;
use braid_types::{Code, Error};
use bytes::Bytes;
use futures::FutureExt;

use super::settings;
use crate::support::*;

/// What the workers of one model have done.
#[derive(Debug, Default)]
pub(super) struct Tasks {
    begun: AtomicU64,
    pub(super) finished: AtomicU64,
    /// Those that were killed after they had begun, and before they had ended.
    pub(super) interrupted: AtomicU64,
}

struct Mortal {
    computer: PartComputer,
    tasks: Arc<Tasks>,
}

/// Starts a node with a new worker, which caches nothing for it.
pub(super) async fn start_node(installation: &Installation, tasks: &Arc<Tasks>) -> Node {
    let computer = metadata(installation, settings()).await.part_computer();
    let worker: Arc<dyn Worker> = Arc::new(Mortal { computer, tasks: Arc::clone(tasks) });
    installation
        .start_with_workers(settings(), Some(Arc::new(Workers::new([("mortal".to_owned(), worker)]))))
        .await
}

fn gone() -> Error {
    Error::new(Code::Unavailable, "worker", "it is gone")
}

impl fmt::Debug for Mortal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.tasks.fmt(f)
    }
}

#[boxed]
impl Worker for Mortal {
    async fn read(&self, _: &TreeFile, _: Option<ByteRange>) -> Result<Option<Bytes>, Error> {
        Ok(None)
    }

    async fn fetch(&self, _: &TreeFile) -> Result<bool, Error> {
        Ok(false)
    }

    async fn find(&self, _: &TreeFile, _: &[u8]) -> Result<Option<Value>, Error> {
        Err(gone())
    }

    async fn keep(&self, _: &TreeFile, _: Bytes) -> Result<(), Error> {
        Ok(())
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        let mut work = self.computer.compute(task);
        let number = self.tasks.begun.fetch_add(1, Ordering::Relaxed);
        if !number.is_multiple_of(3) {
            let outcome = work.await?;
            self.tasks.finished.fetch_add(1, Ordering::Relaxed);
            return Ok(outcome);
        }
        let has_ended = (0..=number % 4).any(|_| (&mut work).now_or_never().is_some());
        self.tasks.interrupted.fetch_add(u64::from(!has_ended), Ordering::Relaxed);
        Err(gone())
    }
}
