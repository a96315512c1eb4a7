//! Detail events, which follow a merge or similar event. They are not stored: each reader derives them from
//! the immutable trees.

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::Context;
use braid_tree::{Diff, Difference, Record, TreeError};
use braid_types::{Event, EventFilter, EventKind, ObjectPath, Position, Result};

/// Number of events in one page of a listing or a diff.
pub(super) const PAGE_EVENTS: usize = 500;

/// The events that follow one stored event.
pub(super) struct Details {
    diff: Diff,
    /// The fields that these events share.
    template: Event,
    is_listing: bool,
}

/// Returns whether events follow one of this kind.
pub(super) fn has_details(kind: EventKind, filter: &EventFilter) -> bool {
    match kind {
        EventKind::BranchMerged | EventKind::BranchMoved | EventKind::DirectoryReplaced => true,
        EventKind::BranchCreated | EventKind::BranchReset => filter.list_branches,
        _ => false,
    }
}

impl Details {
    /// Opens the details, starting after the path `after`.
    pub(super) async fn open(
        context: &Context,
        repository: &RepositoryRecord,
        event: Event,
        prefix: &str,
        after: &str,
    ) -> Result<Self> {
        let (snapshot, is_listing) = (
            context.snapshot().await?,
            !matches!(event.kind, EventKind::BranchMerged | EventKind::BranchMoved),
        );
        let (mut old, mut new) = (None, event.tree);
        if let (false, Some(id)) = (is_listing, event.old_commit) {
            old = context.load_commit(&snapshot, repository, &id).await?.metarange;
        }
        if let (None, Some(id)) = (new, event.commit) {
            new = context.load_commit(&snapshot, repository, &id).await?.metarange;
        }
        // One is a prefix of the other.
        let prefix = prefix.max(&event.path);
        let diff = Diff::with_relocations(context.ranges(repository).await?, context.pool(), old, new)
            .under(prefix.as_bytes())
            .after(after.as_bytes());
        Ok(Self {
            diff,
            is_listing,
            template: Event {
                message: String::new(),
                source: String::new(),
                old_commit: None,
                tree: None,
                ..event
            },
        })
    }

    /// Returns the next page, which is empty at the end. If a tree is missing, the last event is
    /// [`EventKind::FeedIncomplete`].
    pub(super) async fn next_page(&mut self) -> Result<Vec<Event>> {
        let mut page = Vec::new();
        while page.len() < PAGE_EVENTS && self.template.kind != EventKind::FeedIncomplete {
            match self.diff.next().await {
                Ok(None) => break,
                Ok(Some(difference)) if !ObjectPath::is_shown(&difference.key) => {}
                Ok(Some(difference)) => page.push(self.event(&difference)?),
                Err(TreeError::Missing { .. }) => {
                    self.template.kind = EventKind::FeedIncomplete;
                    let position = self.template.position.take().map(|at| Position {
                        offset: at.offset + 1,
                        after: None,
                        ..at
                    });
                    page.push(Event { position, ..self.template.clone() });
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(page)
    }

    fn event(&self, difference: &Difference) -> Result<Event> {
        let entry = |side: &Option<Record>| side.as_ref().map(Record::entry).transpose();
        let (path, old, new) = (
            String::from(ObjectPath::from_key(&difference.key)),
            entry(&difference.left)?,
            entry(&difference.right)?,
        );
        let kind = if self.is_listing {
            EventKind::ObjectListed
        } else {
            EventKind::of_change(old.as_ref(), new.as_ref())
        };
        let position = self.template.position.clone().map(|at| Position { after: Some(path.clone()), ..at });
        Ok(Event { position, kind, path, old, new, ..self.template.clone() })
    }
}
