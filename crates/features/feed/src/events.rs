//! Conversion of logged changes to self-contained events.

use std::sync::Arc;

use braid_catalog::extend::{
    Context, Layer, PathChange, PathState, PendingChanges, Reads, RefChange, RefEvent, look_up_value, value,
};
use braid_catalog::{RepositoryRecord, RequestContext};
use braid_tree::{RangeStore, Record};
use braid_types::{Code, Entry, Error, Event, EventKind, Result, Time};
use bytes::Bytes;

use crate::queues::QueuedChange;

/// Builds the complete events of one repository.
pub(super) struct EventMaker<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: &'a RepositoryRecord,
    pub(super) reads: &'a dyn Reads,
    pub(super) ranges: Arc<dyn RangeStore>,
}

fn event(kind: EventKind, time: Time, by: RequestContext, reference: String) -> Event {
    Event { user: by.principal, request_id: by.request.to_string(), reference, ..Event::new(kind, time) }
}

impl EventMaker<'_> {
    pub(super) async fn events(&self, change: QueuedChange) -> Result<Vec<Event>> {
        match change {
            QueuedChange::Ref(change) => Ok(vec![self.of_ref(*change).await?]),
            QueuedChange::Paths { pending, changes, .. } => {
                let mut events = Vec::with_capacity(changes.len());
                for change in changes {
                    events.extend(self.of_path(&pending, change).await?);
                }
                Ok(events)
            }
        }
    }

    async fn of_path(&self, pending: &PendingChanges, change: PathChange) -> Result<Option<Event>> {
        let (old, new) =
            (self.entry(&change.path, change.old).await?, self.entry(&change.path, change.new).await?);
        let kind = match (&old, &new) {
            (_, None) => EventKind::FeedIncomplete,
            (Some(None), Some(None)) => return Ok(None),
            (None, Some(Some(_))) => EventKind::ObjectChanged,
            (old, Some(new)) => EventKind::of_change(old.as_ref().and_then(Option::as_ref), new.as_ref()),
        };
        let (path, layer) = (String::from_utf8_lossy(&change.path).into_owned(), Some(pending.layer));
        Ok(Some(Event {
            path,
            layer,
            old: old.flatten(),
            new: new.flatten(),
            ..event(kind, change.time, change.by, pending.branch.clone())
        }))
    }

    /// Looks up a path's entry; `None` if its tree is lost, which must not stop the feed.
    async fn entry(&self, path: &Bytes, state: PathState) -> Result<Option<Option<Entry>>> {
        let value = look_up_value(&*self.ranges, path, &state).await;
        let record = value.map(|value| value.map(|value| Record { key: path.clone(), value }));
        match record.and_then(|record| record.as_ref().map(Record::entry).transpose()).map_err(Error::from) {
            Err(error) if error.code() == Code::Corrupt => {
                tracing::warn!(repository = %self.repository.name, %error, "an event lacks an entry");
                Ok(None)
            }
            entry => entry.map(Some),
        }
    }

    async fn of_ref(&self, RefChange { time, by, what }: RefChange) -> Result<Event> {
        let mut made = Event {
            old_commit: what.old,
            commit: what.new,
            layer: what.layer_number,
            attributes: what.attributes,
            ..event(kind_of(what.event), time, by, what.name)
        };
        if let (RefEvent::BranchMoved, Some(id)) = (what.event, what.new) {
            let commit = self.context.load_commit(self.reads, self.repository, &id).await?;
            made.message.clone_from(&commit.message);
            match commit.parents[..] {
                _ if made.layer.is_some() || what.committed_paths.is_some() => {
                    made.kind = EventKind::BranchCommitted;
                }
                _ if what.squashed.is_some() => made.kind = EventKind::BranchMerged,
                [first, _, ..] if Some(first) == what.old => made.kind = EventKind::BranchMerged,
                _ => {}
            }
            made.source =
                what.squashed.filter(|source| braid_types::upload_branch::is_one(source)).unwrap_or_default();
        }
        if matches!(made.kind, EventKind::RepositoryCreated | EventKind::RepositoryChanged) {
            made.reference.clear();
        }
        let (kind, path, source, tree) = match what.layer {
            None | Some(Layer::Staged(_) | Layer::Delta { .. }) => return Ok(made),
            Some(Layer::Moved { from, to }) => (EventKind::DirectoryMoved, to, from.to_string(), None),
            Some(Layer::Moves(_)) => return Err(value::corrupt("change of a ref", "it has several moves")),
            Some(Layer::Erased(prefix)) => (EventKind::DirectoryDeleted, prefix, String::new(), None),
            Some(Layer::Grafted { prefix, tree }) => {
                (EventKind::DirectoryReplaced, prefix, String::new(), Some(tree))
            }
        };
        Ok(Event { kind, path: path.to_string(), source, tree, old_commit: None, commit: None, ..made })
    }
}

fn kind_of(event: RefEvent) -> EventKind {
    match event {
        RefEvent::RepositoryChanged | RefEvent::RepositoryDeleted => EventKind::RepositoryChanged,
        RefEvent::BranchRestructured => EventKind::DirectoryReplaced,
        RefEvent::RepositoryCreated => EventKind::RepositoryCreated,
        RefEvent::BranchCreated => EventKind::BranchCreated,
        RefEvent::BranchMoved => EventKind::BranchMoved,
        RefEvent::BranchReset => EventKind::BranchReset,
        RefEvent::BranchDeleted => EventKind::BranchDeleted,
        RefEvent::TagCreated => EventKind::TagCreated,
        RefEvent::TagDeleted => EventKind::TagDeleted,
        RefEvent::BranchAttributesChanged => EventKind::BranchAttributesChanged,
        RefEvent::CommitAttributesChanged => EventKind::CommitAttributesChanged,
    }
}
