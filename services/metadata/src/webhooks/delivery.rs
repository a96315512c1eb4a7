//! The delivery of one webhook.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{Catalog, WatchRequest, WebhookHandle};
use braid_types::{DeadLetter, EventKind, Random, Result, WatchFrom};
use braid_wire::{Event, cloud_event, event_id};
use futures::TryStreamExt;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::retries::{DEFAULT_ATTEMPTS, pause};
use super::sender::WebhookSender;
use crate::events::events;

/// Minimum interval between saves of the progress. During a pause it is saved at least every `RENEWAL`.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);
const RENEWAL: Duration = Duration::from_secs(10);

pub(super) struct Delivery {
    handle: WebhookHandle,
    sender: Arc<WebhookSender>,
    random: Arc<dyn Random>,
    from: WatchFrom,
}

/// The end of the attempts for one event.
enum Outcome {
    Delivered,
    /// It became a dead letter, with this error.
    GivenUp(Option<String>),
    /// The endpoint wants no more events.
    Gone,
}

impl Delivery {
    pub(super) fn new(handle: WebhookHandle, sender: Arc<WebhookSender>, random: Arc<dyn Random>) -> Self {
        Self { handle, sender, random, from: WatchFrom::Latest }
    }

    /// Takes the lease, and delivers until `stop`.
    pub(super) async fn run(mut self, catalog: Catalog, stop: CancellationToken) -> Result<()> {
        let Some(from) = self.handle.claim().await? else { return Ok(()) };
        self.from = from;
        match stop.run_until_cancelled(Box::pin(self.deliver_all(&catalog))).await {
            Some(Err(error)) => self.handle.save(&self.from, Some(error.to_string())).await.and(Err(error)),
            Some(Ok(ControlFlow::Break(()))) => {
                let error = format!(
                    "stopped, because the endpoint answered 410 Gone: to go on, delete the webhook and create it with --from {}",
                    self.from
                );
                self.handle.stop(&self.from, error).await
            }
            _ => self.handle.release(&self.from).await,
        }
    }

    /// Breaks if the endpoint is gone.
    async fn deliver_all(&mut self, catalog: &Catalog) -> Result<ControlFlow<()>> {
        let request = WatchRequest {
            filter: self.handle.webhook.filter.clone(),
            from: self.from.clone(),
            ..WatchRequest::default()
        };
        let mut events = events(catalog, self.handle.repository.clone(), request).await?;
        let (mut saved, mut error) = (Instant::now(), None);
        while let Some(event) = events.try_next().await? {
            // Save before sending: a webhook that was deleted during the wait must not get the event.
            if saved.elapsed() >= SAVE_INTERVAL {
                self.handle.save(&self.from, error.clone()).await?;
                saved = Instant::now();
            }
            let next = event.position.clone().map_or(WatchFrom::Snapshot, WatchFrom::After);
            if event.kind != EventKind::FeedCheckpoint {
                error = match self.deliver(&event, &next).await? {
                    Outcome::Delivered => None,
                    Outcome::GivenUp(error) => error,
                    Outcome::Gone => return Ok(ControlFlow::Break(())),
                };
            }
            self.from = next;
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Retries until the event is delivered or becomes a dead letter.
    async fn deliver(&mut self, event: &Event, next: &WatchFrom) -> Result<Outcome> {
        let (id, body) = (event_id(event), cloud_event(&self.handle.repository.name, event).to_string());
        let (attempts, mut failures) = (self.handle.webhook.attempts.unwrap_or(DEFAULT_ATTEMPTS), 0_u32);
        while let Err(failure) = self.sender.send(&self.handle, &id, &body).await {
            if failure.is_gone {
                return Ok(Outcome::Gone);
            }
            failures = failures.saturating_add(1);
            let letter = DeadLetter {
                id: id.clone(),
                time: self.sender.clock.now(),
                error: Some(failure.reason),
                body: body.clone(),
            };
            if failures >= attempts && self.handle.give_up(&letter, next).await? {
                return Ok(Outcome::GivenUp(letter.error));
            }
            let until = Instant::now()
                + pause(failures, failure.retry_after, u16::from_be_bytes(self.random.bytes()));
            while Instant::now() < until {
                tokio::time::sleep_until(until.min(Instant::now() + RENEWAL)).await;
                self.handle.save(&self.from, letter.error.clone()).await?;
            }
        }
        Ok(Outcome::Delivered)
    }
}
