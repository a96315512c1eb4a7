//! The change feed of a repository, its named consumers and its webhooks.

use std::sync::Arc;

use async_trait::async_trait;
use braid_catalog::WatchRequest;
use braid_wire as wire;
use braid_wire::proto;
use braid_wire::proto::feed_service_server::FeedService;
use futures::{StreamExt, stream};
use tonic::Request;

use super::Core;
use crate::call_handler::{Answer, principal, span};
use crate::events::{events, while_authenticated};
use crate::stream::Answers;
use crate::webhooks::dead_letters;

#[async_trait]
impl FeedService for Core {
    type WatchStream = Answers<proto::WatchResponse>;
    type ListConsumersStream = Answers<proto::ListConsumersResponse>;
    type ListWebhooksStream = Answers<proto::ListWebhooksResponse>;
    type ReadDeadLettersStream = Answers<proto::ReadDeadLettersResponse>;

    async fn watch(&self, request: Request<proto::WatchRequest>) -> Answer<Self::WatchStream> {
        let span = span!("grpc.feed.watch", request.get_ref().repository);
        let (keys, caller) = (Arc::clone(&self.keys), principal(&request).clone());
        let handle = |asked: wire::Watch| async move {
            let wire::Watch { repository, filter, from, consumer, until_now } = asked;
            let request = WatchRequest { filter: filter.unwrap_or_default(), from, consumer, until_now };
            let events = events(&self.catalog, self.catalog.repository(&repository).await?, request).await?;
            Ok(while_authenticated(events, keys, caller))
        };
        self.calls.stream(span, request, handle).await
    }

    async fn set_consumer(
        &self,
        request: Request<proto::SetConsumerRequest>,
    ) -> Answer<proto::SetConsumerResponse> {
        let span = span!("grpc.feed.set_consumer", request.get_ref().repository);
        let handle = |asked: wire::SetConsumer, by| async move {
            self.catalog.set_consumer(&asked.repository, &asked.name, Some(&asked.position), &by).await?;
            Ok(proto::SetConsumerResponse {})
        };
        self.calls.write(span, request, handle).await
    }

    async fn delete_consumer(
        &self,
        request: Request<proto::DeleteConsumerRequest>,
    ) -> Answer<proto::DeleteConsumerResponse> {
        let span = span!("grpc.feed.delete_consumer", request.get_ref().repository);
        let handle = |asked: wire::DeleteConsumer, by| async move {
            self.catalog.set_consumer(&asked.repository, &asked.name, None, &by).await?;
            Ok(proto::DeleteConsumerResponse {})
        };
        self.calls.write(span, request, handle).await
    }

    async fn list_consumers(
        &self,
        request: Request<proto::ListConsumersRequest>,
    ) -> Answer<Self::ListConsumersStream> {
        let span = span!("grpc.feed.list_consumers", request.get_ref().repository);
        let handle = |asked: wire::ListConsumers| async move {
            Ok(stream::iter(
                self.catalog.consumers(&self.catalog.repository(&asked.repository).await?).await?,
            )
            .map(Ok))
        };
        self.calls.stream(span, request, handle).await
    }

    async fn create_webhook(
        &self,
        request: Request<proto::CreateWebhookRequest>,
    ) -> Answer<proto::WebhookSecret> {
        let span = span!("grpc.feed.create_webhook", request.get_ref().repository);
        let handle = |asked: wire::CreateWebhook, by| async move {
            self.webhooks.check(&asked.webhook.url)?;
            self.catalog
                .create_webhook(
                    &self.catalog.repository(&asked.repository).await?,
                    &asked.webhook,
                    asked.from,
                    &by,
                )
                .await?;
            let handle = self.catalog.webhook(&asked.repository, &asked.webhook.name).await?;
            let secret = self.webhooks.secret(handle.id());
            self.spawn_delivery(handle);
            Ok(secret)
        };
        self.calls.write(span, request, handle).await
    }

    async fn get_webhook_secret(
        &self,
        request: Request<proto::GetWebhookSecretRequest>,
    ) -> Answer<proto::WebhookSecret> {
        let span = span!("grpc.feed.get_webhook_secret", request.get_ref().repository);
        let handle = |asked: wire::GetWebhookSecret| async move {
            Ok(self.webhooks.secret(self.catalog.webhook(&asked.repository, &asked.name).await?.id()))
        };
        self.calls.read(span, request, handle).await
    }

    async fn delete_webhook(
        &self,
        request: Request<proto::DeleteWebhookRequest>,
    ) -> Answer<proto::DeleteWebhookResponse> {
        let span = span!("grpc.feed.delete_webhook", request.get_ref().repository);
        let handle = |asked: wire::DeleteWebhook, by| async move {
            self.catalog
                .delete_webhook(&self.catalog.repository(&asked.repository).await?, &asked.name, &by)
                .await?;
            Ok(proto::DeleteWebhookResponse {})
        };
        self.calls.write(span, request, handle).await
    }

    async fn list_webhooks(
        &self,
        request: Request<proto::ListWebhooksRequest>,
    ) -> Answer<Self::ListWebhooksStream> {
        let span = span!("grpc.feed.list_webhooks", request.get_ref().repository);
        let handle = |asked: wire::ListWebhooks| async move {
            Ok(stream::iter(self.catalog.webhooks(&self.catalog.repository(&asked.repository).await?).await?)
                .map(Ok))
        };
        self.calls.stream(span, request, handle).await
    }

    async fn read_dead_letters(
        &self,
        request: Request<proto::ReadDeadLettersRequest>,
    ) -> Answer<Self::ReadDeadLettersStream> {
        let span = span!("grpc.feed.read_dead_letters", request.get_ref().repository);
        let handle = |asked: wire::ReadDeadLetters| async move {
            Ok(dead_letters(
                Arc::clone(&self.webhooks),
                self.catalog.webhook(&asked.repository, &asked.name).await?,
                &asked,
            ))
        };
        self.calls.stream(span, request, handle).await
    }
}
