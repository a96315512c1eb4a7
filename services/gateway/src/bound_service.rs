//! The service, bound to the caller of one HTTP request.

use std::sync::Arc;

use braid_metadata::{Batches, Caller, PendingUpload, Reply, Service, Staging};
use braid_types::{Error, RepositoryName};
use braid_wire::{Branch, ListBranches, ListRepositories, Object, Page, Repository};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

/// A method of the service.
type Method<R, T> = for<'a> fn(&'a Service, &'a Caller, R) -> Reply<'a, T>;

/// Items of a response. Nothing follows an error.
type Items<'a, T> = BoxStream<'a, Result<T, Error>>;

/// The service and an authenticated caller.
#[derive(Clone)]
pub(crate) struct BoundService {
    pub(crate) service: Arc<Service>,
    pub(crate) caller: Caller,
}

impl BoundService {
    pub(crate) fn call<R, T>(&self, method: Method<R, T>, request: R) -> Reply<'_, T> {
        method(&self.service, &self.caller, request)
    }

    /// Calls a method that streams, and returns its items one by one.
    pub(crate) async fn stream<R, T: Send + 'static>(
        &self,
        method: Method<R, Batches<T>>,
        request: R,
    ) -> Result<Items<'static, T>, Error> {
        Ok(self
            .call(method, request)
            .await?
            .map_ok(|batch| stream::iter(batch).map(Ok))
            .try_flatten()
            .boxed())
    }

    /// See [`Service::finish_upload`].
    pub(crate) fn finish_upload(&self, upload: PendingUpload, staging: Staging) -> Reply<'static, Object> {
        self.service.finish_upload(&self.caller, upload, staging)
    }

    /// Returns the same for lists that show no generations and are continued by name.
    pub(crate) fn for_listing(&self) -> Self {
        let mut listing = self.clone();
        (listing.caller.omits_generations, listing.caller.pages_by_name) = (true, true);
        listing
    }

    /// Streams the repositories whose names begin with `prefix`.
    pub(crate) fn repositories<'a>(&'a self, prefix: &'a str) -> Items<'a, Repository> {
        pages(move |page_token| {
            let request =
                ListRepositories { prefix: prefix.to_owned(), page_size: None, page_token, after: None };
            self.call(Service::list_repositories, request)
        })
    }

    /// Streams the visible branches whose names begin with `prefix`.
    pub(crate) fn branches<'a>(
        &'a self,
        repository: &'a RepositoryName,
        prefix: &'a str,
    ) -> Items<'a, Branch> {
        pages(move |page_token| {
            let (repository, prefix) = (repository.clone(), prefix.to_owned());
            let request = ListBranches {
                repository,
                prefix,
                page_size: None,
                page_token,
                after: None,
                include_hidden: false,
            };
            self.call(Service::list_branches, request)
        })
    }
}

/// Streams the items of all pages. `page` gets the token of each.
fn pages<'a, T: Send + 'a>(page: impl Fn(Option<String>) -> Reply<'a, Page<T>> + Send + 'a) -> Items<'a, T> {
    let pages = stream::try_unfold(Some(None), move |next| {
        let reply = next.map(&page);
        async move {
            let Some(reply) = reply else { return Ok::<_, Error>(None) };
            let Page { items, next_page_token } = reply.await?;
            Ok(Some((stream::iter(items).map(Ok), next_page_token.map(Some))))
        }
    });
    pages.try_flatten().boxed()
}
