//! Background folding, on every node, of branches with so many uncommitted changes that reads become slow.
//!
//! Only changes of directories on a branch without room for more layers wait for it. Several nodes may fold one
//! branch concurrently: the first wins, and the others' work is discarded.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::BranchAddress;
use tokio_util::sync::CancellationToken;

use crate::service::Service;

/// Pause after a failure, to relieve the stores.
const AFTER_FAILURE: Duration = Duration::from_secs(1);

/// Folds the branches that this node has seen, one at a time, until `stop`.
pub(crate) async fn run(service: Arc<Service>, stop: CancellationToken) {
    let fold = async {
        loop {
            let branch = service.catalog.next_to_flatten().await;
            flatten(&service, &branch).await;
        }
    };
    tokio::select! {
        () = stop.cancelled() => {}
        () = fold => {}
    }
}

async fn flatten(service: &Service, at: &BranchAddress) {
    let BranchAddress { repository, branch } = at;
    let folded = service.catalog.fold_if_needed(repository, branch).await;
    let result = match folded {
        Ok(true) => "folded",
        Ok(false) => "needless",
        Err(_) => "failed",
    };
    metrics::counter!("braid_background_folds_total", "result" => result).increment(1);
    match folded {
        Ok(true) => tracing::debug!(%repository, %branch, "folded without a commit"),
        Ok(false) => {}
        Err(error) => {
            tracing::warn!(%repository, %branch, %error, "folding failed; will retry on the branch's next use");
            tokio::time::sleep(AFTER_FAILURE).await;
        }
    }
}
