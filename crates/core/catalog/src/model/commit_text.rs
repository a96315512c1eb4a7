//! The caller-supplied fields of a commit.

use std::collections::BTreeMap;

use braid_packs::LinkKind;
use braid_tree::TreeId;
use braid_types::{COMMIT_VERSION, Commit, CommitId, IdentityHasher, Result, Time};

use crate::model::writers::{WRITERS_KEY, Writers};

/// Metadata key for the origin of a cherry-picked commit, as in lakeFS.
pub(crate) const ORIGIN_KEY: &str = LinkKind::Pick.key();

/// Metadata key of a merge that joins a line with squashes or cherry-picks. Those can be far below a later merge's base, where its
/// search goes only for this reason.
pub(crate) const LINKS_KEY: &str = ".braid.merge.links";

/// Metadata key by which a merge, with the value `ignore`, goes on although it cannot tell what expired commits changed.
pub(crate) const EXPIRED_KEY: &str = ".braid.merge.expired";

/// Committer, message, metadata and time of a new commit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CommitText {
    /// The committer.
    pub committer: String,
    /// Commit message. If it is empty, merges, reverts and cherry-picks use a default.
    pub message: String,
    /// User-defined keys and values.
    pub metadata: BTreeMap<String, String>,
    /// Time of the commit, in whole seconds; `None` for the current time.
    pub time: Option<Time>,
}

impl CommitText {
    /// Creates a text without metadata or an explicit time.
    pub fn new(committer: impl Into<String>, message: impl Into<String>) -> Self {
        Self { committer: committer.into(), message: message.into(), ..Self::default() }
    }

    /// Checks the text against the limits of a commit.
    pub fn check(&self) -> Result<()> {
        Commit::check_limits(&self.committer, &self.message, &self.metadata)
    }

    /// Returns the size of the message and the metadata, in bytes.
    pub(crate) fn size(&self) -> usize {
        self.message.len() + self.metadata.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>()
    }

    /// Adds the time, if set, to a request's identity.
    pub fn identify_time(&self, hasher: IdentityHasher) -> IdentityHasher {
        self.time.into_iter().fold(hasher, |hasher, time| hasher.int64(time.seconds))
    }

    /// Builds the commit of `tree` with this text. Its generation is one more than the largest of its
    /// parents'. It gets none of the keys by which a commit claims to have merged or undone another, or to have other writers, even if the text was copied from one.
    ///
    /// `writers` are the users whose content it takes without having their commits as ancestors. Their approvals do not count for it.
    pub fn commit(
        mut self,
        now: Time,
        parents: &[(CommitId, u32)],
        tree: TreeId,
        mut writers: Writers,
    ) -> Commit {
        let links = [LinkKind::Squash, LinkKind::Revert, LinkKind::Rollback].map(LinkKind::key);
        for key in links.into_iter().chain([LINKS_KEY, WRITERS_KEY]) {
            self.metadata.remove(key);
        }
        writers.remove(&self.committer);
        if !writers.is_empty() {
            self.metadata.insert(WRITERS_KEY.to_owned(), serde_json::Value::from_iter(writers).to_string());
        }
        let largest = parents.iter().map(|(_, generation)| *generation).max().unwrap_or(0);
        Commit {
            parents: parents.iter().map(|(id, _)| *id).collect(),
            metarange: tree,
            committer: self.committer,
            message: self.message,
            metadata: self.metadata,
            time: self.time.unwrap_or(now).whole_seconds(),
            generation: largest + 1,
            version: COMMIT_VERSION,
        }
    }
}
