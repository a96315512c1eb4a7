//! Reading stored events.

use braid_catalog::extend::{
    Context, FeedKey, Reads, Row, SegmentRecord, load_feed_head, load_first, reload_repository,
};
use braid_catalog::{Folder, RepositoryRecord};
use braid_events::{Batch, read_segment};
use braid_kv::ScanOptions;
use braid_types::{Code, Error, Event, Position, Reason, RepositoryId, Result, Time};

use crate::epochs::Epochs;
use crate::layer_ends::add_commits;
use crate::restores::load_feed_epochs;
use crate::sequence::catch_up_feed;

/// Number of batches read in one request.
pub(super) const BATCHES: usize = 64;

/// Number of events by which a search goes back at a time.
const WINDOW: u64 = 10_000;

/// Returns the offset of the oldest retained event.
pub async fn find_earliest_offset(reads: &dyn Reads, id: &RepositoryId) -> Result<u64> {
    if let Some(segment) = load_first::<SegmentRecord>(reads, &FeedKey::Segment.range(id)).await? {
        return Ok(segment.first);
    }
    match load_first::<Batch>(reads, &FeedKey::Batch.range(id)).await? {
        Some(batch) => Ok(batch.first),
        None => Ok(load_feed_head(reads, id).await?.end),
    }
}

/// Rejects a position that this feed never had, or has lost in a restore or a fail-over.
pub(super) async fn check_position(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    position: &Position,
    lineage: u32,
) -> Result<()> {
    let head = load_feed_head(reads, &repository.id).await?;
    let epochs = Epochs::new(&repository.id, &head, lineage);
    if epochs.contains(position, head.end) {
        return Ok(());
    }
    if epochs.later().last().is_some_and(|current| current.feed != position.feed) {
        let message = format!(
            "repository '{}' was restored to an earlier state, which does not include position '{position}': watch from 'snapshot'",
            repository.name
        );
        return Err(
            Error::new(Code::SnapshotExpired, position.to_string(), message).with_reason(Reason::Restored)
        );
    }
    let end = epochs.before(head.end);
    let message = format!(
        "position '{position}' is not in the feed of repository '{}', which ends at '{end}'",
        repository.name
    );
    Err(Error::new(Code::InvalidArgument, position.to_string(), message))
}

/// Reads some events, at least one, from an offset before the feed's end.
pub async fn read_events(
    context: &Context,
    repository: &RepositoryRecord,
    offset: u64,
) -> Result<Vec<Event>> {
    let (id, snapshot) = (&repository.id, context.snapshot().await?);
    let mut events = Vec::new();
    for (_, row) in snapshot.scan(&FeedKey::Batch.after(id, "", offset), ScanOptions::first(BATCHES)).await? {
        let batch = Batch::from_row(&row)?;
        if events.is_empty() && batch.first > offset {
            break;
        }
        events.extend(batch.events_from(offset)?);
    }
    if events.is_empty() {
        events = read_sealed(context, &snapshot, repository, offset).await?;
    }
    add_commits(&snapshot, id, offset, &mut events).await?;
    Ok(events)
}

/// Returns the wanted events since a time, as far as they are among the `most` newest, and whether those reach back that far.
pub(super) async fn read_recent_events(
    context: &Context,
    repository: &RepositoryRecord,
    since: Time,
    most: u64,
    is_wanted: &(dyn Fn(&Event) -> bool + Sync),
) -> Result<(Vec<Event>, bool)> {
    let mut end = catch_up_feed(context, repository).await?;
    let first = find_earliest_offset(&context.snapshot().await?, &repository.id).await?;
    let days = context.now().since(since).as_secs().div_ceil(24 * 3600);
    let is_retained = first == 0 || days <= repository.options.event_days();
    let oldest = end.saturating_sub(most).max(first);
    let (mut windows, mut has_older) = (Vec::new(), false);
    while oldest < end && !has_older {
        let start = end.saturating_sub(WINDOW).max(oldest);
        let (mut offset, mut events) = (start, Vec::new());
        while offset < end {
            let mut read = read_events(context, repository, offset).await?;
            read.truncate((end - offset) as usize);
            offset += read.len() as u64;
            has_older |= read.iter().any(|event| event.time < since);
            events.extend(read.into_iter().filter(|event| event.time >= since && is_wanted(event)));
        }
        windows.push(events);
        end = start;
    }
    Ok((windows.into_iter().rev().flatten().collect(), has_older || (oldest == first && is_retained)))
}

async fn read_sealed(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    offset: u64,
) -> Result<Vec<Event>> {
    let segment =
        load_first::<SegmentRecord>(reads, &FeedKey::Segment.after(&repository.id, "", offset)).await?;
    let Some(segment) = segment.filter(|segment| segment.first <= offset) else {
        let position =
            load_feed_epochs(context, &reload_repository(reads, repository).await?.id).await?.before(offset);
        let message = format!(
            "the events after '{position}' are past their retention: watch from 'snapshot' or 'earliest'"
        );
        return Err(Error::new(Code::SnapshotExpired, position.to_string(), message));
    };
    read_segment(&*context.files(repository, Folder::Events)?, &segment.footer, offset - segment.first)
        .await?
        .events_from(offset)
}
