//! Progress reports for long-running work.

use std::future::Future;
use std::time::Duration;

use braid_types::Result;
use futures::{Stream, stream};

const INTERVAL: Duration = Duration::from_millis(500);

/// Runs `work`. Yields `None` whenever a report is due, and finally the result.
pub fn run_with_ticks<T>(work: impl Future<Output = Result<T>>) -> impl Stream<Item = Result<Option<T>>> {
    stream::try_unfold(Some(Box::pin(work)), |work| async move {
        let Some(mut work) = work else { return Ok(None) };
        Ok(Some(match tokio::time::timeout(INTERVAL, &mut work).await {
            Ok(result) => (Some(result?), None),
            Err(_) => (None, Some(work)),
        }))
    })
}
