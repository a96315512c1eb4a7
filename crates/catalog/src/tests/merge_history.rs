//! Merges whose result depends on more than one ancestor: several bases, squashes, cherry-picks and moves.

mod bases;
mod git;
mod links;
mod moves;
mod unknown_sources;

use std::time::Duration;

use braid_types::{Code, CommitId, Error, Random, Result, SeededRandom};
use futures::TryStreamExt;

use super::lake::*;
use crate::{MergeRequest, Strategy};

pub(super) struct Dice(pub(super) SeededRandom);

impl Dice {
    pub(super) fn below(&self, limit: usize) -> usize {
        let mut bytes = [0; 4];
        self.0.fill(&mut bytes);
        u32::from_be_bytes(bytes) as usize % limit
    }

    pub(super) fn one_of<'a, T>(&self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }
}

impl Lake {
    /// Commits changes such as `a=1`, and `a` for a deletion. The path is part of the content, so that no two files share data.
    pub(super) async fn edit(&self, on: &str, changes: &[&str]) -> CommitId {
        for change in changes {
            match change.split_once('=') {
                Some((at, _)) => self.put(on, at, change).await,
                None => self.delete(on, change).await,
            }
        }
        self.commit(on).await
    }

    /// Returns what `edit` has put at each path.
    pub(super) async fn files(&self, at: &str) -> Vec<String> {
        self.content(at).await.into_values().collect()
    }

    async fn file_paths(&self, at: &str) -> Vec<String> {
        self.content(at).await.into_keys().collect()
    }

    pub(super) async fn try_squash(&self, source: &str, destination: &str) -> Result<CommitId> {
        self.world.clock.advance(Duration::from_secs(1));
        let request =
            MergeRequest { squash: true, ..self.merge_request(source, destination, Strategy::Refuse) };
        self.catalog.merge(&repo(), &request, &self.by()).await
    }

    pub(super) async fn revert_on(&self, on: &str, commit: CommitId) -> CommitId {
        self.catalog.revert(&repo(), &self.pick_request(on, &commit.to_hex()), &self.by()).await.unwrap()
    }

    pub(super) async fn pick_onto(&self, on: &str, commit: CommitId) -> CommitId {
        self.world.clock.advance(Duration::from_secs(1));
        self.catalog.cherry_pick(&repo(), &self.pick_request(on, &commit.to_hex()), &self.by()).await.unwrap()
    }

    pub(super) async fn conflicting_paths(&self, source: &str, destination: &str) -> Vec<String> {
        let mut conflicts =
            self.catalog.ref_conflicts(&repo(), &expr(source), &expr(destination)).await.unwrap();
        let mut paths = Vec::new();
        while let Some(conflict) = conflicts.next().await.unwrap() {
            paths.push(conflict.path.to_string());
        }
        paths
    }

    /// Asserts that a merge fails and lists these conflicts.
    pub(super) async fn assert_conflicts(&self, source: &str, destination: &str, paths: &[&str]) -> Error {
        assert_eq!(self.conflicting_paths(source, destination).await, paths);
        let error = self.try_merge(source, destination, Strategy::Refuse).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, paths[0]), "{error}");
        error
    }

    /// Packs all commits, and returns a process that has read none and looks for packs at once.
    async fn packed(&self) -> Self {
        self.catalog.pack(repo(), false).try_collect::<Vec<_>>().await.unwrap();
        self.restarted_with(|settings| settings.short_walk = 0)
    }
}
