//! `watch`: the change feed.

use std::fmt;

use braid_client::{Event, SetConsumer, Watch as Request, cloud_event};
use braid_types::{ConsumerName, Error, EventKind, RepositoryName};
use clap::Args;
use futures::{StreamExt, TryStreamExt};
use serde::Serialize;

use super::watched::Watched;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{Plain, ShortId};

/// Number of events printed before a consumer's position is stored.
const CHUNK: usize = 500;

/// Print changes as they happen
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid watch lake
  braid watch braid://lake/main/images/ --from snapshot -o json
  braid watch lake --from earliest --until-now    # the audit trail
  braid watch lake --consumer indexer             # goes on where it stopped

Each event has a position, which --from takes. With -o json each line is a CloudEvent.
The watch waits for a server that is restarted, and misses nothing.")]
pub struct Watch {
    #[command(flatten)]
    watched: Watched,
    /// Store the position on the server under this name; --from applies only the first time
    #[arg(long, value_name = "NAME")]
    consumer: Option<ConsumerName>,
    /// Stop after the changes that have happened so far
    #[arg(long)]
    until_now: bool,
}

impl Watch {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let (repository, filter, from) = self.watched.resolve(&mut session).await?;
        let request = Request {
            repository: repository.clone(),
            filter: Some(filter),
            from,
            consumer: self.consumer.clone(),
            until_now: self.until_now,
        };
        let (mut chunks, mut stored) = (session.client.watch_resuming(request).try_ready_chunks(CHUNK), None);
        while let Some(chunk) = chunks.next().await {
            let (events, failure) =
                chunk.map_or_else(|failed| (failed.0, Some(failed.1)), |events| (events, None));
            for event in events.iter().filter(|event| event.kind != EventKind::FeedCheckpoint) {
                session.console.show(&EventLine(&repository, event)).await?;
            }
            session.console.flush().await?;
            if let (Some(name), Some(position)) =
                (self.consumer.clone(), events.into_iter().rev().find_map(|event| event.position))
                && stored.as_ref() != Some(&position)
            {
                stored = Some(position.clone());
                store(&session, SetConsumer { repository: repository.clone(), name, position }).await?;
            }
            failure.map_or(Ok(()), Err)?;
        }
        Ok(Exit::Done)
    }
}

/// Stores a position, even if the command is interrupted or the server restarts meanwhile.
async fn store(session: &Session<'_>, request: SetConsumer) -> Result<(), Error> {
    let (client, again) = (session.client.clone(), request.clone());
    session.on_interrupt.set(async move { drop(client.set_consumer(again).await) });
    loop {
        match session.client.set_consumer(request.clone()).await {
            Err(error) if error.is_retryable() => {}
            stored => {
                session.on_interrupt.clear();
                return stored;
            }
        }
    }
}

struct EventLine<'a>(&'a RepositoryName, &'a Event);

impl Serialize for EventLine<'_> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        cloud_event(self.0, self.1).serialize(serializer)
    }
}

impl fmt::Display for EventLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Event { time, kind, user, reference, source, path, commit, message, .. } = self.1;
        write!(f, "{}  {:<18}", time.whole_seconds(), kind.name())?;
        let (commit, arrow) = (
            commit.map(|id| ShortId(id).to_string()).unwrap_or_default(),
            if source.is_empty() { "" } else { "->" },
        );
        let parts =
            [user, reference, source, arrow, path, &commit, message.lines().next().unwrap_or_default()];
        parts.into_iter().filter(|part| !part.is_empty()).try_for_each(|part| write!(f, "  {}", Plain(part)))
    }
}
