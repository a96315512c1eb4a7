//! Parallel listing of prefixes, ahead of their reader.

use std::sync::Arc;

use braid_catalog::ImportStore;
use braid_types::{Code, Error, Result};
use futures::Stream;
use tokio::sync::{Semaphore, mpsc};
use tokio::task::{JoinError, JoinSet};

use super::intervals::{Intervals, ListRequest, Page};
use super::order::check_start;
use super::path_interval::AddressInterval;

/// Maximum number of concurrent requests for one prefix, and for all of a [`Lister`].
const REQUESTS: usize = 8;
const ALL_REQUESTS: usize = 64;

/// Opens the listings that one reader merges.
#[derive(Clone)]
pub(super) struct Lister {
    store: Arc<dyn ImportStore>,
    /// About so many pages of each listing are read ahead.
    buffer: usize,
    /// Number of objects that are kept of a page. The rest is listed again.
    page_size: usize,
    requests: Arc<Semaphore>,
}

impl Lister {
    pub(super) fn new(store: Arc<dyn ImportStore>, buffer: usize, page_size: usize) -> Self {
        Self { store, buffer, page_size, requests: Arc::new(Semaphore::new(ALL_REQUESTS)) }
    }

    /// Lists an interval of the addresses that begin with `uri`, in order. Nothing happens until the stream is polled.
    pub(super) fn pages(
        self,
        uri: String,
        within: AddressInterval,
    ) -> impl Stream<Item = Result<Page>> + Send {
        async_stream::try_stream! {
            let (sender, mut receiver) = mpsc::channel(1);
            // Dropping the stream aborts the task.
            let mut task = JoinSet::new();
            task.spawn(self.list(uri.clone(), within, sender));
            while let Some(page) = receiver.recv().await {
                yield page;
            }
            task.join_next().await.map_or(Ok(()), |ended| joined(ended, &uri))?;
        }
    }

    async fn list(self, uri: String, within: AddressInterval, reader: mpsc::Sender<Page>) -> Result<()> {
        if let Some(after) = &within.after {
            check_start(&*self.store, &uri, after).await?;
        }
        let mut intervals = Intervals::new(uri.clone(), within, self.buffer);
        let mut requests = JoinSet::new();
        loop {
            while requests.len() < REQUESTS
                && let Some(request) = intervals.next_request()
            {
                requests.spawn(self.clone().send(request));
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

    async fn send(self, request: ListRequest) -> Result<(ListRequest, Page)> {
        let _slot = self.requests.acquire().await.expect("the semaphore is never closed");
        let mut page = self.store.list(&request.prefix, request.after.as_deref()).await?;
        page.truncate(self.page_size);
        page.shrink_to_fit();
        Ok((request, page))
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

    use super::*;
    use braid_catalog::ImportSource;
    use braid_catalog::Importable;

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
        let error = Lister::new(Arc::new(Panicking), 8, usize::MAX)
            .pages("s3://b/".to_owned(), AddressInterval::default())
            .try_concat()
            .await
            .unwrap_err();
        assert!(error.message().starts_with("the listing of 's3://b/' failed"), "{error}");
    }
}
