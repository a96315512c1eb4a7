//! The handlers of the requests about a repository's change feed, its named consumers and its webhooks.

use std::sync::Arc;

use braid_auth::Author;
use braid_catalog::{Catalog, RepositoryRecord, RequestContext, get_repository};
use braid_policy::{Action, Resource};
use braid_service::extend::{Namespaces, VisibleEvents, authorize, explain_refusal};
use braid_service::{Caller, Service};
use braid_types::{ConsumerName, Error, ObjectPath, RepositoryName, Result};
use braid_wire::{self as wire, Event};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, TryStreamExt};

use crate::consumers::{scan_consumers, store_consumer};
use crate::watch::{WatchRequest, watch_events};
use crate::webhooks::handlers::{dead_letters, spawn_delivery};
use crate::webhooks::sender::get_webhook_sender;
use crate::webhooks::{WebhookAuthor, get_webhook, insert_webhook, remove_webhook, scan_webhooks};

/// Streams the events of a repository.
pub(crate) async fn watch(
    service: &Service,
    caller: &Caller,
    request: wire::Watch,
) -> Result<impl Stream<Item = Result<Event, Error>> + Send + use<>, Error> {
    let wire::Watch { repository, filter, from, consumer, until_now } = request;
    let request = WatchRequest { filter: filter.unwrap_or_default(), from, consumer, until_now };
    let record = get_repository(&service.catalog, &repository).await?;
    let events = events(&service.catalog, Arc::clone(&service.namespaces), record, request).await?;
    let mut visible = VisibleEvents::new(caller.principal.rights.clone(), repository);
    Ok(events.try_filter_map(move |event| std::future::ready(Ok(visible.select(event)))))
}

/// Saves the position of a consumer.
pub(crate) async fn set_consumer(
    service: &Service,
    caller: &Caller,
    request: wire::SetConsumer,
    by: RequestContext,
) -> Result<(), Error> {
    let on_foreign = foreign_consumer(caller, &request.repository, &request.name);
    store_consumer(
        &service.catalog,
        &request.repository,
        &request.name,
        Some(&request.position),
        on_foreign.as_ref(),
        &by,
    )
    .await?;
    Ok(())
}

/// Deletes a consumer.
pub(crate) async fn delete_consumer(
    service: &Service,
    caller: &Caller,
    request: wire::DeleteConsumer,
    by: RequestContext,
) -> Result<(), Error> {
    let on_foreign = foreign_consumer(caller, &request.repository, &request.name);
    store_consumer(&service.catalog, &request.repository, &request.name, None, on_foreign.as_ref(), &by)
        .await?;
    Ok(())
}

/// Streams the consumers of a repository.
pub(crate) async fn list_consumers(
    service: &Service,
    _: &Caller,
    request: wire::ListConsumers,
) -> Result<impl Stream<Item = Result<braid_types::Consumer, Error>> + Send + use<>, Error> {
    Ok(stream::iter(
        scan_consumers(&service.catalog, &get_repository(&service.catalog, &request.repository).await?)
            .await?,
    )
    .map(Ok))
}

/// Creates a webhook.
pub(crate) async fn create_webhook(
    service: &Service,
    caller: &Caller,
    request: wire::CreateWebhook,
    by: RequestContext,
) -> Result<wire::WebhookSecret, Error> {
    get_webhook_sender(service).check(&request.webhook.url)?;
    let repository = get_repository(&service.catalog, &request.repository).await?;
    get_webhook_sender(service).check_for(
        &service.keys.server_bindings().await?,
        &repository,
        &request.webhook.url,
    )?;
    insert_webhook(
        &service.catalog,
        &repository,
        &request.webhook,
        request.from,
        caller.principal.author().map(|Author { user, id, expires }| WebhookAuthor { user, id, expires }),
        &by,
    )
    .await?;
    let handle = get_webhook(&service.catalog, &request.repository, &request.webhook.name).await?;
    let secret = get_webhook_sender(service).secret(handle.id());
    spawn_delivery(service, handle);
    Ok(secret)
}

/// Returns the secret that signs a webhook's requests.
pub(crate) async fn get_webhook_secret(
    service: &Service,
    _: &Caller,
    request: wire::GetWebhookSecret,
) -> Result<wire::WebhookSecret, Error> {
    Ok(get_webhook_sender(service)
        .secret(get_webhook(&service.catalog, &request.repository, &request.name).await?.id()))
}

/// Deletes a webhook.
pub(crate) async fn delete_webhook(
    service: &Service,
    _: &Caller,
    request: wire::DeleteWebhook,
    by: RequestContext,
) -> Result<(), Error> {
    remove_webhook(
        &service.catalog,
        &get_repository(&service.catalog, &request.repository).await?,
        &request.name,
        &by,
    )
    .await?;
    Ok(())
}

/// Streams the webhooks of a repository.
pub(crate) async fn list_webhooks(
    service: &Service,
    _: &Caller,
    request: wire::ListWebhooks,
) -> Result<impl Stream<Item = Result<braid_types::WebhookStatus, Error>> + Send + use<>, Error> {
    Ok(stream::iter(
        scan_webhooks(&service.catalog, &get_repository(&service.catalog, &request.repository).await?)
            .await?,
    )
    .map(Ok))
}

/// Streams the events that a webhook gave up on, and can send or discard them.
pub(crate) async fn read_dead_letters(
    service: &Service,
    _: &Caller,
    request: wire::ReadDeadLetters,
) -> Result<impl Stream<Item = Result<braid_types::DeadLetter, Error>> + Send + use<>, Error> {
    Ok(dead_letters(
        Arc::clone(get_webhook_sender(service)),
        Arc::clone(&service.namespaces),
        service.keys.server_bindings().await?,
        get_webhook(&service.catalog, &request.repository, &request.name).await?,
        &request,
    ))
}

/// Returns the refusal for a consumer that another user has created, unless the caller may change any.
fn foreign_consumer(caller: &Caller, repository: &RepositoryName, name: &ConsumerName) -> Option<Error> {
    let needed = Action::WriteConsumer.on(Resource::Repository(repository.as_str()));
    let refusal = authorize(&caller.principal, &[needed]).err()?;
    Some(explain_refusal(&format!("another user has created the consumer '{name}'"), &refusal))
}

/// Watches a repository.
pub(crate) async fn events(
    catalog: &Catalog,
    namespaces: Arc<Namespaces>,
    repository: RepositoryRecord,
    request: WatchRequest,
) -> Result<BoxStream<'static, Result<Event>>> {
    let namespace = Arc::clone(&repository.storage_namespace);
    let events = Box::pin(watch_events(catalog, repository, request))
        .await?
        .map_ok(|page| stream::iter(page).map(Ok))
        .try_flatten();
    let resolve = move |event: braid_types::Event| {
        let path = ObjectPath::existing(&event.path).ok();
        event.map(|entry| {
            Some(braid_service::extend::entry(path.clone()?, entry, &namespace, &namespaces.erased()))
        })
    };
    Ok(events.map_ok(resolve).boxed())
}
