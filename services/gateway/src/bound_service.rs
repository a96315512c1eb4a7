//! The service, bound to the caller of one HTTP request.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_metadata::{Batches, BeginUpload, Caller, PendingUpload, Reply, Service, Staging};
use braid_types::{Error, RepositoryName};
use braid_wire::{Branch, ListBranches, ListRepositories, Object, Page, Repository};
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

/// A method of the service.
type Method<R, T> = for<'a> fn(&'a Service, &'a Caller, R) -> Reply<'a, T>;

/// Items of a response. Nothing follows an error.
type Items<'a, T> = BoxStream<'a, Result<T, Error>>;

/// The service and an authenticated caller.
#[derive(Clone)]
pub struct BoundService {
    /// The service.
    pub service: Arc<Service>,
    /// The caller.
    pub caller: Caller,
}

impl BoundService {
    /// Calls a method of the service.
    pub fn call<R, T>(&self, method: Method<R, T>, request: R) -> Reply<'_, T> {
        method(&self.service, &self.caller, request)
    }

    /// Calls a method that streams, and returns its items one by one.
    pub async fn stream<R, T: Send + 'static>(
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

    /// Writes and stages an object whose data is in memory.
    #[boxed]
    pub async fn put(&self, begin: BeginUpload, data: Bytes) -> Result<Object, Error> {
        let path = begin.target.path.clone();
        let mut upload = self.call(Service::begin_upload, begin).await?;
        upload.write(data.into()).await.map_err(|error| error.about(path.as_str()))?;
        self.finish_upload(upload, Staging::default()).await
    }

    /// Returns the same for lists that show no generations and are continued by name.
    pub fn for_listing(&self) -> Self {
        let mut listing = self.clone();
        (listing.caller.omits_generations, listing.caller.pages_by_name) = (true, true);
        listing
    }

    /// Returns the same for lookups and reads of objects whose generations are not used.
    pub(crate) fn ignoring_generations(mut self) -> Self {
        self.caller.ignores_generations = true;
        self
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
