//! Links: what a commit says about another commit that is not its parent. They are in its metadata, so its id covers them,
//! and lakeFS takes them for ordinary keys.

use braid_types::{Commit, CommitId};

const SQUASHED_KEY: &str = ".braid.merge.squashed";
const REVERTED_KEY: &str = ".braid.merge.reverted";
const ROLLBACK_KEY: &str = ".braid.rollback.target";
/// lakeFS has the same key.
const PICKED_KEY: &str = "cherry-pick-origin";

/// Metadata key for the strategy of a merge or a squash, as in lakeFS.
pub const STRATEGY_KEY: &str = ".lakefs.merge.strategy";

/// How a commit relates to the one that it names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkKind {
    /// It has all changes of that commit and of its ancestors.
    Squash,
    /// It undoes that commit, which is a merge or has a link itself.
    Revert,
    /// It has the changes that this one commit made.
    Pick,
    /// It has the content of that commit, and so undoes all of its own history that the other lacks.
    Rollback,
}

/// A commit's link to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    /// What the commit did.
    pub kind: LinkKind,
    /// The commit that was squashed, reverted, cherry-picked or returned to. The repository may not have it.
    pub target: CommitId,
}

impl LinkKind {
    const ALL: [Self; 4] = [Self::Squash, Self::Revert, Self::Pick, Self::Rollback];

    /// Returns the key in a commit's metadata.
    pub const fn key(self) -> &'static str {
        match self {
            Self::Squash => SQUASHED_KEY,
            Self::Revert => REVERTED_KEY,
            Self::Pick => PICKED_KEY,
            Self::Rollback => ROLLBACK_KEY,
        }
    }

    /// Returns its name in packs.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Squash => "squash",
            Self::Revert => "revert",
            Self::Pick => "cherry-pick",
            Self::Rollback => "rollback",
        }
    }

    pub(crate) fn named(name: &[u8]) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name().as_bytes() == name)
    }
}

impl Link {
    /// The target of a squash that does not name its source, as those of lakeFS and of release 0.4 do not. No commit has this id.
    pub const UNKNOWN: CommitId = CommitId::from_bytes([0; 32]);

    /// Returns the link of a commit, if it has one.
    pub fn of(commit: &Commit) -> Option<Self> {
        let named = LinkKind::ALL.into_iter().find_map(|kind| {
            let target = commit.metadata.get(kind.key())?.parse().ok()?;
            Some(Self { kind, target })
        });
        let is_squash = commit.parents.len() == 1
            && commit.metadata.contains_key(STRATEGY_KEY)
            && !commit.metadata.contains_key(SQUASHED_KEY);
        named.or(is_squash.then_some(Self { kind: LinkKind::Squash, target: Self::UNKNOWN }))
    }

    /// Returns the commit whose whole history counts as merged, if it is the link of a squash or a rollback.
    pub fn merged(self) -> Option<CommitId> {
        matches!(self.kind, LinkKind::Squash | LinkKind::Rollback).then_some(self.target)
    }

    /// Marks the squash of a working copy's upload. That branch is merged only once, so the commit has no link.
    pub fn mark_working_copy(commit: &mut Commit) {
        commit.metadata.insert(SQUASHED_KEY.to_owned(), "working-copy".to_owned());
    }

    /// Gives a commit this link.
    pub fn add_to(self, commit: &mut Commit) {
        commit.metadata.insert(self.kind.key().to_owned(), self.target.to_hex());
    }
}
