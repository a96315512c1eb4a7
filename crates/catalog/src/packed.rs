//! Opening and publishing the packs of a repository. Packs are optional: a reader that cannot open them works
//! without them.

use braid_files::is_damage;
use braid_packs::{Manifest, Packs, PathSpan};
use braid_types::{CommitId, Result};

use crate::attempt::{Attempt, finish, lost_race, repeatable, retry};
use crate::commits::RepositoryCommits;
use crate::context::Context;
use crate::graph::{Ancestry, merge_base, merge_base_while};
use crate::load::reload_repository;
use crate::record::RepositoryRecord;
use crate::record::packs::{self, PacksRecord};
use crate::storage::Folder;
use crate::view::Reads;

pub(crate) async fn load_packs(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<PacksRecord> {
    packs::decode(reads.get(&packs::key(&repository.id)).await?)
}

impl Context {
    /// Returns the packs of a repository, if it has any that can be read. The caller will ask for the changes of `spans`.
    pub(crate) async fn open_packs(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        spans: &[PathSpan],
    ) -> Option<Packs> {
        let manifest = load_packs(reads, repository).await.ok()?.manifest;
        if manifest.commits() == 0 {
            return None;
        }
        let store = self.files(repository, Folder::Packs).ok()?;
        let opened = Box::pin(self.packs.open_for(store, manifest.clone(), spans)).await;
        self.unless_damaged(repository, &manifest, opened).await
    }

    /// Returns the result of a read from packs. Damaged packs are dropped, so that they are rebuilt.
    pub(crate) async fn unless_damaged<T>(
        &self,
        repository: &RepositoryRecord,
        manifest: &Manifest,
        read: Result<T>,
    ) -> Option<T> {
        let error = match read {
            Ok(read) => return Some(read),
            Err(error) => error,
        };
        tracing::warn!(repository = %repository.name, %error, "history is read without packs");
        if is_damage(&error) {
            // On failure, the next reader retries.
            let _ = Box::pin(self.drop_packs(repository, manifest)).await;
        }
        None
    }

    /// Drops the packs of `manifest`, unless others have replaced them.
    pub(crate) async fn drop_packs(
        &self,
        repository: &RepositoryRecord,
        manifest: &Manifest,
    ) -> Result<Attempt<()>> {
        self.publish_packs(
            repository,
            &PacksRecord { manifest: manifest.emptied(), ..PacksRecord::default() },
        )
        .await
    }

    /// Drops all packs of a repository.
    pub(crate) async fn drop_all_packs(&self, repository: &RepositoryRecord) -> Result<()> {
        retry(self, || async {
            let found = load_packs(&self.snapshot().await?, repository).await?;
            repeatable(self.drop_packs(repository, &found.manifest).await)
        })
        .await
    }

    /// Stores a manifest, if the one that it was derived from is still the newest.
    pub(crate) async fn publish_packs(
        &self,
        repository: &RepositoryRecord,
        record: &PacksRecord,
    ) -> Result<Attempt<()>> {
        let mut txn = self.begin().await?;
        reload_repository(&txn, repository).await?;
        if load_packs(&txn, repository).await?.manifest.version + 1 != record.manifest.version {
            return Ok(Attempt::LostRace(lost_race("packs")));
        }
        txn.put(packs::key(&repository.id), packs::encode(record));
        finish(txn, "packs").await
    }

    /// Returns the merge base of two commits. A nearby one is found without reading packs.
    pub(crate) async fn find_merge_base(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        left: CommitId,
        right: CommitId,
    ) -> Result<Option<CommitId>> {
        let commits = RepositoryCommits::new(self, reads, repository.id);
        let mut steps = 0..self.settings.short_walk;
        if let Some(base) = merge_base_while(&commits, left, right, |_| steps.next().is_some()).await? {
            return Ok(Some(base));
        }
        match self.packed_merge_base(reads, repository, left, right).await? {
            Some(base) => Ok(Some(base)),
            None => merge_base(&commits, left, right).await,
        }
    }

    /// Returns the merge base of two commits; `None` also if there are no packs.
    pub(crate) async fn packed_merge_base(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        left: CommitId,
        right: CommitId,
    ) -> Result<Option<CommitId>> {
        let Some(packs) = self.open_packs(reads, repository, &[]).await else { return Ok(None) };
        let (commits, graph) = (RepositoryCommits::new(self, reads, repository.id), packs.graph());
        // A base among the unpacked commits is found without reading all of them.
        if let Some(base) = merge_base_while(&commits, left, right, |id| graph.position(id).is_none()).await?
        {
            return Ok(Some(base));
        }
        let left = Ancestry::of(&commits, graph, left, false).await?;
        Ok(left.merge_base(&Ancestry::of(&commits, graph, right, false).await?, graph))
    }
}
