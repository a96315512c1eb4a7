//! The listing with which a watch can begin.

use std::sync::Arc;

use async_stream::try_stream;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, View, load_all_branches};
use braid_tree::{Cursor, ListQuery, ListedItems, list_page};
use braid_types::{Event, EventFilter, EventKind, ObjectPath, RequestId, Result};
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt};

use crate::details::PAGE_EVENTS;
use crate::epochs::Epochs;
use crate::sequence::{Sequenced, sequence_changes};
use crate::working_copies::is_left_out;

/// Returns an offset, and a listing of the state that the events before it lead to.
pub(super) async fn open_feed_snapshot(
    context: &Context,
    repository: &RepositoryRecord,
    filter: &EventFilter,
    epochs: &Epochs,
) -> Result<(u64, BoxStream<'static, Result<Vec<Event>>>)> {
    let Sequenced { newest, snapshot, .. } = loop {
        let done = sequence_changes(context, repository).await?;
        if done.stopped_at.is_none() {
            break done;
        }
    };
    let (id, ranges, prefix) =
        (repository.id, context.ranges(repository).await?, Bytes::copy_from_slice(filter.prefix.as_bytes()));
    let mut branches = load_all_branches(&snapshot, &id).await?;
    branches.retain(|(name, _)| filter.has_ref(name.as_str()) && !is_left_out(name.as_str(), filter));
    let started = Event {
        request_id: RequestId::random(context.random()).to_string(),
        ..Event::new(EventKind::SnapshotStarted, context.now())
    };
    let finished = Event {
        kind: EventKind::SnapshotFinished,
        position: Some(epochs.before(newest.end)),
        ..started.clone()
    };
    let listings = stream::iter(branches).flat_map({
        let started = started.clone();
        move |(name, branch)| {
            let object =
                Event { kind: EventKind::ObjectListed, reference: name.to_string(), ..started.clone() };
            let listed = Event { kind: EventKind::BranchListed, commit: Some(branch.head), ..object.clone() };
            let cursor = View::staged(&branch, Arc::clone(&ranges)).cursor(&snapshot);
            stream_one_event(listed).chain(listing(cursor, prefix.clone(), object))
        }
    });
    Ok((newest.end, stream_one_event(started).chain(listings).chain(stream_one_event(finished)).boxed()))
}

pub(super) fn stream_one_event(event: Event) -> impl Stream<Item = Result<Vec<Event>>> {
    stream::iter([Ok(vec![event])])
}

fn listing(
    mut cursor: Box<dyn Cursor>,
    prefix: Bytes,
    template: Event,
) -> impl Stream<Item = Result<Vec<Event>>> {
    let mut query = ListQuery { prefix, limit: PAGE_EVENTS, ..ListQuery::default() };
    let event = move |items: &ListedItems, index| -> Result<Event> {
        let entry = items.entry_view(index)?.expect("no delimiter was given");
        Ok(Event {
            path: ObjectPath::from_key(items.name(index)).into(),
            new: Some(entry.to_entry()),
            ..template.clone()
        })
    };
    try_stream! {
        loop {
            let page = list_page(&mut *cursor, &query).await?;
            yield (0..page.items.len()).map(|index| event(&page.items, index)).collect::<Result<_>>()?;
            query.after = page.next_after;
            if query.after.is_none() {
                break;
            }
        }
    }
}
