//! Merges whose result depends on more than one ancestor: several bases, squashes, cherry-picks and moves.

pub mod bases;
pub mod promotion;
pub mod undo;

use std::time::Duration;

use braid_policy::PathFilter;
use braid_tree::Strategy;
use braid_types::{Code, CommitId, DiffMode, Error, Random, Result, SeededRandom};
use futures::TryStreamExt;

use crate::operation::heads::conflicts::list_ref_conflicts;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::history::pack::pack_commits;
use crate::operation::read::diff::{DiffRequest, diff_refs};
use crate::operation::read::differences::DiffQuery;
use crate::scope::SystemScope;
use crate::testing::lake::*;

pub struct Dice(pub SeededRandom);

impl Dice {
    pub fn below(&self, limit: usize) -> usize {
        let mut bytes = [0; 4];
        self.0.fill(&mut bytes);
        u32::from_be_bytes(bytes) as usize % limit
    }

    pub fn one_of<'a, T>(&self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }
}

impl Lake {
    /// Commits changes such as `a=1`, and `a` for a deletion. The path is part of the content, so that no two files share data.
    pub async fn edit(&self, on: &str, changes: &[&str]) -> CommitId {
        for change in changes {
            match change.split_once('=') {
                Some((at, _)) => self.put(on, at, change).await,
                None => self.delete(on, change).await,
            }
        }
        self.commit(on).await
    }

    /// Returns what `edit` has put at each path.
    pub async fn files(&self, at: &str) -> Vec<String> {
        self.content(at).await.into_values().collect()
    }

    pub async fn try_squash(&self, source: &str, destination: &str) -> Result<CommitId> {
        self.world.clock.advance(Duration::from_secs(1));
        let request =
            MergeRequest { squash: true, ..self.merge_request(source, destination, Strategy::Refuse) };
        self.catalog.merge(&SystemScope, &repo(), &request, &self.by()).await
    }

    pub async fn revert_on(&self, on: &str, commit: CommitId) -> CommitId {
        self.catalog
            .revert(&SystemScope, &repo(), &self.pick_request(on, &commit.to_hex()), &self.by())
            .await
            .unwrap()
    }

    pub async fn pick_onto(&self, on: &str, commit: CommitId) -> CommitId {
        self.world.clock.advance(Duration::from_secs(1));
        self.catalog
            .cherry_pick(&SystemScope, &repo(), &self.pick_request(on, &commit.to_hex()), &self.by())
            .await
            .unwrap()
    }

    pub async fn conflicting_paths(&self, source: &str, destination: &str) -> Vec<String> {
        let mut conflicts =
            list_ref_conflicts(&self.catalog, &SystemScope, &repo(), &expr(source), &expr(destination))
                .await
                .unwrap();
        let mut paths = Vec::new();
        while let Some(conflict) = conflicts.next().await.unwrap() {
            paths.push(conflict.path.to_string());
        }
        paths
    }

    /// Returns the paths that the diff of a merge marks as conflicts, and its warnings.
    pub async fn preview(&self, source: &str, destination: &str) -> (Vec<String>, Vec<String>) {
        let (left, right) = (expr(destination), expr(source));
        let request = DiffRequest { left, right, mode: DiffMode::ThreeDot, query: DiffQuery::default() };
        let diff = diff_refs(&self.catalog, &SystemScope, &PathFilter::ALL, &repo(), &request).await.unwrap();
        let warnings = diff.warnings.clone();
        (
            lines(diff).await.iter().filter_map(|line| Some(line.strip_prefix('!')?.to_owned())).collect(),
            warnings,
        )
    }

    /// Asserts that a merge fails, and that it and its previews list these conflicts.
    pub async fn assert_conflicts(&self, source: &str, destination: &str, paths: &[&str]) -> Error {
        assert_eq!(self.conflicting_paths(source, destination).await, paths);
        assert_eq!(self.preview(source, destination).await.0, paths);
        let error = self.try_merge(source, destination, Strategy::Refuse).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, paths[0]), "{error}");
        error
    }

    /// Packs all commits, and returns a process that has read none and looks for packs at once.
    pub async fn packed(&self) -> Self {
        pack_commits(&self.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
        self.restarted_with(|settings| settings.short_walk = 0)
    }
}
