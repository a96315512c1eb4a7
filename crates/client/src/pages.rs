//! Lists that come in pages, and outlast the snapshot of their page tokens.
//!
//! When a token has expired, the list is replayed like a [stream](crate::continuation). Items are compared only by what identifies
//! them, because the progress of a job or the head of a branch will have moved on.

use std::hash::{DefaultHasher, Hash, Hasher};

use braid_types::Error;
use braid_wire::Page;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};

use crate::call::Entries;
use crate::client::Client;
use crate::continuation::{changed_since, is_expired};

/// A summary of the start of a list.
#[derive(Default)]
struct Listed {
    count: usize,
    hasher: DefaultHasher,
}

/// A list that is being read. Each page may come with more than its items.
struct Paging<T, K, C> {
    client: Client,
    identify: fn(&T) -> K,
    list: C,
    given: Listed,
}

impl Client {
    /// Streams all items of a list, page by page, all from one state.
    pub(crate) fn pages<T, K, F, C>(&self, identify: fn(&T) -> K, list: C) -> Entries<T>
    where
        T: Send + 'static,
        K: Hash + 'static,
        C: Fn(Client, Option<String>) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Page<T>, Error>> + Send + 'static,
    {
        let list = move |client, token| list(client, token).map_ok(|page| (page, ()));
        let pages = self.whole_pages(identify, list);
        pages.map_ok(|(page, ())| stream::iter(page.items.into_iter().map(Ok))).try_flatten().boxed()
    }

    /// Like `pages`, but yields each page together with what else its response has.
    pub(crate) fn whole_pages<T, K, X, F, C>(&self, identify: fn(&T) -> K, list: C) -> Entries<(Page<T>, X)>
    where
        T: Send + 'static,
        K: Hash + 'static,
        X: Send + 'static,
        C: Fn(Client, Option<String>) -> F + Send + Sync + 'static,
        F: Future<Output = Result<(Page<T>, X), Error>> + Send + 'static,
    {
        let paging = Paging { client: self.clone(), identify, list, given: Listed::default() };
        Box::pin(stream::try_unfold(Some((paging, None)), |state| async move {
            let Some((mut paging, token)): Option<(Paging<T, K, C>, Option<String>)> = state else {
                return Ok(None);
            };
            let is_first = token.is_none();
            let (page, more) = match (paging.list)(paging.client.clone(), token).await {
                Err(error) if is_expired(&error) && !is_first => paging.replay(error).await?,
                page => page?,
            };
            paging.given.add(&page.items, paging.identify);
            let next = page.next_page_token.clone().map(|token| (paging, Some(token)));
            Ok(Some(((page, more), next)))
        }))
    }
}

impl<T, K: Hash, C> Paging<T, K, C> {
    /// Reads the list again, and returns the rest of the page in which the given items end.
    async fn replay<X, F>(&self, cause: Error) -> Result<(Page<T>, X), Error>
    where
        C: Fn(Client, Option<String>) -> F,
        F: Future<Output = Result<(Page<T>, X), Error>>,
    {
        let (mut again, mut token) = (Listed::default(), None);
        loop {
            let (mut page, more) = (self.list)(self.client.clone(), token).await?;
            let new = page.items.split_off(page.items.len().min(self.given.count - again.count));
            again.add(&page.items, self.identify);
            if again.count < self.given.count && page.next_page_token.is_some() {
                token = page.next_page_token;
            } else if again.count == self.given.count && again.hasher.finish() == self.given.hasher.finish() {
                return Ok((Page { items: new, ..page }, more));
            } else {
                return Err(changed_since(cause));
            }
        }
    }
}

impl Listed {
    fn add<T, K: Hash>(&mut self, items: &[T], identify: fn(&T) -> K) {
        self.count += items.len();
        items.iter().for_each(|item| identify(item).hash(&mut self.hasher));
    }
}
