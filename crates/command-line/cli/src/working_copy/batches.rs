//! Staging many independent copies and deletions in few calls.

use braid_client::{Apply, ApplyOperation, Operation};
use braid_types::limits::PAGE_ITEMS;
use braid_types::{BranchName, Code, Error};

use crate::working_copy::WorkingCopy;

/// Number of refusals after which a refused batch is no longer halved. Finding one operation takes ten, and halving
/// batches of which all operations are refused would take two calls for each.
const MOST_REFUSALS: usize = 100;

impl WorkingCopy {
    /// Stages operations on a branch, and returns those that were not staged because of a refusal.
    pub(super) async fn stage_all(
        &self,
        branch: &BranchName,
        operations: &[Operation],
    ) -> Result<Vec<Operation>, Error> {
        let apply = |batch: Vec<Operation>| async move {
            let repository = &self.link.source.repository;
            let placed = |operation| ApplyOperation {
                repository: repository.clone(),
                branch: branch.clone(),
                operation,
            };
            let operations = batch.into_iter().map(placed).collect();
            self.client.apply(Apply { preconditions: Vec::new(), operations }).await.map(drop)
        };
        Box::pin(apply_in_batches(operations, apply)).await
    }
}

/// A batch is refused as a whole, so it is halved until the other items have passed.
async fn apply_in_batches<T: Clone, F: Future<Output = Result<(), Error>>>(
    items: &[T],
    apply: impl Fn(Vec<T>) -> F,
) -> Result<Vec<T>, Error> {
    let mut waiting: Vec<&[T]> = items.chunks(PAGE_ITEMS).rev().collect();
    let mut refused = Vec::new();
    let mut refusals = 0;
    while let Some(batch) = waiting.pop() {
        let Err(error) = apply(batch.to_vec()).await else { continue };
        if error.is_retryable() {
            return Err(error);
        }
        // Objects with much metadata fill a transaction early.
        refusals += usize::from(error.code() != Code::LimitExceeded);
        if batch.len() > 1 && refusals <= MOST_REFUSALS {
            let (first, second) = batch.split_at(batch.len() / 2);
            waiting.extend([second, first]);
        } else {
            refused.extend_from_slice(batch);
        }
    }
    Ok(refused)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::ready;

    use super::*;

    /// Applies 10,000 numbers. Returns the refused ones, and the number of calls.
    async fn apply(code: Code, is_refused: impl Fn(&[usize]) -> bool) -> (Result<Vec<usize>, Error>, usize) {
        let numbers: Vec<usize> = (0..10_000).collect();
        let calls = Cell::new(0);
        let answer = |batch: Vec<usize>| {
            calls.set(calls.get() + 1);
            ready(if is_refused(&batch) { Err(Error::new(code, "a", "no")) } else { Ok(()) })
        };
        let refused = apply_in_batches(&numbers, answer).await;
        (refused, calls.get())
    }

    #[tokio::test]
    async fn a_refusal_costs_few_calls_and_spares_the_others() {
        let (refused, calls) = apply(Code::PermissionDenied, |_| false).await;
        assert_eq!((refused.unwrap().len(), calls), (0, 10));
        let (refused, calls) = apply(Code::PermissionDenied, |batch| batch.contains(&4321)).await;
        assert_eq!(refused.unwrap(), [4321]);
        assert!(calls <= 30, "{calls}");
    }

    #[tokio::test]
    async fn refusals_of_everything_do_not_cost_a_call_each() {
        let (refused, calls) = apply(Code::PermissionDenied, |_| true).await;
        assert_eq!(refused.unwrap().len(), 10_000);
        assert!(calls <= 10 + 2 * MOST_REFUSALS, "{calls}");
    }

    #[tokio::test]
    async fn batches_shrink_until_they_fit_a_transaction() {
        let (refused, _) = apply(Code::LimitExceeded, |batch| batch.len() > 60).await;
        assert!(refused.unwrap().is_empty());
    }

    #[tokio::test]
    async fn an_outage_is_no_refusal() {
        let (refused, calls) = apply(Code::Unavailable, |_| true).await;
        assert_eq!((refused.unwrap_err().code(), calls), (Code::Unavailable, 1));
    }
}
