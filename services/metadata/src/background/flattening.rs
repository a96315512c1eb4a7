//! Background folding, on every node, of branches with so many uncommitted changes that reads become slow.
//!
//! No request depends on it: one that finds a branch full of layers makes room by itself if the fold takes long. Several nodes
//! may fold one branch concurrently: the first wins, and the others' work is discarded.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{BranchAddress, fold_if_needed, wait_for_branch_to_flatten};
use braid_resources::memory_budget::budget;
use braid_service::Service;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio_util::sync::CancellationToken;

/// Pause after a failure, to relieve the stores.
const AFTER_FAILURE: Duration = Duration::from_secs(1);

/// One fold may run for each such part of the memory budget, up to a maximum.
const BUDGET_PER_FOLD: u64 = 1 << 30;
const MAX_FOLDS: u64 = 4;

/// Folds the branches that this node has seen, until `stop`.
pub(crate) async fn run(service: Arc<Service>, stop: CancellationToken) {
    let at_once = (budget().bytes() / BUDGET_PER_FOLD).clamp(1, MAX_FOLDS) as usize;
    let folds =
        fold_each(at_once, || wait_for_branch_to_flatten(&service.catalog), |at| flatten(&service, at));
    stop.run_until_cancelled(folds).await;
}

/// Folds up to `at_once` branches concurrently. One that `next` returns during its own fold is folded again afterwards.
async fn fold_each<N, F>(at_once: usize, next: impl Fn() -> N, fold: impl Fn(BranchAddress) -> F)
where
    N: Future<Output = BranchAddress>,
    F: Future<Output = ()>,
{
    let start = |at: BranchAddress| fold(at.clone()).map(move |()| at);
    let mut folds = FuturesUnordered::new();
    // It has the branches of all running folds.
    let mut is_due_again = HashMap::new();
    loop {
        let at = tokio::select! {
            biased;
            Some(ended) = folds.next() => match is_due_again.remove(&ended) {
                Some(true) => ended,
                _ => continue,
            },
            at = next(), if folds.len() < at_once => at,
        };
        if !*is_due_again.entry(at.clone()).and_modify(|again| *again = true).or_insert(false) {
            folds.push(start(at));
        }
    }
}

async fn flatten(service: &Service, at: BranchAddress) {
    let BranchAddress { repository, branch } = &at;
    let folded = fold_if_needed(&service.catalog, repository, branch).await;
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

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::future::pending;

    use braid_types::{BranchName, RepositoryName};
    use tokio::time::{Instant, sleep, timeout};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_branch_does_not_wait_for_the_long_fold_of_another() {
        let repository = RepositoryName::new("lake").unwrap();
        let due = RefCell::new(["long", "long", "long", "a", "b"].into_iter());
        let next = || async {
            let Some(name) = due.borrow_mut().next() else { return pending().await };
            BranchAddress::new(&repository, &BranchName::new(name).unwrap())
        };
        let began = Instant::now();
        let started = RefCell::new(Vec::new());
        let fold = |at: BranchAddress| {
            started.borrow_mut().push(format!("{} at {}", at.branch, began.elapsed().as_secs()));
            sleep(Duration::from_secs(if at.branch.as_str() == "long" { 100 } else { 1 }))
        };
        timeout(Duration::from_secs(1000), fold_each(2, next, fold)).await.unwrap_err();
        assert_eq!(started.into_inner(), ["long at 0", "a at 0", "b at 1", "long at 100"]);
    }
}
