//! The change feed of a repository, its named consumers and its webhooks.

use std::time::Duration;

use braid_types::{Error, WatchFrom};
use braid_wire::{Event, Watch};
use futures::{StreamExt, TryStreamExt, stream};

use crate::Client;
use crate::call::Entries;
use crate::renewal::is_renewal;

impl Client {
    /// Like [`watch`](Self::watch), but once started it survives node and connection failures of any length, and the
    /// renewal of its credentials: it resumes after the last position, and restarts an unfinished snapshot.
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
                Err(error) if self.has_begun && is_renewal(&error) => {}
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
