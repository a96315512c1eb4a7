//! A merge, as the store of tables reads it.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Cursor, Diff, Pool, RangeStore, Side, TreeCursor, TreeId, Wanted};
use braid_types::integrity::StorageHistory;
use braid_types::{Commit, CommitId, Entry, Result};
use bytes::Bytes;
use futures::lock::Mutex;

use crate::record::RepositoryRecord;

/// Maximum number of commits that are walked to find what a side has cleaned away, and to find the base behind the source.
const EARLIER_COMMITS: usize = 1 << 16;
const SOURCE_COMMITS: usize = 256;

/// A path with its entries in the base and in a side.
pub(crate) type PathChange = (String, [Option<Entry>; 2]);

/// One of the three trees of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MergedTree {
    /// The merge base.
    Base,
    /// The branch that is merged into.
    Destination,
    /// What is merged.
    Source,
}

/// The three trees of a merge.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Trees {
    pub(crate) base: TreeId,
    pub(crate) destination: TreeId,
    pub(crate) source: TreeId,
}

impl Trees {
    pub(crate) fn of(self, tree: impl Into<MergedTree>) -> TreeId {
        [self.base, self.destination, self.source][tree.into() as usize]
    }
}

impl From<Side> for MergedTree {
    fn from(side: Side) -> Self {
        if side == Side::Source { Self::Source } else { Self::Destination }
    }
}

/// What a merge of tables needs of its repository beside the trees.
#[boxed]
pub(crate) trait MergedRepository: Sync {
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>>;
    async fn has_expired(&self, id: &CommitId) -> Result<bool>;
    async fn metadata(&self) -> Result<BTreeMap<String, String>>;
    async fn register_upload(&self, address: &str) -> Result<()>;
    /// Counts items of a list against the memory budget, each with text of this length.
    fn keep(&self, items: usize, text_bytes: usize) -> Result<()>;
}

/// A commit and its first parents, as far as they were read.
pub(crate) struct FirstParents(Mutex<Vec<CommitId>>);

/// The files of the tables in a trial's virtual base, by their addresses. A merge writes them, and a trial keeps them here.
#[derive(Default)]
pub struct UnwrittenFiles(parking_lot::Mutex<HashMap<String, Bytes>>);

/// A merge with tables.
#[derive(Clone, Copy)]
pub struct TableMerge<'a> {
    /// The repository.
    pub repository: &'a RepositoryRecord,
    /// Whether only the outcome is asked for. Then nothing is written.
    pub is_trial: bool,
    /// Whether it merges two merge bases. The merge that they are for then reads the result, even in a trial.
    pub is_base: bool,
    /// Where a trial keeps the files of that result.
    pub unwritten: &'a UnwrittenFiles,
    /// Whether a table may get changes of both sides.
    pub may_combine: bool,
    /// Whether it undoes changes of the destination, as a revert and a choice of the source do.
    pub is_undoing: bool,
    /// Whether a cherry-pick, or a squash without a source, has given the sides changes that the base lacks. It is `None` if that
    /// is not known, and if the merge was told to ignore what expired history hides.
    pub shares_changes: Option<bool>,
    pub(crate) site: &'a dyn MergedRepository,
    pub(crate) ranges: &'a Arc<dyn RangeStore>,
    pub(crate) pool: &'a Pool,
    pub(crate) trees: Trees,
    /// In the order of [`MergedTree`].
    pub(crate) parents: [&'a FirstParents; 3],
}

impl UnwrittenFiles {
    /// Keeps a file.
    pub fn insert(&self, address: String, file: Bytes) {
        self.0.lock().insert(address, file);
    }

    /// Returns a file, if it is one of them.
    pub fn get(&self, address: &str) -> Option<Bytes> {
        self.0.lock().get(address).cloned()
    }
}

impl FirstParents {
    pub(crate) fn new(commit: Option<CommitId>) -> Self {
        Self(Mutex::new(commit.into_iter().collect()))
    }
}

#[boxed]
impl TableMerge<'_> {
    /// Returns the merge that gives the destination all that the source has, and nothing else.
    pub(crate) fn taking_source(mut self) -> Self {
        (self.trees.base, self.parents[0], self.is_undoing) = (self.trees.destination, self.parents[1], true);
        self.shares_changes = Some(false);
        self
    }

    /// Returns how a side differs from the base.
    pub(crate) fn diff(&self, side: MergedTree) -> Diff {
        Diff::new(Arc::clone(self.ranges), self.pool, self.trees.base, self.trees.of(side))
    }

    pub(crate) fn cursor(&self, side: MergedTree) -> TreeCursor {
        TreeCursor::new(Arc::clone(self.ranges), self.trees.of(side))
    }

    /// Returns whether the source's branch has been at the base.
    pub(crate) async fn source_continues_base(&self) -> Result<bool> {
        let Some(base) = self.commit(MergedTree::Base, 0).await? else { return Ok(true) };
        let generation = self.site.commit(&base).await?.generation;
        for commits_ago in 0..SOURCE_COMMITS {
            let Some(commit) = self.commit(MergedTree::Source, commits_ago).await? else { break };
            if self.site.commit(&commit).await?.generation <= generation {
                return Ok(commit == base);
            }
        }
        Ok(false)
    }

    async fn commit(&self, side: MergedTree, commits_ago: usize) -> Result<Option<CommitId>> {
        let mut known = self.parents[side as usize].0.lock().await;
        while known.len() <= commits_ago.min(EARLIER_COMMITS)
            && let Some(last) = known.last().copied()
        {
            let commit = self.site.commit(&last).await?;
            let Some(parent) = commit.parents.first() else { break };
            known.push(*parent);
        }
        Ok(known.get(commits_ago).copied())
    }

    /// Returns the tree that a side had some commits ago. It is empty if that commit has expired or is too far back.
    async fn tree(&self, side: MergedTree, commits_ago: usize) -> Result<TreeId> {
        if commits_ago == 0 {
            return Ok(self.trees.of(side));
        }
        match self.commit(side, commits_ago).await? {
            Some(commit) if !self.site.has_expired(&commit).await? => {
                Ok(self.site.commit(&commit).await?.metarange)
            }
            _ => Ok(None),
        }
    }

    /// Returns the entry that a side had at a path some commits ago.
    pub async fn entry(&self, side: MergedTree, commits_ago: usize, path: &str) -> Result<Option<Entry>> {
        let found =
            braid_tree::lookup(&**self.ranges, self.tree(side, commits_ago).await?, path.as_bytes()).await?;
        Ok(found.map(|record| record.entry()).transpose()?)
    }

    /// Returns up to `limit` objects that a side had some commits ago, from the first path of `bounds` and before the second.
    pub async fn list(
        &self,
        side: MergedTree,
        commits_ago: usize,
        bounds: [&str; 2],
        limit: usize,
    ) -> Result<Vec<(String, Entry)>> {
        let (mut cursor, mut found) =
            (TreeCursor::new(Arc::clone(self.ranges), self.tree(side, commits_ago).await?), Vec::new());
        let end = Bytes::copy_from_slice(bounds[1].as_bytes());
        cursor.expect(Wanted { end: Some(end.clone()), most: Some(limit as u64), ..Wanted::default() });
        cursor.seek(bounds[0].as_bytes()).await?;
        while found.len() < limit
            && let Some(record) = cursor.next().await?.filter(|record| record.key < end)
        {
            found.push((String::from_utf8_lossy(&record.key).into_owned(), record.entry()?));
        }
        Ok(found)
    }

    /// Returns up to `limit` paths with a prefix that differ between the base and a side, with their entries in both.
    pub async fn changes(&self, side: MergedTree, prefix: &str, limit: usize) -> Result<Vec<PathChange>> {
        collect(self.diff(side).under(prefix.as_bytes()), true, limit).await
    }

    /// Returns those of the source's changes that delete or replace an object.
    pub async fn losses(&self, prefix: &str, limit: usize) -> Result<Vec<PathChange>> {
        collect(self.diff(MergedTree::Source).under(prefix.as_bytes()), false, limit).await
    }

    /// Returns what the repository knows about copies of its storage.
    pub async fn storage_history(&self) -> Result<StorageHistory> {
        Ok(StorageHistory::new(self.repository.created, &self.site.metadata().await?))
    }

    /// Keeps GC from deleting an object that was written for the merge.
    pub async fn register_upload(&self, entry: &Entry) -> Result<()> {
        self.site.register_upload(&entry.address).await
    }
}

async fn collect(mut diff: Diff, with_additions: bool, limit: usize) -> Result<Vec<PathChange>> {
    let mut changes = Vec::new();
    while changes.len() < limit
        && let Some(found) = diff.next().await?
    {
        if with_additions || found.left.is_some() {
            let [old, new] =
                [found.left, found.right].map(|side| side.map(|record| record.entry()).transpose());
            changes.push((String::from_utf8_lossy(&found.key).into_owned(), [old?, new?]));
        }
    }
    Ok(changes)
}
