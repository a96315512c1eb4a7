//! Parts of large trees: those that workers compute for this node, and those that this process computes as a worker.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::Workers;
use braid_catalog::{Catalog, PartWorkers};
use braid_feature_gc::{GcStore, compute_task};
use braid_service::extend::may_block;
use braid_stopwatch::Part;
use braid_types::Result;
use bytes::Bytes;

use crate::startup::Metadata;

/// Number of parts of a large tree per worker, so that a slow or lost worker delays little.
const PARTS_PER_WORKER: usize = 2;

/// The catalog's interface to the workers.
pub(crate) struct RemoteParts(pub(crate) Arc<Workers>);

#[boxed]
impl PartWorkers for RemoteParts {
    fn parts(&self) -> usize {
        self.0.computing() * PARTS_PER_WORKER
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes> {
        let _activity = Part::Trees.begin();
        self.0.compute(task).await
    }

    fn have_task(&self, task: &str) -> bool {
        self.0.have_task(task)
    }
}

/// Computes parts of trees and of jobs for other processes.
pub struct PartComputer {
    catalog: Catalog,
    store: Arc<dyn GcStore>,
}

impl PartComputer {
    /// Computes a part.
    ///
    /// # Errors
    /// If a store fails, or the other process runs a different version of Braid.
    #[boxed]
    pub async fn compute(&self, task: Bytes) -> Result<Bytes> {
        may_block(compute_task(&self.catalog, task, Arc::clone(&self.store))).await
    }
}

impl Metadata {
    /// Returns a computer of tree parts that uses this service's stores.
    pub fn part_computer(&self) -> PartComputer {
        PartComputer { catalog: self.service.catalog.clone(), store: self.service.namespaces.clone() }
    }
}
