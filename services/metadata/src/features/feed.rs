//! The change feed of a repository, its named consumers and its webhooks.

mod events;
pub(crate) mod webhooks;

use std::sync::Arc;

use braid_auth::Author;
use braid_catalog::{WatchRequest, WebhookAuthor};
use braid_policy::{Action, Resource};
use braid_types::{ConsumerName, Error, RepositoryName};
use braid_wire as wire;
use futures::{StreamExt, TryStreamExt, stream};

use crate::call::stream::Batches;
use crate::call::{Reply, call};
use crate::features::feed::events::events;
use crate::features::feed::webhooks::dead_letters;
use crate::permissions::{VisibleEvents, authorize, explained};
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Streams the events of a repository.
    pub fn watch<'a>(&'a self, caller: &'a Caller, request: wire::Watch) -> Reply<'a, Batches<wire::Event>> {
        let call = call!(WATCH, request.repository);
        let handle = move |request: wire::Watch| async move {
            let wire::Watch { repository, filter, from, consumer, until_now } = request;
            let request = WatchRequest { filter: filter.unwrap_or_default(), from, consumer, until_now };
            let record = self.catalog.repository(&repository).await?;
            let events = events(&self.catalog, Arc::clone(&self.namespaces), record, request).await?;
            let mut visible = VisibleEvents::new(caller.principal.rights.clone(), repository);
            Ok(events.try_filter_map(move |event| std::future::ready(Ok(visible.select(event)))))
        };
        self.stream(caller, call, request, handle)
    }

    /// Saves the position of a consumer.
    pub fn set_consumer<'a>(&'a self, caller: &'a Caller, request: wire::SetConsumer) -> Reply<'a, ()> {
        let call = call!(SET_CONSUMER, request.repository).about(format!("consumer '{}'", request.name));
        let handle = move |request: wire::SetConsumer, by| async move {
            let on_foreign = foreign_consumer(caller, &request.repository, &request.name);
            self.catalog
                .set_consumer(
                    &request.repository,
                    &request.name,
                    Some(&request.position),
                    on_foreign.as_ref(),
                    &by,
                )
                .await?;
            Ok(())
        };
        self.write(caller, call, request, handle)
    }

    /// Deletes a consumer.
    pub fn delete_consumer<'a>(&'a self, caller: &'a Caller, request: wire::DeleteConsumer) -> Reply<'a, ()> {
        let call = call!(DELETE_CONSUMER, request.repository).about(format!("consumer '{}'", request.name));
        let handle = move |request: wire::DeleteConsumer, by| async move {
            let on_foreign = foreign_consumer(caller, &request.repository, &request.name);
            self.catalog
                .set_consumer(&request.repository, &request.name, None, on_foreign.as_ref(), &by)
                .await?;
            Ok(())
        };
        self.write(caller, call, request, handle)
    }

    /// Streams the consumers of a repository.
    pub fn list_consumers<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListConsumers,
    ) -> Reply<'a, Batches<braid_types::Consumer>> {
        let call = call!(LIST_CONSUMERS, request.repository);
        let handle = move |request: wire::ListConsumers| async move {
            Ok(stream::iter(
                self.catalog.consumers(&self.catalog.repository(&request.repository).await?).await?,
            )
            .map(Ok))
        };
        self.stream(caller, call, request, handle)
    }

    /// Creates a webhook.
    pub fn create_webhook<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateWebhook,
    ) -> Reply<'a, wire::WebhookSecret> {
        let call =
            call!(CREATE_WEBHOOK, request.repository).about(format!("webhook '{}'", request.webhook.name));
        let handle = move |request: wire::CreateWebhook, by| async move {
            self.webhooks().check(&request.webhook.url)?;
            let repository = self.catalog.repository(&request.repository).await?;
            self.webhooks().check_for(
                &self.keys.server_bindings().await?,
                &repository,
                &request.webhook.url,
            )?;
            self.catalog
                .create_webhook(
                    &repository,
                    &request.webhook,
                    request.from,
                    caller.principal.author().map(|Author { user, id, expires }| WebhookAuthor {
                        user,
                        id,
                        expires,
                    }),
                    &by,
                )
                .await?;
            let handle = self.catalog.webhook(&request.repository, &request.webhook.name).await?;
            let secret = self.webhooks().secret(handle.id());
            self.spawn_delivery(handle);
            Ok(secret)
        };
        self.write(caller, call, request, handle)
    }

    /// Returns the secret that signs a webhook's requests.
    pub fn get_webhook_secret<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetWebhookSecret,
    ) -> Reply<'a, wire::WebhookSecret> {
        let call = call!(GET_WEBHOOK_SECRET, request.repository).about(format!("webhook '{}'", request.name));
        let handle = move |request: wire::GetWebhookSecret| async move {
            Ok(self.webhooks().secret(self.catalog.webhook(&request.repository, &request.name).await?.id()))
        };
        self.read(caller, call, request, handle)
    }

    /// Deletes a webhook.
    pub fn delete_webhook<'a>(&'a self, caller: &'a Caller, request: wire::DeleteWebhook) -> Reply<'a, ()> {
        let call = call!(DELETE_WEBHOOK, request.repository).about(format!("webhook '{}'", request.name));
        let handle = move |request: wire::DeleteWebhook, by| async move {
            self.catalog
                .delete_webhook(&self.catalog.repository(&request.repository).await?, &request.name, &by)
                .await?;
            Ok(())
        };
        self.write(caller, call, request, handle)
    }

    /// Streams the webhooks of a repository.
    pub fn list_webhooks<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListWebhooks,
    ) -> Reply<'a, Batches<braid_types::WebhookStatus>> {
        let call = call!(LIST_WEBHOOKS, request.repository);
        let handle = move |request: wire::ListWebhooks| async move {
            Ok(stream::iter(
                self.catalog.webhooks(&self.catalog.repository(&request.repository).await?).await?,
            )
            .map(Ok))
        };
        self.stream(caller, call, request, handle)
    }

    /// Streams the events that a webhook gave up on, and can send or discard them.
    pub fn read_dead_letters<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ReadDeadLetters,
    ) -> Reply<'a, Batches<braid_types::DeadLetter>> {
        let call = call!(READ_DEAD_LETTERS, request.repository).about(format!("webhook '{}'", request.name));
        let handle = move |request: wire::ReadDeadLetters| async move {
            Ok(dead_letters(
                Arc::clone(self.webhooks()),
                Arc::clone(&self.namespaces),
                self.keys.server_bindings().await?,
                self.catalog.webhook(&request.repository, &request.name).await?,
                &request,
            ))
        };
        self.stream(caller, call, request, handle)
    }
}

/// Returns the refusal for a consumer that another user has created, unless the caller may change any.
fn foreign_consumer(caller: &Caller, repository: &RepositoryName, name: &ConsumerName) -> Option<Error> {
    let needed = Action::WriteConsumer.on(Resource::Repository(repository.as_str()));
    let refusal = authorize(&caller.principal, &[needed]).err()?;
    Some(explained(&format!("another user has created the consumer '{name}'"), &refusal))
}
