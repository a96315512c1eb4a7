//! Merges whose result depends on more than one ancestor: several bases, squashes, cherry-picks and moves.

mod bases;
mod gaps;
mod git;
mod hidden_directories;
mod links;
mod moves;
mod promotion;
mod rewrites;
pub(super) mod undo;
mod unknown_sources;

use std::time::Duration;

use braid_packs::{Builder, Manifest};
use braid_policy::PathFilter;
use braid_types::{Code, Commit, CommitId, Error, Random, Result, SeededRandom};
use futures::TryStreamExt;

use super::lake::*;
use crate::guards::packed::publish_packs;
use crate::operation::heads::conflicts::list_ref_conflicts;
use crate::operation::history::pack::pack_commits;
use crate::operation::merge::warnings::load_merge_warnings;
use crate::operation::read::diff::diff_refs;
use crate::operation::read::stat::load_created_commit;
use crate::operation::refs::repositories::get_repository;
use crate::ports::storage::Folder;
use crate::record::packs::PacksRecord;
use crate::scope::SystemScope;
use crate::{DiffMode, DiffQuery, DiffRequest, MergeRequest, Strategy};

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
        self.catalog.merge(&SystemScope, &repo(), &request, &self.by()).await
    }

    pub(super) async fn revert_on(&self, on: &str, commit: CommitId) -> CommitId {
        self.catalog
            .revert(&SystemScope, &repo(), &self.pick_request(on, &commit.to_hex()), &self.by())
            .await
            .unwrap()
    }

    pub(super) async fn pick_onto(&self, on: &str, commit: CommitId) -> CommitId {
        self.world.clock.advance(Duration::from_secs(1));
        self.catalog
            .cherry_pick(&SystemScope, &repo(), &self.pick_request(on, &commit.to_hex()), &self.by())
            .await
            .unwrap()
    }

    pub(super) async fn conflicting_paths(&self, source: &str, destination: &str) -> Vec<String> {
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
    pub(super) async fn preview(&self, source: &str, destination: &str) -> (Vec<String>, Vec<String>) {
        let (left, right) = (expr(destination), expr(source));
        let request = DiffRequest { left, right, mode: DiffMode::ThreeDot, query: DiffQuery::default() };
        let diff = diff_refs(&self.catalog, &SystemScope, &PathFilter::ALL, &repo(), &request).await.unwrap();
        let warnings = diff.warnings.clone();
        (
            lines(diff).await.iter().filter_map(|line| Some(line.strip_prefix('!')?.to_owned())).collect(),
            warnings,
        )
    }

    /// Returns the warnings that a commit records.
    async fn warnings(&self, on: &str, commit: CommitId) -> Vec<String> {
        let commit = load_created_commit(&self.catalog, &repo(), commit).await.unwrap();
        load_merge_warnings(&self.catalog, &repo(), &branch(on), &commit, &|| PathFilter::ALL).await
    }

    /// Asserts that a merge fails, and that it and its previews list these conflicts.
    pub(super) async fn assert_conflicts(&self, source: &str, destination: &str, paths: &[&str]) -> Error {
        assert_eq!(self.conflicting_paths(source, destination).await, paths);
        assert_eq!(self.preview(source, destination).await.0, paths);
        let error = self.try_merge(source, destination, Strategy::Refuse).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, paths[0]), "{error}");
        error
    }

    /// Packs the line of `main` as an earlier release did, which did not see the metadata that `forget` removes.
    async fn pack_main_as_earlier(&self, forget: impl Fn(&mut Commit)) {
        let catalog = &self.catalog;
        let repository = get_repository(catalog, &repo()).await.unwrap();
        let store = catalog.files(&repository, Folder::Packs).unwrap();
        let empty = catalog.packs.open(store, Manifest::default()).await.unwrap();
        let mut builder = Builder::new(&empty, catalog.settings.pack_sizes, catalog.random());
        let (mut line, mut next) = (Vec::new(), Some(self.branch_head("main").await));
        while let Some(id) = next {
            let mut commit = Commit::clone(&load_created_commit(catalog, &repo(), id).await.unwrap());
            forget(&mut commit);
            next = commit.parents.first().copied();
            line.push((id, commit));
        }
        for (id, commit) in line.iter().rev() {
            builder.add_commit(*id, commit).unwrap();
        }
        let mut manifest = builder.finish().await.unwrap();
        manifest.has_rollbacks = false;
        let record = PacksRecord { manifest, ..PacksRecord::default() };
        assert!(publish_packs(catalog, &repository, &record).await.unwrap().is_done());
    }

    /// Packs all commits, and returns a process that has read none and looks for packs at once.
    async fn packed(&self) -> Self {
        pack_commits(&self.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
        self.restarted_with(|settings| settings.short_walk = 0)
    }
}
