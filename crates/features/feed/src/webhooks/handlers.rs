//! Webhooks: each is delivered by the one process that has its lease, event by event, at least once.

use std::sync::Arc;

use braid_auth::ServerBindings;
use braid_service::Service;
use braid_service::extend::Namespaces;
use braid_types::erasure::{DataRef, ErasedData};
use braid_types::{Code, DeadLetter, Error, Result};
use braid_wire::ReadDeadLetters;
use futures::{Stream, TryFutureExt};
use serde_json::Value;

use crate::webhooks::delivery::Delivery;
pub(crate) use crate::webhooks::sender::WebhookSender;
use crate::webhooks::sender::get_webhook_sender;
use crate::webhooks::{WebhookHandle, find_idle_webhooks, get_webhook};

/// Delivers a webhook in the background, unless another process does, or this one may not reach its host.
pub(crate) fn spawn_delivery(service: &Service, handle: WebhookHandle) {
    if get_webhook_sender(service).check(&handle.webhook.url).is_err() {
        return;
    }
    let (repository, webhook) = (handle.repository.name.clone(), handle.webhook.name.clone());
    let delivery = Delivery::new(
        handle,
        Arc::clone(get_webhook_sender(service)),
        Arc::clone(&service.keys),
        Arc::clone(&service.namespaces),
        Arc::clone(&service.random),
    )
    .run(service.catalog.clone(), service.shutdown.draining.clone());
    let delivery = Box::pin(delivery).map_err(move |error| {
        if !is_deleted(&error) {
            tracing::warn!(%repository, %webhook, %error, "a webhook stopped; it resumes in a minute");
        }
    });
    get_webhook_sender(service).deliveries.spawn(delivery);
}

/// Resumes the webhooks that no process is delivering.
pub async fn resume_webhooks(service: &Service) -> Result<()> {
    if service.settings.webhook_hosts.is_empty() || !service.settings.delivers_webhooks {
        return Ok(());
    }
    for (repository, name) in find_idle_webhooks(&service.catalog).await? {
        match get_webhook(&service.catalog, &repository, &name).await {
            Err(error) if is_deleted(&error) => {}
            handle => spawn_delivery(service, handle?),
        }
    }
    Ok(())
}

fn is_deleted(error: &Error) -> bool {
    matches!(error.code(), Code::SettingNotFound | Code::RepositoryNotFound)
}

/// Returns the dead letters of a webhook, each after the requested action was applied to it.
pub(crate) fn dead_letters(
    sender: Arc<WebhookSender>,
    namespaces: Arc<Namespaces>,
    bindings: ServerBindings,
    handle: WebhookHandle,
    &ReadDeadLetters { redeliver, discard, .. }: &ReadDeadLetters,
) -> impl Stream<Item = Result<DeadLetter>> + use<> {
    async_stream::try_stream! {
        let mut last = 0;
        while let Some((number, mut letter)) = handle.dead_letter_after(last).await? {
            hide_erased(&mut letter.body, &handle.repository.storage_namespace, &namespaces.erased());
            if redeliver {
                letter.error = sender.send(&bindings, &handle, &letter.id, &letter.body).await.err().map(|failure| failure.reason);
            }
            if discard || letter.error.is_none() {
                handle.remove_dead_letter(number).await?;
            }
            last = number;
            yield letter;
        }
    }
}

/// Replaces the addresses in a stored CloudEvent whose data has been erased since.
fn hide_erased(body: &mut String, namespace: &str, erased: &ErasedData) {
    let Ok(mut event) = serde_json::from_str::<Value>(body) else { return };
    let find = |object: &Value| {
        let address = object["physical_address"].as_str()?;
        let data = DataRef::at(address, object["size"].as_u64()?, object["checksum"].as_str()?);
        erased.find(DataRef { namespace, ..data })
    };
    for side in ["old", "new"] {
        if let Some(tombstone) = find(&event["data"][side]) {
            event["data"][side]["physical_address"] = tombstone.address().into();
            *body = event.to_string();
        }
    }
}
