//! Batches of lookups: of objects, and of their download URLs.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use braid_types::{Error, ObjectPath, RefExpression, RepositoryName};
use braid_wire::proto::lookup_result::Result as Found;
use braid_wire::{MAX_LOOKUPS, proto, rpc};
use futures::future::BoxFuture;
use prost::Message;
use tonic::metadata::{Ascii, MetadataValue};

use super::{Batched, Gather, Queues};
use crate::call::as_many;
use crate::client::Client;

/// What the lookups of one request have in common: the ref, and the headers that shape a URL.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct Scope {
    repository: String,
    reference: String,
    accepts_inline: bool,
    prefers_cache: bool,
    zone: Option<MetadataValue<Ascii>>,
}

/// The result of a lookup; `None` if it must be sent alone.
type Answer = Option<Result<Found, Error>>;

impl Batched for proto::Lookup {
    type Key = Arc<Scope>;
    type Answer = Answer;

    const MAX_CALLS: usize = MAX_LOOKUPS;

    fn queues(gather: &Gather) -> &Queues<Self> {
        &gather.lookups
    }

    fn bytes(&self) -> usize {
        self.encoded_len()
    }

    fn send<'a>(client: &'a Client, scope: &'a Arc<Scope>, calls: Vec<Self>) -> BoxFuture<'a, Vec<Answer>> {
        Box::pin(client.look_up_all(scope, calls))
    }
}

impl Client {
    /// Returns a client that sends each [`stat_object`](Self::stat_object) and [`get_download_url`](Self::get_download_url) in a
    /// request of its own, so that none waits for a slower one.
    #[must_use]
    pub fn without_lookup_batching(&self) -> Self {
        let mut client = self.clone();
        client.batches_lookups = false;
        client
    }

    /// Looks up an object or its download URL, with retries.
    pub(crate) fn look_up(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        path: &ObjectPath,
        with_url: bool,
    ) -> BoxFuture<'_, Result<Found, Error>> {
        let scope = Arc::new(Scope {
            repository: repository.as_str().to_owned(),
            reference: reference.text().to_owned(),
            accepts_inline: self.accepts_inline,
            prefers_cache: self.prefers_cache,
            zone: self.zone.clone(),
        });
        let lookup = proto::Lookup { path: path.as_str().to_owned(), with_url };
        Box::pin(async move { self.retries().run(|| self.attempt_lookup(&scope, &lookup)).await })
    }

    async fn attempt_lookup(&self, scope: &Arc<Scope>, lookup: &proto::Lookup) -> Result<Found, Error> {
        if self.batches_lookups && !self.is_on_behalf_of_user() {
            if let Some(_lane) = self.idle_lane::<proto::Lookup>(scope) {
                return self.look_up_alone(scope, lookup).await;
            }
            if let Some(found) = self.together(scope, lookup.clone()).await.flatten() {
                return found;
            }
        }
        self.look_up_alone(scope, lookup).await
    }

    async fn look_up_alone(&self, scope: &Scope, lookup: &proto::Lookup) -> Result<Found, Error> {
        let (repository, reference, path) =
            (scope.repository.clone(), scope.reference.clone(), lookup.path.clone());
        if lookup.with_url {
            let request = proto::GetDownloadUrlRequest { repository, reference, path, with_origin: false };
            self.send_once(rpc::GET_DOWNLOAD_URL, &request).await.map(Found::Download)
        } else {
            let request = proto::StatObjectRequest { repository, reference, path };
            self.send_once(rpc::STAT_OBJECT, &request).await.map(Found::Object)
        }
    }

    async fn look_up_all(&self, scope: &Scope, lookups: Vec<proto::Lookup>) -> Vec<Answer> {
        if let [only] = &lookups[..] {
            return vec![Some(self.look_up_alone(scope, only).await)];
        }
        let (repository, reference, asked) =
            (scope.repository.clone(), scope.reference.clone(), lookups.len());
        let request = proto::StatObjectsRequest { repository, reference, paths: Vec::new(), lookups };
        let response = self.send_once(rpc::STAT_OBJECTS, &request).await;
        match response.and_then(|response| as_many(asked, response.results)) {
            Ok(results) => results.into_iter().map(proto::LookupResult::into_response).collect(),
            Err(error) => vec![Some(Err(error)); asked],
        }
    }
}
