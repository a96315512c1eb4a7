//! Events of a repository's change feed.

use std::collections::BTreeMap;

use crate::{CommitId, Entry, MetarangeId, Position, Time};

macro_rules! kinds {
    ($($(#[$doc:meta])* $kind:ident = $name:literal,)*) => {
        /// The kind of an event.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum EventKind {
            $($(#[$doc])* $kind,)*
        }

        impl EventKind {
            /// Returns the name used in APIs and files.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }

            /// Returns the kind with this name.
            pub fn from_name(name: &str) -> Self {
                match name {
                    $($name => Self::$kind,)*
                    _ => Self::Unknown,
                }
            }
        }
    };
}

kinds! {
    /// An object was created at a path that had none.
    ObjectCreated = "object.created",
    /// An object was replaced.
    ObjectChanged = "object.changed",
    /// Only an object's attributes changed.
    ObjectAttributesChanged = "object.attributes_changed",
    /// An object was deleted, or moved away.
    ObjectDeleted = "object.deleted",
    /// An object of a listing.
    ObjectListed = "object.listed",
    /// The contents of `source` replaced the contents of `path`.
    DirectoryMoved = "directory.moved",
    /// Everything under the prefix `path` was deleted.
    DirectoryDeleted = "directory.deleted",
    /// Everything under the prefix `path` was replaced. Its listing follows.
    DirectoryReplaced = "directory.replaced",
    /// A branch was created at `commit`.
    BranchCreated = "branch.created",
    /// Staged changes were committed, or those of a working copy. Only the latter follow.
    BranchCommitted = "branch.committed",
    /// A merge or a squash merge was made. Its changes follow.
    BranchMerged = "branch.merged",
    /// The head moved otherwise: by a revert, cherry-pick, import or hard reset. Its changes follow.
    BranchMoved = "branch.moved",
    /// Uncommitted changes were dropped: the branch shows `commit`.
    BranchReset = "branch.reset",
    /// A branch was deleted.
    BranchDeleted = "branch.deleted",
    /// A branch of a snapshot. Its listing follows.
    BranchListed = "branch.listed",
    /// A branch's attributes changed.
    BranchAttributesChanged = "branch.attributes_changed",
    /// A commit's attributes changed.
    CommitAttributesChanged = "commit.attributes_changed",
    /// A tag was created.
    TagCreated = "tag.created",
    /// A tag was deleted.
    TagDeleted = "tag.deleted",
    /// The repository was created.
    RepositoryCreated = "repository.created",
    /// A setting of the repository changed.
    RepositoryChanged = "repository.changed",
    /// A snapshot begins: discard all earlier state.
    SnapshotStarted = "snapshot.started",
    /// The snapshot is complete.
    SnapshotFinished = "snapshot.finished",
    /// Changes cannot be listed, because their tree is gone.
    FeedIncomplete = "feed.incomplete",
    /// No change: only a position to resume from.
    FeedCheckpoint = "feed.checkpoint",
    /// A kind added in a later version.
    Unknown = "unknown",
}

/// One change. Fields that do not apply to its kind are empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event<O = Entry> {
    /// The position to resume from after this event; `None` inside a snapshot.
    pub position: Option<Position>,
    /// The kind of event.
    pub kind: EventKind,
    /// Time of the change, by the clock of the node that made it.
    pub time: Time,
    /// The user who made the change.
    pub user: String,
    /// The request that made the change.
    pub request_id: String,
    /// The branch or tag.
    pub reference: String,
    /// The object or directory.
    pub path: String,
    /// The former name of a moved directory.
    pub source: String,
    /// The object before.
    pub old: Option<O>,
    /// The object after.
    pub new: Option<O>,
    /// The ref's commit before.
    pub old_commit: Option<CommitId>,
    /// The ref's commit after. For a staged change: the commit that includes it, if there was one when the
    /// event was read.
    pub commit: Option<CommitId>,
    /// The message of a new head.
    pub message: String,
    /// The layer of a staged change. A commit includes its branch's changes up to its own `layer`.
    pub layer: Option<u64>,
    /// The tree that replaced a directory.
    pub tree: Option<MetarangeId>,
    /// All attributes of the branch or commit, after they changed.
    pub attributes: BTreeMap<String, String>,
}

impl<O> Event<O> {
    /// Creates an event without details.
    pub fn new(kind: EventKind, time: Time) -> Self {
        Self {
            position: None,
            kind,
            time,
            user: String::new(),
            request_id: String::new(),
            reference: String::new(),
            path: String::new(),
            source: String::new(),
            old: None,
            new: None,
            old_commit: None,
            commit: None,
            message: String::new(),
            layer: None,
            tree: None,
            attributes: BTreeMap::new(),
        }
    }

    /// Converts the objects.
    pub fn map<P>(self, convert: impl Fn(O) -> Option<P>) -> Event<P> {
        Event {
            old: self.old.and_then(&convert),
            new: self.new.and_then(&convert),
            position: self.position,
            kind: self.kind,
            time: self.time,
            user: self.user,
            request_id: self.request_id,
            reference: self.reference,
            path: self.path,
            source: self.source,
            old_commit: self.old_commit,
            commit: self.commit,
            message: self.message,
            layer: self.layer,
            tree: self.tree,
            attributes: self.attributes,
        }
    }
}

impl EventKind {
    /// Returns the kind of a change of one path.
    pub fn of_change(old: Option<&Entry>, new: Option<&Entry>) -> Self {
        match (old, new) {
            (_, None) => Self::ObjectDeleted,
            (None, _) => Self::ObjectCreated,
            (Some(old), Some(new)) if old.has_data_of(new) && old.metadata != new.metadata => {
                Self::ObjectAttributesChanged
            }
            _ => Self::ObjectChanged,
        }
    }
}
