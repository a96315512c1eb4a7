//! The delivery of one webhook.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use braid_auth::{AuthError, Author, Keys, ServerBindings};
use braid_catalog::Catalog;
use braid_policy::{Action, Resource, Rights};
use braid_service::extend::{Namespaces, VisibleEvents, authorize, hide_erased};
use braid_types::{Code, DeadLetter, Error, EventKind, Random, Result, WatchFrom};
use braid_wire::{Event, cloud_event, event_id};
use futures::TryStreamExt;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::retries::{DEFAULT_ATTEMPTS, choose_delivery_pause};
use super::sender::WebhookSender;
use crate::handlers::events;
use crate::watch::WatchRequest;
use crate::webhooks::{WebhookAuthor, WebhookHandle};

/// Minimum interval between saves of the progress. During a pause it is saved at least every `RENEWAL`.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);
const RENEWAL: Duration = Duration::from_secs(10);

pub(super) struct Delivery {
    handle: WebhookHandle,
    sender: Arc<WebhookSender>,
    keys: Arc<Keys>,
    namespaces: Arc<Namespaces>,
    random: Arc<dyn Random>,
    from: WatchFrom,
    /// The bindings of hosts, and when they were read.
    bindings: Option<(ServerBindings, Instant)>,
}

/// The end of the attempts for one event.
enum Outcome {
    Delivered,
    /// It became a dead letter, with this error.
    GivenUp(Option<String>),
    /// The webhook ends, for this reason.
    Stopped(String),
}

impl Delivery {
    pub(super) fn new(
        handle: WebhookHandle,
        sender: Arc<WebhookSender>,
        keys: Arc<Keys>,
        namespaces: Arc<Namespaces>,
        random: Arc<dyn Random>,
    ) -> Self {
        Self { handle, sender, keys, namespaces, random, from: WatchFrom::Latest, bindings: None }
    }

    /// Takes the lease, and delivers until `stop`.
    pub(super) async fn run(mut self, catalog: Catalog, stop: CancellationToken) -> Result<()> {
        let Some(from) = self.handle.claim().await? else { return Ok(()) };
        self.from = from;
        match stop.run_until_cancelled(Box::pin(self.deliver_all(&catalog))).await {
            Some(Err(error)) => self.handle.save(&self.from, Some(error.to_string())).await.and(Err(error)),
            Some(Ok(ControlFlow::Break(reason))) => {
                let error = format!(
                    "stopped, because {reason}: to go on, delete the webhook and create it with --from {}",
                    self.from
                );
                self.handle.stop(&self.from, error).await
            }
            _ => self.handle.release(&self.from).await,
        }
    }

    /// Breaks with the reason if the webhook ends.
    async fn deliver_all(&mut self, catalog: &Catalog) -> Result<ControlFlow<String>> {
        let request = WatchRequest {
            filter: self.handle.webhook.filter.clone(),
            from: self.from.clone(),
            ..WatchRequest::default()
        };
        let mut events =
            events(catalog, Arc::clone(&self.namespaces), self.handle.repository.clone(), request).await?;
        let (mut saved, mut error) = (Instant::now(), None);
        while let Some(event) = events.try_next().await? {
            // Save before sending: a webhook that was deleted during the wait must not get the event.
            if saved.elapsed() >= SAVE_INTERVAL {
                self.handle.save(&self.from, error.clone()).await?;
                saved = Instant::now();
            }
            let next = event.position.clone().map_or(WatchFrom::Snapshot, WatchFrom::After);
            match self.deliver(&event, &next).await? {
                None => {}
                Some(Outcome::Delivered) => error = None,
                Some(Outcome::GivenUp(reason)) => error = reason,
                Some(Outcome::Stopped(reason)) => return Ok(ControlFlow::Break(reason)),
            }
            self.from = next;
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Returns the present rights of the webhook's author, or the reason why it has none to this webhook. A suspension is an
    /// error, so that the delivery is tried again later.
    async fn rights(&self) -> Result<Result<Rights, String>> {
        let Some(WebhookAuthor { user, id, expires }) = self.handle.author() else {
            return Ok(Ok(Rights::full()));
        };
        let (author, repository) = (Author { user, id, expires }, self.handle.repository.name.as_str());
        let principal = match self.keys.author(&author).await {
            Err(suspended @ AuthError::Suspended { .. }) => return Err(suspended.into()),
            found => found.map_err(Error::from),
        };
        let principal = match principal {
            Err(error) if error.code() == Code::Unauthenticated => {
                return Ok(Err(format!(
                    "its author '{}' was deleted, or the key that created it has expired",
                    author.user
                )));
            }
            principal => principal?,
        };
        let needed = [
            Action::ManageWebhooks.on(Resource::Repository(repository)),
            Action::WatchEvents.on(Resource::SomeRef(repository)),
        ];
        Ok(authorize(&principal, &needed).map(|()| principal.rights).map_err(|error| error.to_string()))
    }

    /// Returns bindings that are at most a second old.
    async fn bindings(&mut self) -> Result<ServerBindings> {
        let fresh = match self.bindings.take().filter(|(_, read)| read.elapsed() < SAVE_INTERVAL) {
            Some(fresh) => fresh,
            None => (self.keys.server_bindings().await?, Instant::now()),
        };
        Ok(self.bindings.insert(fresh).0.clone())
    }

    /// Retries until the event is delivered or becomes a dead letter. Returns `None` if it is not to be sent.
    async fn deliver(&mut self, event: &Event, next: &WatchFrom) -> Result<Option<Outcome>> {
        let (attempts, mut failures) = (self.handle.webhook.attempts.unwrap_or(DEFAULT_ATTEMPTS), 0_u32);
        let repository = self.handle.repository.name.clone();
        loop {
            let event = match self.rights().await? {
                Ok(rights) => VisibleEvents::new(rights, repository.clone()).select(event.clone()),
                Err(reason) => return Ok(Some(Outcome::Stopped(reason))),
            };
            let Some(event) = event.filter(|event| event.kind != EventKind::FeedCheckpoint) else {
                return Ok(None);
            };
            // The data may have been erased since the last attempt.
            let namespace = &self.handle.repository.storage_namespace;
            let event = event.map(|object| Some(hide_erased(object, namespace, &self.namespaces.erased())));
            let (id, body) = (event_id(&event), cloud_event(&repository, &event).to_string());
            let bindings = self.bindings().await?;
            let Err(failure) = self.sender.send(&bindings, &self.handle, &id, &body).await else {
                return Ok(Some(Outcome::Delivered));
            };
            if failure.is_gone {
                return Ok(Some(Outcome::Stopped("the endpoint answered 410 Gone".to_owned())));
            }
            failures = failures.saturating_add(1);
            let letter = DeadLetter { id, time: self.sender.clock.now(), error: Some(failure.reason), body };
            if failures >= attempts && self.handle.give_up(&letter, next).await? {
                return Ok(Some(Outcome::GivenUp(letter.error)));
            }
            let until = Instant::now()
                + choose_delivery_pause(
                    failures,
                    failure.retry_after,
                    u32::from_be_bytes(self.random.bytes()),
                );
            while Instant::now() < until {
                tokio::time::sleep_until(until.min(Instant::now() + RENEWAL)).await;
                self.handle.save(&self.from, letter.error.clone()).await?;
            }
        }
    }
}
