//! Watching a feed.

use std::collections::VecDeque;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, FollowedEvents};
use braid_types::{Code, ConsumerName, Event, EventFilter, EventKind, Position, Result, WatchFrom};
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use tokio::sync::watch::Receiver;

use crate::consumers::read_consumer_position;
use crate::details::{Details, PAGE_EVENTS, has_details};
use crate::epochs::Epochs;
use crate::read::{check_position, find_earliest_offset, read_events};
use crate::restores::load_feed_epochs;
use crate::sequence::{catch_up_feed, follow_tail};
use crate::snapshot::{open_feed_snapshot, stream_one_event};
use crate::working_copies::{as_commit, is_wanted};

/// Interval at which an idle watch reports its position, which also serves as a heartbeat.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);

/// A request to watch a feed.
#[derive(Debug, Clone, Default)]
pub struct WatchRequest {
    /// The events to return.
    pub filter: EventFilter,
    /// The starting point.
    pub from: WatchFrom,
    /// Begins at this consumer's position instead, if it has one.
    pub consumer: Option<ConsumerName>,
    /// Ends once all changes made before the call have been returned.
    pub until_now: bool,
}

/// Returns events in pages, each as soon as it is available. A watch begins with a checkpoint or a
/// snapshot.
///
/// # Errors
/// [`Code::SnapshotExpired`] if events are past their retention, or were lost in
/// a restore.
#[boxed]
pub(crate) async fn watch_events(
    context: &Context,
    repository: RepositoryRecord,
    request: WatchRequest,
) -> Result<BoxStream<'static, Result<Vec<Event>>>> {
    let WatchRequest { filter, mut from, consumer, until_now } = request;
    filter.check()?;
    if let Some(name) = consumer
        && let Some(position) = read_consumer_position(context, &repository, &name).await?
    {
        from = WatchFrom::After(position);
    }
    let epochs = load_feed_epochs(context, &repository.id).await?;
    let (position, first) = match start_position(context, &repository, from).await? {
        Some(position) => (position.clone(), stream_one_event(checkpoint(context, position)).boxed()),
        None => {
            let (offset, listing) = open_feed_snapshot(context, &repository, &filter, &epochs).await?;
            (epochs.before(offset), listing)
        }
    };
    let end = match until_now {
        true => End::At(catch_up_feed(context, &repository).await?),
        false => End::Followed(context.tails.subscribe(repository.id, |tail| {
            drop(tokio::spawn(follow_tail(context.clone(), repository.clone(), tail)));
        })),
    };
    let reader = Reader {
        context: context.clone(),
        repository,
        filter,
        epochs,
        position,
        end,
        stored: VecDeque::new(),
        details: None,
    };
    let rest = stream::try_unfold(Box::new(reader), |mut reader| async move {
        Ok(reader.next_page().await?.map(|page| (page, reader)))
    });
    Ok(first.chain(rest).boxed())
}

/// Resolves `from` to a position; `None` for a snapshot.
pub(super) async fn start_position(
    context: &Context,
    repository: &RepositoryRecord,
    from: WatchFrom,
) -> Result<Option<Position>> {
    let offset = match from {
        WatchFrom::Snapshot => return Ok(None),
        WatchFrom::After(position) => {
            let snapshot = context.snapshot().await?;
            return check_position(&snapshot, repository, &position, context.parts.kv.lineage())
                .await
                .map(|()| Some(position));
        }
        WatchFrom::Earliest => find_earliest_offset(&context.snapshot().await?, &repository.id).await?,
        WatchFrom::Latest => catch_up_feed(context, repository).await?,
    };
    Ok(Some(load_feed_epochs(context, &repository.id).await?.before(offset)))
}

fn checkpoint(context: &Context, position: Position) -> Event {
    Event { position: Some(position), ..Event::new(EventKind::FeedCheckpoint, context.now()) }
}

enum End {
    At(u64),
    Followed(Receiver<FollowedEvents>),
}

struct Reader {
    context: Context,
    repository: RepositoryRecord,
    filter: EventFilter,
    epochs: Epochs,
    position: Position,
    end: End,
    /// Events from `position` on.
    stored: VecDeque<Event>,
    /// The remaining details of the previous event.
    details: Option<Details>,
}

impl Reader {
    /// A client that stops reading can suspend a page in the middle of a read, for longer than its snapshot lives. So
    /// such a page is begun again. Details come from immutable trees, which need no snapshot.
    async fn next_page(&mut self) -> Result<Option<Vec<Event>>> {
        let start = self.details.is_none().then(|| self.position.clone());
        match (self.read_page().await, start) {
            (Err(error), Some(start)) if error.code() == Code::SnapshotExpired => {
                self.position = start;
                self.stored.clear();
                self.details = None;
                self.read_page().await
            }
            (page, _) => page,
        }
    }

    async fn read_page(&mut self) -> Result<Option<Vec<Event>>> {
        let mut page = Vec::new();
        if self.details.is_none() {
            if matches!(self.end, End::At(end) if self.position.offset >= end) {
                return Ok(None);
            }
            if self.stored.is_empty() {
                self.stored = self.read().await?.into();
                while self.epochs.lineage != self.context.parts.kv.lineage() {
                    self.epochs = load_feed_epochs(&self.context, &self.repository.id).await?;
                }
            }
            while self.details.is_none()
                && let Some(event) = self.stored.pop_front()
            {
                page.extend(self.pass(event).await?);
            }
        }
        if let Some(details) = &mut self.details {
            let found = details.next_page().await?;
            if found.len() < PAGE_EVENTS {
                self.details = None;
            }
            page.extend(found);
        }
        if self.details.is_none()
            && page.last().and_then(|event| event.position.as_ref()) != Some(&self.position)
        {
            page.push(checkpoint(&self.context, self.position.clone()));
        }
        Ok(Some(page))
    }

    /// Advances past a stored event. Returns it if it matches the filter and was not returned before.
    async fn pass(&mut self, mut event: Event) -> Result<Option<Event>> {
        let before = self.position.clone();
        self.position = self.epochs.before(before.offset + 1);
        if !is_wanted(&event, &self.filter) {
            return Ok(None);
        }
        event.position = Some(self.position.clone());
        if has_details(event.kind, &self.filter) {
            let feed = self.epochs.feed_of(before.offset);
            event.position = Some(Position { feed, offset: before.offset, after: Some(String::new()) });
            let after = before.after.as_deref().unwrap_or_default();
            self.details = Some(
                Details::open(
                    &self.context,
                    &self.repository,
                    event.clone(),
                    self.filter.prefix.as_str(),
                    after,
                )
                .await?,
            );
        }
        as_commit(&mut event);
        Ok(before.after.is_none().then_some(event))
    }

    /// Returns the next stored events; none if it is time for a checkpoint.
    async fn read(&mut self) -> Result<Vec<Event>> {
        let offset = self.position.offset;
        if let End::Followed(tail) = &mut self.end {
            let waiting = tail.wait_for(|newest| !newest.as_ref().is_ok_and(|newest| newest.end <= offset));
            let Ok(newest) = tokio::time::timeout(CHECKPOINT_INTERVAL, waiting).await else {
                return Ok(Vec::new());
            };
            let newest = newest.expect("a tail with readers ends only after an error").clone()?;
            if let Some(skipped) = newest.events.len().checked_sub((newest.end - offset) as usize) {
                return Ok(newest.events[skipped..].to_vec());
            }
        }
        read_events(&self.context, &self.repository, offset).await
    }
}
