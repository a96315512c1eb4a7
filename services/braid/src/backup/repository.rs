//! `braid backup restore --repository`.

use std::sync::Arc;

use anyhow::Context;
use braid_audit::Target;
use braid_auth::installation;
use braid_boxed::boxed;
use braid_catalog::get_repository;
use braid_feature_exchange::{check_vacancy, restore_from_backup};
use braid_metadata::{Metadata, adopt_erasures, honour_erasures};
use braid_types::RepositoryName;

use super::load::{Scratch, open_metadata};
use super::restore::Restore;
use super::source::Source;
use crate::bootstrap::{Bootstrap, OpenKv, pass_time};

#[boxed]
impl Restore {
    pub(super) async fn restore_repository(
        &self,
        bootstrap: &Bootstrap,
        raw: &OpenKv,
        source: &mut Source,
        name: &RepositoryName,
    ) -> anyhow::Result<()> {
        // A move would otherwise leave the repository behind in the old store.
        let kv = installation::pin(bootstrap.apply_layout(raw).await?.kv, &raw.home)
            .await
            .context("--repository needs an installation that this version can serve")?;
        let installation = open_metadata(bootstrap, &kv, source).await?;
        pass_time(&*kv, source.reader.manifest().timestamp.into(), "the backup").await?;
        let scratch = Scratch::load(source, Some(Arc::clone(&kv))).await?;
        let copied = self.copy_repository(&scratch.metadata, &installation, source, name).await;
        scratch.close().await;
        let restored = copied?;
        let (action, other) = ("fs:CreateRepository".to_owned(), format!("backup '{}'", source.name()));
        let target = Target { action, repository: restored.to_string(), other, ..Target::default() };
        bootstrap.audit(&kv, "backup.restore", target).await;
        println!("Restored repository '{restored}' from backup {}.", source.name());
        println!("Its change feed starts anew, so create its consumers and webhooks again.");
        println!(
            "It has no secrets, no variable or host is bound to it, and its roles must be granted again."
        );
        Ok(())
    }

    /// Returns the name of the restored repository.
    async fn copy_repository(
        &self,
        backup: &Metadata,
        installation: &Metadata,
        source: &Source,
        name: &RepositoryName,
    ) -> anyhow::Result<RepositoryName> {
        let original = get_repository(backup.catalog(), name)
            .await
            .with_context(|| format!("backup {}", source.name()))?;
        let (catalog, name) = (installation.catalog(), self.new_name.as_ref().unwrap_or(name));
        check_vacancy(catalog, name, &original.storage_namespace).await.context(
            "the repository needs a free name (see --as) and its old storage namespace, which `braid repo delete` without --data frees",
        )?;
        self.check_rows(backup, source).await?;
        honour_erasures(&installation.service(), &original.storage_namespace).await?;
        restore_from_backup(catalog, backup.catalog(), &original, name.clone()).await?;
        adopt_erasures(&installation.service(), &original.storage_namespace).await?;
        Ok(name.clone())
    }
}
