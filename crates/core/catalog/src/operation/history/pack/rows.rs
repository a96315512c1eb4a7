//! The rows of one commit: one for each large directory that it adds or removes, and one for each other changed path.
//!
//! Commits do not record moves or imports, so directories are found in the diff. One is counted when a run of additions or of removals
//! begins in it, which takes only its two ends. Small commits have no such run, and read nothing more.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_packs::{PathChange, PathSpan, PrefixChange};
use braid_tree::{Diff, Difference, DifferenceKind, TreeId, count_between, prefix_end};
use braid_types::{Commit, CommitId, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::guards::gc::load_expiry;
use crate::operation::history::changes::{CommitChanges, ComparedTrees, open_differences};
use crate::record::RepositoryRecord;
use crate::transaction::load::reload_repository;

/// Length of the run at which a directory is counted.
const RUN_PATHS: u64 = 1_000;

pub(super) enum CommitRow {
    Path(PathChange),
    Prefix(PrefixChange),
    Relocation(PathChange),
}

/// The rows of a commit, by path.
pub(super) struct CommitRows<'a> {
    pub(super) directories: Directories<'a>,
    /// `None` at its end.
    diff: Option<Diff>,
    ahead: VecDeque<Difference>,
    /// `None` if every path gets a row.
    run_paths: Option<usize>,
    /// A path of the last row. The directories around it were decided before.
    previous: Option<Bytes>,
}

/// Decides which directories of a commit get a row.
pub(super) struct Directories<'a> {
    pub(super) id: CommitId,
    pub(super) commit: Arc<Commit>,
    context: &'a Context,
    repository: &'a RepositoryRecord,
    trees: ComparedTrees,
}

impl<'a> CommitRows<'a> {
    pub(super) async fn open(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        id: CommitId,
        wants_prefixes: bool,
    ) -> Result<Self> {
        let CommitChanges { commit, diff, trees } =
            open_differences(context, repository, id, PathSpan::default(), Diff::with_relocations).await?;
        Ok(Self {
            directories: Directories { id, commit, context, repository, trees },
            diff: Some(diff),
            ahead: VecDeque::new(),
            run_paths: wants_prefixes.then_some(context.settings.pack_prefix_paths.min(RUN_PATHS) as usize),
            previous: None,
        })
    }

    pub(super) async fn next(&mut self) -> Result<Option<CommitRow>> {
        self.read_ahead().await?;
        let candidates = self.candidates();
        let Some(first) = self.ahead.pop_front() else { return Ok(None) };
        self.previous = Some(first.key.clone());
        for prefix in candidates {
            if let Some(change) = self.directories.change(prefix, first.kind == DifferenceKind::Added).await?
            {
                self.skip(&change.prefix);
                return Ok(Some(CommitRow::Prefix(change)));
            }
        }
        let row = if first.is_relocation() { CommitRow::Relocation } else { CommitRow::Path };
        Ok(Some(row(self.directories.trees.change(first).await?)))
    }

    async fn read_ahead(&mut self) -> Result<()> {
        while self.ahead.len() < self.run_paths.unwrap_or(1)
            && let Some(diff) = &mut self.diff
        {
            match diff.next().await? {
                Some(difference) => self.ahead.push_back(difference),
                None => self.diff = None,
            }
        }
        Ok(())
    }

    /// Returns the directories whose changes begin with the run ahead, the outermost first.
    fn candidates(&self) -> Vec<Bytes> {
        let Some(last) = self.run_paths.and_then(|paths| self.ahead.get(paths - 1)) else {
            return Vec::new();
        };
        let Difference { key, kind, .. } = &self.ahead[0];
        if *kind == DifferenceKind::Changed || *kind != last.kind {
            return Vec::new();
        }
        let shared = |other: &Bytes| key.iter().zip(other).take_while(|(one, other)| one == other).count();
        let ends = self.previous.as_ref().map_or(0, |previous| shared(previous) + 1)..=shared(&last.key);
        ends.filter(|end| *end == 0 || key[end - 1] == b'/')
            .map(|end| Bytes::copy_from_slice(&key[..end]))
            .collect()
    }

    /// Skips a directory that has all of the run ahead.
    fn skip(&mut self, prefix: &[u8]) {
        self.ahead.clear();
        match (&mut self.diff, prefix_end(prefix)) {
            (Some(diff), Some(end)) => diff.seek(&end),
            _ => self.diff = None,
        }
    }
}

#[boxed]
impl Directories<'_> {
    /// Returns `None` unless one row can stand for all changes in the directory.
    async fn change(&self, prefix: Bytes, is_added: bool) -> Result<Option<PrefixChange>> {
        let ComparedTrees { old, new, .. } = self.trees;
        let [with, without] = if is_added { [new, old] } else { [old, new] };
        if self.count(without, &prefix).await? > 0 {
            return Ok(None);
        }
        let paths = self.count(with, &prefix).await?;
        let witness = if is_added { self.id } else { self.commit.parents[0] };
        if paths < self.context.settings.pack_prefix_paths || self.has_expired(witness).await? {
            return Ok(None);
        }
        let is_merged = self.is_merged(&prefix).await?;
        Ok(with.zip(is_merged).map(|(tree, is_merged)| PrefixChange {
            prefix,
            is_added,
            is_merged,
            paths,
            tree,
        }))
    }

    async fn count(&self, tree: TreeId, prefix: &[u8]) -> Result<u64> {
        Ok(count_between(&*self.trees.ranges, tree, prefix, prefix_end(prefix).as_deref()).await?)
    }

    /// GC may have replaced the witnesses of this commit already, and then deletes its tree without another look.
    async fn has_expired(&self, id: CommitId) -> Result<bool> {
        let snapshot = self.context.snapshot().await?;
        let repository = reload_repository(&snapshot, self.repository).await?;
        Ok(load_expiry(&snapshot, &repository, &id).await?.is_some())
    }

    /// Returns `None` if the paths of the directory may differ in that.
    async fn is_merged(&self, prefix: &[u8]) -> Result<Option<bool>> {
        let Self { context, repository, trees, .. } = self;
        let mut is_merged = Some(false);
        for parent in &trees.other_parents {
            if is_same_under(context, repository, [*parent, trees.new], prefix).await? {
                return Ok(Some(true));
            }
            if !is_same_under(context, repository, [*parent, trees.old], prefix).await? {
                is_merged = None;
            }
        }
        Ok(is_merged)
    }
}

#[boxed]
pub(super) async fn is_same_under(
    context: &Context,
    repository: &RepositoryRecord,
    trees: [TreeId; 2],
    prefix: &[u8],
) -> Result<bool> {
    let mut diff =
        Diff::new(context.ranges(repository).await?, context.pool(), trees[0], trees[1]).under(prefix);
    Ok(diff.next().await?.is_none())
}
