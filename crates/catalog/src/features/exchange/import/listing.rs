//! Parallel listing of one prefix, ahead of its reader.

use std::sync::Arc;

use braid_types::{Code, Error, Result};
use futures::Stream;
use tokio::sync::mpsc;
use tokio::task::{JoinError, JoinSet};

use super::ImportStore;
use super::intervals::{Intervals, Page};
use super::order::check_start;
use super::path_interval::AddressInterval;

/// Maximum number of concurrent requests.
const REQUESTS: usize = 8;

/// Lists an interval of the addresses that begin with `uri`, in order. About `buffer` pages are listed ahead of the reader.
pub(super) fn pages(
    store: Arc<dyn ImportStore>,
    uri: String,
    within: AddressInterval,
    buffer: usize,
) -> impl Stream<Item = Result<Page>> + Send {
    async_stream::try_stream! {
        let (sender, mut receiver) = mpsc::channel(1);
        // Dropping the stream aborts the task.
        let mut task = JoinSet::new();
        task.spawn(list(store, uri.clone(), within, buffer, sender));
        while let Some(page) = receiver.recv().await {
            yield page;
        }
        task.join_next().await.map_or(Ok(()), |ended| joined(ended, &uri))?;
    }
}

async fn list(
    store: Arc<dyn ImportStore>,
    uri: String,
    within: AddressInterval,
    buffer: usize,
    reader: mpsc::Sender<Page>,
) -> Result<()> {
    if let Some(after) = &within.after {
        check_start(&*store, &uri, after).await?;
    }
    let mut intervals = Intervals::new(uri.clone(), within, buffer);
    let mut requests = JoinSet::new();
    loop {
        while requests.len() < REQUESTS
            && let Some(request) = intervals.next_request()
        {
            let store = Arc::clone(&store);
            requests.spawn(async move {
                let page = store.list(&request.prefix, request.after.as_deref()).await?;
                Ok((request, page))
            });
        }
        tokio::select! {
            biased;
            Ok(room) = reader.reserve(), if intervals.has_page() => {
                room.send(intervals.take_page().expect("it has a page"));
            }
            Some(ended) = requests.join_next() => {
                let (request, page) = joined(ended, &uri)?;
                intervals.receive(&request, page);
            }
            else => return Ok(()),
        }
    }
}

/// Returns a task's result. A task that did not finish is an error, or the listing would seem to be complete.
fn joined<T>(ended: Result<Result<T>, JoinError>, uri: &str) -> Result<T> {
    ended
        .map_err(|error| Error::new(Code::Internal, uri, format!("the listing of '{uri}' failed: {error}")))?
}

#[cfg(test)]
mod tests {
    use braid_boxed::boxed;
    use futures::TryStreamExt;

    use super::super::Importable;
    use super::*;
    use crate::model::import_source::ImportSource;

    struct Panicking;

    #[boxed]
    impl ImportStore for Panicking {
        fn check(&self, _: &str, _: &ImportSource) -> Result<()> {
            Ok(())
        }

        async fn list(&self, _: &str, _: Option<&str>) -> Result<Page> {
            panic!("a bug in the store's client")
        }

        async fn find(&self, _: &str) -> Result<Importable> {
            unreachable!("a prefix is only listed")
        }
    }

    #[tokio::test]
    async fn a_panic_is_not_the_end_of_the_listing() {
        let error = pages(Arc::new(Panicking), "s3://b/".to_owned(), AddressInterval::default(), 8)
            .try_concat()
            .await
            .unwrap_err();
        assert!(error.message().starts_with("the listing of 's3://b/' failed"), "{error}");
    }
}
