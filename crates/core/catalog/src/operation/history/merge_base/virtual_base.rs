//! The tree against which two sides are compared. Several merge bases are first merged into a *virtual* one, as Git does.
//!
//! Where that merge has a conflict, the path is *disputed*. The virtual base gets a value there that equals no entry, so the path
//! conflicts unless both sides agree. Whatever else makes the base of a path doubtful is expressed in the same way.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use braid_boxed::boxed;
use braid_tree::{
    Change, Diff, Merge, MergeResult, RangeStore, Record, Side, TreeId, Value, address_changes, lookup,
};
use braid_types::{Code, CommitId, Result};
use bytes::Bytes;
use futures::{StreamExt, stream};
use parking_lot::Mutex;

use super::scratch::Scratch;
use crate::context::merge_memory::{MergeMemory, record_bytes};
use crate::context::{BaseChanges, Context};
use crate::graph::{Fork, KnownAncestors, SharedPick, Squashes, UndoneMerge};
use crate::guards::gc::load_live_tree;
use crate::guards::packed::find_fork;
use crate::model::choices::Choices;
use crate::record::RepositoryRecord;
use crate::transaction::commits::RepositoryCommits;
use crate::view::Reads;

/// The bases of bases are followed to this depth, which bounds the stack. Beyond that, all differences are disputed.
const DEPTH: usize = 64;

/// From this many bases on, the ancestors of the merged ones are kept, so that the next one needs no search from all of them.
const MANY_BASES: usize = 8;

/// A disputed path is in this many lists: that of the base, and the changes that make its tree.
const DISPUTE_ITEMS: usize = 2;

/// The beginning of a disputed path's identity. An entry's is a hash, which is longer.
const DISPUTED: &[u8] = b"disputed";
/// Data that is no entry, so that nothing takes it for one.
const NO_ENTRY: &[u8] = &[0xff];

/// The base of a merge.
#[derive(Debug, Clone, Default)]
pub struct MergeBase {
    pub(crate) tree: TreeId,
    /// The commit of that tree, or the one into which the other bases were merged.
    pub(crate) commit: Option<CommitId>,
    pub(crate) is_virtual: bool,
    /// All merge bases.
    pub(crate) commits: Vec<CommitId>,
    /// The paths about which the bases disagree.
    pub(crate) disputed: BTreeSet<Bytes>,
    pub(crate) picks: Vec<SharedPick>,
    /// The squashes of the destination and of the source that the tree does not account for.
    pub(crate) squashes: [Squashes; 2],
    pub(crate) undone: Option<UndoneMerge>,
}

impl MergeBase {
    /// Returns whether a cherry-pick, or a squash without a source, has given the sides changes that the tree lacks.
    pub(crate) fn shares_changes(&self) -> bool {
        !self.picks.is_empty() || self.squashes.iter().any(|squashes| !squashes.edits_of_other.is_empty())
    }
}

/// What a merge of two bases does beyond comparing paths.
#[derive(Default)]
pub struct Settlement {
    /// The conflicts that are resolved.
    pub(crate) choices: Choices,
    /// The values whose addresses the merged tree gets where it has their data.
    pub(crate) addresses: BTreeMap<Bytes, Value>,
    /// What is put on top of the merged tree.
    pub(crate) changes: Vec<Change>,
    /// The paths that conflict although their records do not.
    pub(crate) disputed: Vec<Bytes>,
}

/// Applies the rules of tables, erasures, cherry-picks and squashes to the merge of two bases.
#[boxed]
pub trait BaseRules: Sync {
    /// The trees and the commits are those of the destination and of the source.
    async fn settle(
        &self,
        base: &MergeBase,
        trees: [TreeId; 2],
        commits: [CommitId; 2],
    ) -> Result<Settlement>;
}

/// Makes the base of one merge or diff.
pub struct BaseBuilder<'a> {
    pub(crate) context: &'a Context,
    pub(crate) reads: &'a dyn Reads,
    pub(crate) repository: &'a RepositoryRecord,
    /// Holds the temporary trees of the bases that were merged.
    pub scratch: Scratch,
    pub(crate) memory: Arc<MergeMemory>,
    /// Counts the merges. Each has a value of its own for its disputes, so that two of them never agree.
    merges: AtomicU32,
    /// The inner virtual bases by their commits. Branches that cross again and again need each one many times.
    inner: Mutex<HashMap<Vec<CommitId>, MergeBase>>,
}

/// Returns whether a record of a base stands for a disputed path.
pub(crate) fn is_disputed(record: &Record) -> bool {
    record.value.data() == NO_ENTRY && record.identity().starts_with(DISPUTED)
}

impl<'a> BaseBuilder<'a> {
    /// `stored` has the repository's trees, and `may_write` tells whether this process may add files to it.
    pub(crate) fn new(
        context: &'a Context,
        reads: &'a dyn Reads,
        repository: &'a RepositoryRecord,
        stored: Arc<dyn RangeStore>,
        may_write: bool,
    ) -> Self {
        let scratch = Scratch::new(stored, context.settings.virtual_base_bytes, may_write);
        Self {
            context,
            reads,
            repository,
            scratch,
            memory: Arc::new(context.merge_memory()),
            merges: AtomicU32::new(0),
            inner: Mutex::default(),
        }
    }

    /// Returns the base of two sides that share history. Without `rules`, bases are merged path by path.
    ///
    /// # Errors
    /// [`Code::LimitExceeded`] if the bases exceed the memory budget, and [`Code::DataNotFound`] if one has expired.
    pub async fn base(&self, fork: Fork, rules: Option<&dyn BaseRules>) -> Result<MergeBase> {
        self.combine(fork, rules, &[]).await
    }

    /// Returns a tree without disputes, for readers: each disputed path has what the destination has.
    pub async fn readable(&self, base: &MergeBase, destination: TreeId) -> Result<TreeId> {
        let ranges = self.scratch.reader();
        let mut changes = BTreeMap::new();
        for path in &base.disputed {
            let record = lookup(&*ranges, destination, path).await?;
            changes.insert(path.clone(), record.map(|record| record.value));
        }
        self.fold(base.tree, changes).await
    }

    /// Returns the changes that dispute these paths.
    pub(crate) fn disputes<'p>(&self, paths: impl Iterator<Item = &'p Bytes>) -> BaseChanges {
        let number = self.merges.fetch_add(1, Ordering::Relaxed);
        let value = Value::framed(&[DISPUTED, &number.to_be_bytes()].concat(), NO_ENTRY);
        paths.map(|path| (Bytes::copy_from_slice(path), Some(value.clone()))).collect()
    }

    /// Returns the commits with their trees. GC keeps what squashes make a base, but not in every mix with their reverts. Then the
    /// fork falls back to its common ancestors.
    async fn live_bases(&self, fork: &mut Fork) -> Result<Vec<(CommitId, TreeId)>> {
        match self.trees(&fork.bases).await {
            Err(error) if error.code() == Code::DataNotFound && fork.bases != fork.common_ancestors => {
                fork.bases.clone_from(&fork.common_ancestors);
                for (squashes, more) in fork.beyond_bases.iter_mut().zip(&fork.beyond_ancestors) {
                    squashes.commits.extend(&more.commits);
                    squashes.edits_of_other.extend(&more.edits_of_other);
                }
                self.trees(&fork.bases).await
            }
            trees => trees,
        }
    }

    async fn trees(&self, commits: &[CommitId]) -> Result<Vec<(CommitId, TreeId)>> {
        self.memory.keep(commits.len(), 0)?;
        let mut trees = Vec::new();
        for commit in commits {
            trees.push((*commit, load_live_tree(self.context, self.reads, self.repository, commit).await?));
        }
        Ok(trees)
    }
}

#[boxed]
impl BaseBuilder<'_> {
    /// Merges the bases of a fork, one after the other. `outer` are the unfinished virtual bases that wait for this one.
    async fn combine(
        &self,
        mut fork: Fork,
        rules: Option<&dyn BaseRules>,
        outer: &[TreeId],
    ) -> Result<MergeBase> {
        let bases = self.live_bases(&mut fork).await?;
        let known = self.inner.lock().get(&fork.bases).cloned();
        let combined = match known {
            Some(known) => known,
            None => self.merge_all(&bases, rules, outer).await?,
        };
        if combined.is_virtual && !outer.is_empty() {
            self.inner.lock().insert(fork.bases, combined.clone());
        }
        Ok(MergeBase { picks: fork.picks, squashes: fork.beyond_bases, undone: fork.undone, ..combined })
    }

    async fn merge_all(
        &self,
        bases: &[(CommitId, TreeId)],
        rules: Option<&dyn BaseRules>,
        outer: &[TreeId],
    ) -> Result<MergeBase> {
        let Some(&(first, tree)) = bases.first() else { return Ok(MergeBase::default()) };
        let mut combined = MergeBase {
            tree,
            commit: Some(first),
            is_virtual: bases.len() > 1,
            commits: bases.iter().map(|(id, _)| *id).collect(),
            ..MergeBase::default()
        };
        let commits = RepositoryCommits::new(self.context, self.reads, self.repository);
        let mut ancestors = (bases.len() >= MANY_BASES).then(|| KnownAncestors::none(first));
        for (count, &(next, tree)) in bases.iter().enumerate().skip(1) {
            if let Some(ancestors) = &mut ancestors {
                ancestors.advance(&commits, bases[count - 1].0).await?;
            }
            if tree == combined.tree {
                continue;
            }
            let only = match &mut ancestors {
                Some(ancestors) => ancestors.only_base(&commits, next).await?,
                None => None,
            };
            let fork = match only {
                Some(base) => Fork::at(base),
                None => {
                    let tips = [bases[..count].iter().map(|(id, _)| *id).collect(), vec![next]];
                    let patience = self.context.settings.short_walk.saturating_add(count as u32);
                    find_fork(self.context, self.reads, self.repository, tips, patience).await?
                }
            };
            self.admit([combined.tree, tree]).await?;
            let changes = match self.base_of_bases(fork, rules, &[outer, &[combined.tree]].concat()).await? {
                Some(base) => self.merge(&mut combined, base, (next, tree), rules).await?,
                None => self.dispute_differences(&mut combined, tree).await?,
            };
            combined.tree = self.fold(combined.tree, changes).await?;
            let inner: Vec<_> = self.inner.lock().values().map(|base| base.tree).collect();
            self.scratch.keep_only(&[outer, &inner, &[combined.tree]].concat());
        }
        Ok(combined)
    }

    /// Waits for the memory to merge two bases. Only the ranges in which they differ are read, and those of their base.
    async fn admit(&self, trees: [TreeId; 2]) -> Result<()> {
        let unshared = self.memory.unshared(&*self.scratch.reader(), trees[0], &trees[1..]).await?;
        let bytes = record_bytes(unshared.iter().flatten().flatten());
        drop(unshared);
        self.memory.admit(0, bytes.saturating_add(bytes / 2)).await
    }

    /// Returns `None` if it is out of reach.
    async fn base_of_bases(
        &self,
        fork: Fork,
        rules: Option<&dyn BaseRules>,
        outer: &[TreeId],
    ) -> Result<Option<MergeBase>> {
        if outer.len() > DEPTH {
            return Ok(None);
        }
        match self.combine(fork, rules, outer).await {
            Err(error) if error.code() == Code::DataNotFound => Ok(None),
            base => base.map(Some),
        }
    }

    /// Merges a commit into `combined`, and returns the changes that are yet to be put on top.
    async fn merge(
        &self,
        combined: &mut MergeBase,
        mut base: MergeBase,
        source: (CommitId, TreeId),
        rules: Option<&dyn BaseRules>,
    ) -> Result<BaseChanges> {
        let (commit, tree) = source;
        // Neither tree has an entry at these paths.
        base.disputed.extend(combined.disputed.iter().cloned());
        let Settlement { choices, addresses, changes, disputed } = match rules.zip(combined.commit) {
            Some((rules, first)) => rules.settle(&base, [combined.tree, tree], [first, commit]).await?,
            None => Settlement::default(),
        };
        let conflicts = Arc::new(Mutex::new(Ok(disputed)));
        let memory = Arc::clone(&self.memory);
        let noted = Arc::clone(&conflicts);
        let choices = braid_tree::Choices::new(move |path| {
            choices.side(&String::from_utf8_lossy(path)).or_else(|| {
                let mut noted = noted.lock();
                if noted.is_ok()
                    && let Err(error) = memory.keep(DISPUTE_ITEMS, path.len())
                {
                    *noted = Err(error);
                }
                // Without memory, the conflict stays and ends the merge.
                noted.as_mut().ok()?.push(Bytes::copy_from_slice(path));
                Some(Side::Dest)
            })
        });
        let merge = Merge { base: base.tree, dest: combined.tree, source: tree, choices, ..Merge::default() };
        let format = self.context.tree_format(self.repository)?;
        let merged =
            braid_tree::merge(&self.scratch.writer(), &self.context.merge_pool, &format, &merge).await?;
        let conflicts = std::mem::replace(&mut *conflicts.lock(), Ok(Vec::new()))?;
        match merged {
            MergeResult::Merged(folded) => combined.tree = folded.tree,
            MergeResult::Conflicts(_) => unreachable!("a side was chosen for every conflict"),
        }
        let relocations = address_changes(&self.scratch.reader(), combined.tree, &addresses).await?;
        let changes = relocations.into_iter().chain(changes);
        let mut all: BTreeMap<_, _> = changes.map(|change| (change.key, change.value)).collect();
        all.extend(self.disputes(conflicts.iter()));
        combined.disputed.extend(conflicts);
        Ok(all)
    }

    /// Returns the changes that dispute every path in which `combined` differs from a tree.
    async fn dispute_differences(&self, combined: &mut MergeBase, tree: TreeId) -> Result<BaseChanges> {
        let mut diff = Diff::new(self.scratch.reader(), &self.context.merge_pool, combined.tree, tree);
        while let Some(difference) = diff.next().await? {
            self.memory.keep(DISPUTE_ITEMS, difference.key.len())?;
            combined.disputed.insert(Bytes::copy_from_slice(&difference.key));
        }
        Ok(self.disputes(combined.disputed.iter()))
    }

    /// Returns a temporary tree with these changes.
    pub(crate) async fn fold(&self, tree: TreeId, changes: BaseChanges) -> Result<TreeId> {
        let changes = changes.into_iter().map(|(key, value)| Change { key, value }).collect();
        self.fold_into(&self.scratch.writer(), tree, changes).await
    }

    pub(crate) async fn fold_into(
        &self,
        store: &Arc<dyn RangeStore>,
        tree: TreeId,
        changes: Vec<Change>,
    ) -> Result<TreeId> {
        if changes.is_empty() {
            return Ok(tree);
        }
        let (format, changes) =
            (self.context.tree_format(self.repository)?, stream::iter(changes).map(Ok).boxed());
        Ok(Box::pin(braid_tree::fold(store, &self.context.merge_pool, &format, tree, changes)).await?.tree)
    }
}
