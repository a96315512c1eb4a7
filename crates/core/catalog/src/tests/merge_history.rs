//! Merges whose result depends on more than one ancestor: several bases, squashes, cherry-picks and moves.

mod bases;
mod gaps;
mod git;
mod hidden_directories;
mod links;
mod moves;
mod promotion;
mod rewrites;
mod undo;
mod unknown_sources;

use braid_packs::{Builder, Manifest};
use braid_policy::PathFilter;
use braid_types::{Commit, CommitId};

use crate::guards::packed::publish_packs;
use crate::operation::merge::warnings::load_merge_warnings;
use crate::operation::read::stat::load_created_commit;
use crate::operation::refs::repositories::get_repository;
use crate::ports::storage::Folder;
use crate::record::packs::PacksRecord;
use crate::testing::lake::*;

impl Lake {
    async fn file_paths(&self, at: &str) -> Vec<String> {
        self.content(at).await.into_keys().collect()
    }

    /// Returns the warnings that a commit records.
    async fn warnings(&self, on: &str, commit: CommitId) -> Vec<String> {
        let commit = load_created_commit(&self.catalog, &repo(), commit).await.unwrap();
        load_merge_warnings(&self.catalog, &repo(), &branch(on), &commit, &|| PathFilter::ALL).await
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
}
