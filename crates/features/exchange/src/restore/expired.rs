//! Commits that were collected, before the dump or since. They are restored as expired, with the packs that know their changes.

use braid_catalog::Folder;
use braid_catalog::extend::{CommitExpiry, GcKey, PacksRecord, Row, find_missing_files, packs};
use braid_files::is_damage;
use braid_packs::Manifest;
use braid_tree::FileId;
use braid_types::{Commit, CommitId, Result};

use super::Restore;

impl Restore {
    /// Marks those of the commits that the dump lists as collected, and those whose trees are missing. The commit of a
    /// branch or a tag is never marked: without its tree it is a fault, which `fsck` reports.
    pub(super) async fn mark_expired(&mut self, commits: &[(CommitId, Commit)]) -> Result<()> {
        let (context, repository) = (&self.hidden.context, &self.hidden.repository);
        let (mut expired, mut doubtful) = (Vec::new(), Vec::new());
        for (id, commit) in commits.iter().filter(|(id, _)| !self.targets.contains(id)) {
            match self.supplement.collected.get(&id.to_hex()) {
                Some(&since) => {
                    expired.push((id, CommitExpiry { since, is_final: true, is_presumed: false }));
                }
                None => doubtful.extend(commit.metarange.map(|tree| (id, FileId::from(tree)))),
            }
        }
        let missing =
            find_missing_files(context, repository, doubtful.iter().map(|(_, tree)| *tree).collect()).await?;
        if !missing.is_empty() {
            tracing::warn!(repository = %repository.name, trees = missing.len(), "commits without trees are restored as expired");
        }
        let presumed = CommitExpiry { since: context.now().seconds, is_final: true, is_presumed: true };
        expired.extend(
            doubtful.into_iter().filter(|(_, tree)| missing.contains(tree)).map(|(id, _)| (id, presumed)),
        );
        if expired.is_empty() {
            return Ok(());
        }
        let row = |(id, expiry): (&CommitId, CommitExpiry)| {
            (GcKey::Expiry.key(&repository.id, id.as_bytes()), expiry.to_row())
        };
        self.hidden.put(&expired.into_iter().map(row).collect::<Vec<_>>()).await?;
        // Expiries are looked up only from the first epoch on.
        self.hidden.repository.gc_epoch = self.hidden.repository.gc_epoch.max(1);
        Ok(())
    }

    /// Takes over the newest packs of the storage namespace that are whole. What they say of a commit holds in any repository.
    pub(super) async fn adopt_packs(&self) -> Result<()> {
        let (context, repository) = (&self.hidden.context, &self.hidden.repository);
        if repository.gc_epoch == 0 {
            return Ok(());
        }
        let store = context.files(repository, Folder::Packs)?;
        for manifest in Manifest::saved(&*store).await? {
            match Box::pin(async { context.packs.open(store.clone(), manifest.clone()).await?.check().await })
                .await
            {
                Ok(()) => {
                    let record = PacksRecord { manifest, ..PacksRecord::default() };
                    return self.hidden.put(&[(packs::key(&repository.id), packs::encode(&record))]).await;
                }
                Err(error) if is_damage(&error) => {}
                Err(error) => return Err(error),
            }
        }
        tracing::warn!(repository = %repository.name, "no packs were found: logs and blame credit the changes of collected commits to later ones");
        Ok(())
    }
}
