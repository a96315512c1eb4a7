//! A node's way to the worker, which computes its tasks and may die meanwhile.

use std::sync::{Arc, Weak};

use braid_boxed::boxed;
use braid_cache::{TreeFile, Worker};
use braid_objects::ByteRange;
use braid_tree::Value;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use super::installation::{Installation, WORKER};

#[derive(Debug)]
pub(super) struct RemoteWorker(pub(super) Weak<Installation>);

fn gone() -> Error {
    Error::new(Code::Unavailable, "worker", "it is gone")
}

/// It caches nothing, so that no lost file is hidden.
#[boxed]
impl Worker for RemoteWorker {
    async fn read(&self, _: &TreeFile, _: Option<ByteRange>) -> Result<Option<Bytes>> {
        Ok(None)
    }

    async fn fetch(&self, _: &TreeFile) -> Result<bool> {
        Ok(false)
    }

    async fn find(&self, _: &TreeFile, _: &[u8]) -> Result<Option<Value>> {
        Err(gone())
    }

    async fn keep(&self, _: &TreeFile, _: Bytes) -> Result<()> {
        Ok(())
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes> {
        let installation: Arc<Installation> = self.0.upgrade().ok_or_else(gone)?;
        let worker = installation.running(WORKER).ok_or_else(gone)?;
        installation.store.log.note("the worker gets a task");
        // The worker goes on with a task whose node has died.
        let work = async move {
            worker.dead.run_until_cancelled(worker.metadata.part_computer().compute(task)).await
        };
        tokio::spawn(work).await.unwrap().ok_or_else(gone)?
    }
}
