//! The paths that single commits changed. Their trees tell that, and after those have expired, packs do.
//!
//! Packs that were made after a commit was collected have no rows for it, and credit its changes to its children. What these commits
//! changed is unknown.

use std::collections::HashMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_packs::{Extent, Packs, PathSpan, PrefixRow};
use braid_tree::{Diff, TreeId, key_after};
use braid_types::{Code, CommitId, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use crate::context::merge_memory::MergeMemory;
use crate::guards::gc::{is_collected, load_live_tree};
use crate::guards::packed::{ignore_damaged_packs, open_packs};
use crate::operation::history::witness_trees::WitnessTrees;
use crate::operation::merge::scan::diff_pair::{common_paths, next_from};
use crate::operation::merge::sides::MergeSite;

/// The paths that are asked about.
#[derive(Clone, Copy)]
pub(crate) enum Among<'a> {
    /// The paths in which two trees differ.
    Differences([TreeId; 2]),
    /// The paths in ascending spans that do not overlap.
    Spans(&'a [PathSpan]),
}

/// The paths that a commit changed, among those that were asked about. `None` if that is unknown.
pub(crate) type ChangedPaths = Option<Vec<String>>;

/// A commit with one parent.
#[derive(Clone, Copy)]
struct Edit {
    commit: CommitId,
    parent: CommitId,
}

/// Returns the span of one path.
pub(crate) fn span_of(path: &[u8]) -> PathSpan {
    PathSpan { start: Bytes::copy_from_slice(path), end: Some(key_after(path)) }
}

/// Returns the paths of a diff in ascending spans.
async fn paths_in(mut diff: Diff, spans: &[PathSpan], memory: &MergeMemory) -> Result<Vec<String>> {
    let mut found = Vec::new();
    let mut next = None::<String>;
    for span in spans {
        if next.as_ref().is_none_or(|path| *path.as_bytes() < *span.start) {
            diff.seek(&span.start);
            next = next_from(&mut diff, b"").await?;
        }
        while let Some(path) = next.take_if(|path| span.contains(path.as_bytes())) {
            memory.keep(1, path.len())?;
            found.push(path);
            next = next_from(&mut diff, b"").await?;
        }
        if next.is_none() {
            break;
        }
    }
    Ok(found)
}

#[boxed]
impl MergeSite<'_> {
    /// Returns the paths of each change. A change is given by commits that all made it, of which any one can tell.
    pub(crate) async fn changed_paths(
        &self,
        changes: &[Vec<CommitId>],
        among: Among<'_>,
    ) -> Result<Vec<ChangedPaths>> {
        let mut found = Vec::new();
        let mut expired = Vec::new();
        for commits in changes {
            let paths = self.by_trees(commits, among).await?;
            if paths.is_none() {
                expired.extend(commits);
            }
            found.push(paths);
        }
        if expired.is_empty() {
            return Ok(found);
        }
        let packed = self.by_packs(&expired, among).await?;
        for (paths, commits) in found.iter_mut().zip(changes).filter(|(paths, _)| paths.is_none()) {
            *paths = commits.iter().find_map(|commit| packed.get(commit)).cloned();
        }
        Ok(found)
    }

    async fn by_trees(&self, commits: &[CommitId], among: Among<'_>) -> Result<ChangedPaths> {
        for commit in commits {
            let Some([before, after]) = self.live_trees(*commit).await? else { continue };
            return Ok(Some(match among {
                Among::Differences([left, right]) => {
                    common_paths([self.diff(before, after), self.diff(left, right)], self.memory).await?
                }
                Among::Spans(spans) => paths_in(self.diff(before, after), spans, self.memory).await?,
            }));
        }
        Ok(None)
    }

    /// Returns the trees before and after a commit with one parent, unless one of them has expired.
    async fn live_trees(&self, commit: CommitId) -> Result<Option<[TreeId; 2]>> {
        let Some(Edit { parent, .. }) = self.edit(commit).await? else { return Ok(None) };
        let mut trees = [None; 2];
        for (tree, id) in trees.iter_mut().zip([parent, commit]) {
            match load_live_tree(self.context, self.reads, self.repository, &id).await {
                Err(error) if error.code() == Code::DataNotFound => return Ok(None),
                live => *tree = live?,
            }
        }
        Ok(Some(trees))
    }

    /// Returns `None` if the commit is missing, or has not exactly one parent.
    async fn edit(&self, commit: CommitId) -> Result<Option<Edit>> {
        match self.context.load_commit(self.reads, self.repository, &commit).await {
            Err(error) if error.code() == Code::CommitNotFound => Ok(None),
            loaded => Ok(match loaded?.parents[..] {
                [parent] => Some(Edit { commit, parent }),
                _ => None,
            }),
        }
    }

    /// Returns the paths of those commits for which packs know them.
    async fn by_packs(
        &self,
        commits: &[CommitId],
        among: Among<'_>,
    ) -> Result<HashMap<CommitId, Vec<String>>> {
        let Self { context, reads, repository, .. } = *self;
        let mut known = HashMap::new();
        let mut edits = Vec::new();
        for commit in commits {
            match self.edit(*commit).await? {
                Some(_) if self.is_empty(*commit).await? => drop(known.insert(*commit, Vec::new())),
                edit => edits.extend(edit),
            }
        }
        let Some(packs) = open_packs(context, reads, repository, &[]).await? else { return Ok(known) };
        let packed = self.read_packs(&packs, &edits, among).await?;
        for Edit { commit, parent } in edits {
            if let Some(paths) = packed.get(&commit)
                && (packed.contains_key(&parent)
                    || !is_collected(reads, repository, &parent).await?
                    || self.is_empty(parent).await?)
            {
                known.insert(commit, paths.clone());
            }
        }
        Ok(known)
    }

    /// Returns whether a commit has the tree of its first parent.
    async fn is_empty(&self, id: CommitId) -> Result<bool> {
        let commit = self.context.load_commit(self.reads, self.repository, &id).await?;
        let Some(parent) = commit.parents.first() else { return Ok(commit.metarange.is_none()) };
        Ok(self.context.load_commit(self.reads, self.repository, parent).await?.metarange == commit.metarange)
    }

    /// Returns the paths of those of the commits and their parents that have any row. Rows are sorted by path, so all are read.
    async fn read_packs(
        &self,
        packs: &Packs,
        edits: &[Edit],
        among: Among<'_>,
    ) -> Result<HashMap<CommitId, Vec<String>>> {
        let Self { context, repository, .. } = *self;
        let ids = edits.iter().flat_map(|edit| [edit.commit, edit.parent]);
        let wanted: HashMap<_, _> = ids.filter_map(|id| Some((packs.graph().position(&id)?, id))).collect();
        let mut found = HashMap::<_, Vec<_>>::new();
        let extent = |row: &PrefixRow| match wanted.get(&row.position) {
            Some(id) if edits.iter().any(|edit| edit.commit == *id) => Extent::All,
            // Of a parent, it only matters that it has a row.
            Some(_) => Extent::First,
            None => Extent::Nothing,
        };
        let trees = WitnessTrees(Arc::clone(self.ranges));
        let everywhere = PathSpan::default();
        let read = packs.touch_groups(&trees, &everywhere, &extent).await;
        let Some(mut groups) = ignore_damaged_packs(context, repository, packs.manifest(), read).await?
        else {
            return Ok(found);
        };
        while let Some(group) = groups.try_next().await.transpose() {
            let Some(touches) = ignore_damaged_packs(context, repository, packs.manifest(), group).await?
            else {
                return Ok(HashMap::new());
            };
            let mut changed = HashMap::<_, Vec<_>>::new();
            for touch in touches.iter() {
                if let Some(id) = wanted.get(&touch.position) {
                    changed.entry(*id).or_default().push(span_of(touch.path()));
                }
            }
            for (id, paths) in changed {
                let selected = self.select(&paths, among).await?;
                found.entry(id).or_default().extend(selected);
            }
        }
        Ok(found)
    }

    /// Returns those of some ascending paths that are asked about.
    async fn select(&self, paths: &[PathSpan], among: Among<'_>) -> Result<Vec<String>> {
        let spans = match among {
            Among::Differences([left, right]) => {
                return paths_in(self.diff(left, right), paths, self.memory).await;
            }
            Among::Spans(spans) => spans,
        };
        let is_asked = |path: &&Bytes| {
            let begun = spans.partition_point(|span| span.start <= **path);
            spans[..begun].last().is_some_and(|span| span.contains(path))
        };
        let asked = paths.iter().map(|path| &path.start).filter(is_asked);
        asked
            .map(|path| self.memory.keep(1, path.len()).map(|()| String::from_utf8_lossy(path).into_owned()))
            .collect()
    }
}
