//! The paths that both sides of a merge have changed through a cherry-pick or a squash, and that one side has changed back.
//!
//! Compared with the base, that side has done nothing, so a merge by path would drop its deletion or its revert without a word. These
//! paths are disputed. Most squashes make their source a base instead, so this concerns only those whose source is unknown or has expired.
//!
//! A table that Braid combines tells from its own history whether rows were taken back. That history may be gone with the commits that have expired.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::{Record, Side, TreeId, lookup};
use braid_types::{Code, CommitId, Error, Result};
use bytes::Bytes;

use super::changed_paths::{Among, span_of};
use crate::graph::{SharedPick, Squashes};
use crate::model::commit_text::EXPIRED_KEY;
use crate::operation::history::merge_base::MergeBase;
use crate::operation::merge::Merger;
use crate::operation::merge::sides::MergeSite;
use crate::operation::merge::tables::TableDecisions;
use crate::ports::table_merge::{MergedRepository, Trees};

/// The commit through which both sides have a change.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Carrier {
    Pick(CommitId),
    Squash(CommitId),
}

struct Finder<'a> {
    site: MergeSite<'a>,
    trees: Trees,
    tables: &'a TableDecisions,
    paths: BTreeMap<Bytes, Carrier>,
    /// An expired commit without whose changes the search is incomplete.
    unknown: Option<CommitId>,
}

impl Merger<'_> {
    /// Returns the paths that one side changed back after a cherry-pick or a squash, with that commit.
    #[boxed]
    pub(crate) async fn find_taken_back(
        &self,
        site: MergeSite<'_>,
        trees: Trees,
        base: &MergeBase,
        tables: &TableDecisions,
    ) -> Result<BTreeMap<Bytes, Carrier>> {
        let mut finder = Finder { site, trees, tables, paths: BTreeMap::new(), unknown: None };
        if !base.picks.is_empty() {
            finder.after_picks(&base.picks).await?;
        }
        for (squashes, side) in base.squashes.iter().zip([Side::Dest, Side::Source]) {
            if !squashes.edits_of_other.is_empty() {
                finder.after_squashes(squashes, [trees.of(side), trees.of(side.other())]).await?;
            }
        }
        let Some(commit) = finder.unknown.filter(|_| self.ignores_expired == Some(false)) else {
            return Ok(finder.paths);
        };
        let message = format!(
            "the history around commit '{}' has expired, so the merge cannot tell whether one side took back what a cherry-pick or a \
             squash brought: check the diff for files or rows that were deleted on one side, and merge with the metadata {EXPIRED_KEY}=ignore",
            commit.short()
        );
        Err(Error::new(Code::DataNotFound, commit.to_hex(), message))
    }
}

/// Returns the change of each commit.
fn each(commits: &[CommitId]) -> Vec<Vec<CommitId>> {
    commits.iter().map(|commit| vec![*commit]).collect()
}

#[boxed]
impl Finder<'_> {
    async fn after_picks(&mut self, picks: &[SharedPick]) -> Result<()> {
        let changes: Vec<_> = picks.iter().map(|pick| vec![pick.commit, pick.origin]).collect();
        let differing = Among::Differences([self.trees.destination, self.trees.source]);
        for (path, pick) in self.one_sided(&changes, differing).await? {
            self.paths.insert(path, Carrier::Pick(pick));
        }
        self.check_tables(&changes, &[]).await
    }

    /// `own` is the tree of the side with the squashes.
    async fn after_squashes(&mut self, squashes: &Squashes, [own, other]: [TreeId; 2]) -> Result<()> {
        let base = self.trees.base;
        let changes = each(&squashes.commits);
        let edits = each(&squashes.edits_of_other);
        let mut taken_back = BTreeMap::new();
        if other != base {
            taken_back = self.one_sided(&changes, Among::Differences([base, other])).await?;
        }
        if own != base {
            let by_other = self.one_sided(&edits, Among::Differences([base, own])).await?;
            let spans: Vec<_> = by_other.keys().map(|path| span_of(path)).collect();
            if !spans.is_empty() {
                taken_back.extend(self.changed(&changes, Among::Spans(&spans)).await?);
            }
        }
        self.paths.extend(taken_back.into_iter().map(|(path, squash)| (path, Carrier::Squash(squash))));
        self.check_tables(&changes, &edits).await
    }

    /// Returns the paths of some changes, each with the first commit of one that has it.
    async fn changed(
        &mut self,
        changes: &[Vec<CommitId>],
        among: Among<'_>,
    ) -> Result<BTreeMap<Bytes, CommitId>> {
        let mut found = BTreeMap::new();
        for (commits, paths) in changes.iter().zip(self.site.changed_paths(changes, among).await?) {
            match paths {
                Some(paths) => found.extend(paths.into_iter().map(|path| (path.into(), commits[0]))),
                None => self.unknown = Some(commits[0]),
            }
        }
        Ok(found)
    }

    /// Returns those of them that are files outside of tables, and that one side has as the base does.
    async fn one_sided(
        &mut self,
        changes: &[Vec<CommitId>],
        among: Among<'_>,
    ) -> Result<BTreeMap<Bytes, CommitId>> {
        let mut found = BTreeMap::new();
        for (path, commit) in self.changed(changes, among).await? {
            let is_file = !path.ends_with(b"/") && !self.tables.covers(&String::from_utf8_lossy(&path));
            if is_file && self.is_one_sided(&path).await? {
                found.insert(path, commit);
            }
        }
        Ok(found)
    }

    async fn is_one_sided(&self, path: &[u8]) -> Result<bool> {
        let mut records = Vec::new();
        for tree in [self.trees.base, self.trees.destination, self.trees.source] {
            records.push(lookup(&**self.site.ranges, tree, path).await?);
        }
        let identities: Vec<_> = records.iter().map(|record| record.as_ref().map(Record::identity)).collect();
        Ok(identities[1..].contains(&identities[0]))
    }

    /// Notes an expired commit among `shared` and `edits` that changed a table of this merge, if `shared` changed that table.
    async fn check_tables(&mut self, shared: &[Vec<CommitId>], edits: &[Vec<CommitId>]) -> Result<()> {
        let mut logs = self.tables.logs();
        if logs.is_empty() {
            return Ok(());
        }
        let mut expired = Vec::new();
        for commits in shared.iter().chain(edits) {
            for commit in commits {
                if self.site.has_expired(commit).await? {
                    expired.push(commits.clone());
                    break;
                }
            }
        }
        if expired.is_empty() {
            return Ok(());
        }
        let paths = self.changed(shared, Among::Spans(&logs)).await?;
        logs.retain(|log| {
            paths.range(log.start.clone()..).next().is_some_and(|(path, _)| log.contains(path))
        });
        if !logs.is_empty() {
            let commit = self.changed(&expired, Among::Spans(&logs)).await?.into_values().next();
            self.unknown = commit.or(self.unknown);
        }
        Ok(())
    }
}
