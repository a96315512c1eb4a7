//! The change feed of a repository, its named consumers and its webhooks.

use std::time::Duration;

use braid_types::{Consumer, DeadLetter, Error, WatchFrom, WebhookStatus};
use braid_wire::rpc::feed_service;
use braid_wire::{
    CreateWebhook, DeleteConsumer, DeleteWebhook, Event, GetWebhookSecret, ListConsumers, ListWebhooks,
    ReadDeadLetters, SetConsumer, Watch, WebhookSecret, proto,
};
use futures::{StreamExt, TryStreamExt, stream};

use crate::Client;
use crate::call::{Entries, answer, done};

impl Client {
    /// Streams events in their order, and a checkpoint every few seconds while there are none.
    pub fn watch(&self, request: Watch) -> Entries<Event> {
        self.stream(&proto::WatchRequest::from(request), feed_service::WATCH)
    }

    /// Stores a consumer's position, creating the consumer if it is new.
    pub async fn set_consumer(&self, request: SetConsumer) -> Result<(), Error> {
        self.mutate(proto::SetConsumerRequest::from(request), feed_service::SET_CONSUMER).await.map(drop)
    }

    /// Deletes a consumer.
    pub async fn delete_consumer(&self, request: DeleteConsumer) -> Result<(), Error> {
        self.mutate(proto::DeleteConsumerRequest::from(request), feed_service::DELETE_CONSUMER)
            .await
            .map(drop)
    }

    /// Lists consumers by name.
    pub fn list_consumers(&self, request: ListConsumers) -> Entries<Consumer> {
        self.stream(&proto::ListConsumersRequest::from(request), feed_service::LIST_CONSUMERS)
    }

    /// Creates a webhook. The server must allow its host.
    pub async fn create_webhook(&self, request: CreateWebhook) -> Result<WebhookSecret, Error> {
        done(self.mutate(proto::CreateWebhookRequest::from(request), feed_service::CREATE_WEBHOOK).await?)
    }

    /// Returns a webhook's secret, which changes with the master key.
    pub async fn get_webhook_secret(&self, request: GetWebhookSecret) -> Result<WebhookSecret, Error> {
        answer(
            self.read(proto::GetWebhookSecretRequest::from(request), feed_service::GET_WEBHOOK_SECRET)
                .await?,
        )
    }

    /// Deletes a webhook and its dead letters.
    pub async fn delete_webhook(&self, request: DeleteWebhook) -> Result<(), Error> {
        self.mutate(proto::DeleteWebhookRequest::from(request), feed_service::DELETE_WEBHOOK).await.map(drop)
    }

    /// Lists webhooks by name.
    pub fn list_webhooks(&self, request: ListWebhooks) -> Entries<WebhookStatus> {
        self.stream(&proto::ListWebhooksRequest::from(request), feed_service::LIST_WEBHOOKS)
    }

    /// Streams a webhook's dead letters, oldest first.
    pub fn read_dead_letters(&self, request: ReadDeadLetters) -> Entries<DeadLetter> {
        self.stream(&proto::ReadDeadLettersRequest::from(request), feed_service::READ_DEAD_LETTERS)
    }

    /// Like [`watch`](Self::watch), but once started it survives node and connection failures of any length:
    /// it resumes after the last position, and restarts an unfinished snapshot.
    pub fn watch_resuming(&self, request: Watch) -> Entries<Event> {
        let watching =
            Watching { client: self.clone(), events: self.watch(request.clone()), request, has_begun: false };
        stream::try_unfold(watching, |mut watching| async move {
            Ok(watching.next().await?.map(|event| (event, watching)))
        })
        .boxed()
    }
}

const RECONNECT_PAUSE: Duration = Duration::from_millis(100);

struct Watching {
    client: Client,
    request: Watch,
    events: Entries<Event>,
    has_begun: bool,
}

impl Watching {
    async fn next(&mut self) -> Result<Option<Event>, Error> {
        let next = loop {
            match self.events.try_next().await {
                Err(error) if self.has_begun && error.is_retryable() => {
                    tracing::warn!(%error, "reconnecting the watch");
                }
                next => break next?,
            }
            tokio::time::sleep(RECONNECT_PAUSE).await;
            self.events = self.client.watch(self.request.clone());
        };
        self.has_begun = true;
        if let Some(position) = next.as_ref().and_then(|event| event.position.clone()) {
            (self.request.from, self.request.consumer) = (WatchFrom::After(position), None);
        }
        Ok(next)
    }
}
