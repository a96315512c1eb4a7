//! The background tasks of a node, whichever APIs it serves.

pub(crate) mod durable_copies;
pub(crate) mod flattening;
pub(crate) mod role;
pub(crate) mod scheduler;
mod storage_watch;

use std::sync::Arc;

use braid_service::Service;
use braid_service::extend::audit;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

/// The tasks of one node. They end soon after their token is cancelled.
pub(crate) struct Background {
    tasks: [JoinHandle<()>; 4],
}

/// Starts all background tasks, which run until `stop`.
pub(crate) fn start(service: &Arc<Service>, stop: &CancellationToken) -> Background {
    let scheduler = tokio::spawn(scheduler::run(Arc::clone(service), stop.clone()));
    let flattening = tokio::spawn(flattening::run(Arc::clone(service), stop.clone()));
    let role = tokio::spawn(role::run(Arc::clone(service), stop.clone()));
    Background {
        tasks: [role, scheduler, flattening, tokio::spawn(audit::run(Arc::clone(service), stop.clone()))],
    }
}

impl Background {
    /// Waits until all tasks have ended.
    pub(crate) async fn ended(self) {
        for task in self.tasks {
            task.await.expect("background tasks do not panic");
        }
    }
}
