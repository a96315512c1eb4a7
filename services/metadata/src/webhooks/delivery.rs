//! The delivery of one webhook.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{Catalog, WatchRequest, WebhookHandle};
use braid_types::{DeadLetter, EventKind, Result, WatchFrom};
use braid_wire::{Event, cloud_event, event_id};
use futures::TryStreamExt;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::sender::WebhookSender;
use crate::events::events;

const DEFAULT_ATTEMPTS: u32 = 12;
/// Pauses between attempts double from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(600);
/// Minimum interval between saves of the progress. During a pause it is saved at least every `RENEWAL`.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);
const RENEWAL: Duration = Duration::from_secs(10);

pub(super) struct Delivery {
    handle: WebhookHandle,
    sender: Arc<WebhookSender>,
    from: WatchFrom,
}

impl Delivery {
    pub(super) fn new(handle: WebhookHandle, sender: Arc<WebhookSender>) -> Self {
        Self { handle, sender, from: WatchFrom::Latest }
    }

    /// Takes the lease, and delivers until `stop`.
    pub(super) async fn run(mut self, catalog: Catalog, stop: CancellationToken) -> Result<()> {
        let Some(from) = self.handle.claim().await? else { return Ok(()) };
        self.from = from;
        match stop.run_until_cancelled(Box::pin(self.deliver_all(&catalog))).await {
            Some(Err(error)) => self.handle.save(&self.from, Some(error.to_string())).await.and(Err(error)),
            _ => self.handle.release(&self.from).await,
        }
    }

    async fn deliver_all(&mut self, catalog: &Catalog) -> Result<()> {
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
                error = self.deliver(&event, &next).await?;
            }
            self.from = next;
        }
        Ok(())
    }

    /// Retries until the event is delivered or becomes a dead letter. Returns the error of a dead letter.
    async fn deliver(&mut self, event: &Event, next: &WatchFrom) -> Result<Option<String>> {
        let (id, body) = (event_id(event), cloud_event(&self.handle.repository.name, event).to_string());
        let (mut left, mut pause) = (self.handle.webhook.attempts.unwrap_or(DEFAULT_ATTEMPTS), FIRST_PAUSE);
        while let Err(error) = self.sender.send(&self.handle, &id, &body).await {
            left = left.saturating_sub(1);
            let letter = DeadLetter {
                id: id.clone(),
                time: self.sender.clock.now(),
                error: Some(error),
                body: body.clone(),
            };
            if left == 0 && self.handle.give_up(&letter, next).await? {
                return Ok(letter.error);
            }
            let until = Instant::now() + pause;
            while Instant::now() < until {
                tokio::time::sleep_until(until.min(Instant::now() + RENEWAL)).await;
                self.handle.save(&self.from, letter.error.clone()).await?;
            }
            pause = LONGEST_PAUSE.min(2 * pause);
        }
        Ok(None)
    }
}
