//! Writing the rows of a backup into a key-value store.

use std::sync::Arc;

use anyhow::{Context, ensure};
use braid_auth::installation::{Occupant, Restore, needs_other_key};
use braid_boxed::boxed;
use braid_feature_admin::adopt_backup;
use braid_kv::Kv;
use braid_metadata::{Metadata, Settings, find_holder_of_namespaces};
use tempfile::TempDir;

use super::source::Source;
use crate::bootstrap::{Bootstrap, pass_time};
use crate::config::KvConfig;
use crate::data_folder::DataFolder;
use crate::{server, storage_map, upgrade};

/// A store that a restore has taken and cleared.
pub(super) struct Target<'a> {
    pub(super) bootstrap: &'a Bootstrap,
    pub(super) kv: &'a Arc<dyn Kv>,
    pub(super) restore: &'a Restore,
}

#[boxed]
impl Target<'_> {
    /// Writes all rows, and the storage map. With `keeps_secrets`, stops as soon as the master key proves to be the wrong one.
    pub(super) async fn fill(&self, source: &mut Source, keeps_secrets: bool) -> anyhow::Result<()> {
        let (kv, total, mut written) = (&**self.kv, source.reader.manifest().rows, 0);
        pass_time(kv, source.reader.manifest().timestamp.into(), "the backup").await?;
        while let Some(rows) = source.reader.read_part().await? {
            ensure!(
                !(keeps_secrets && needs_other_key(&rows, &self.bootstrap.master)),
                "the master key does not match the one that sealed the backup's secrets: run this again with that key, or \
                 add --without-secrets to restore everything but the access keys and the secrets of hooks"
            );
            written += rows.len();
            self.restore.write(kv, rows).await?;
            eprintln!("{written} of {total} records");
        }
        if !source.mappings.is_empty() {
            let mut map = storage_map::load(kv).await?;
            for mapping in &source.mappings {
                map = map.with(mapping, self.bootstrap.clock.now())?;
            }
            self.restore.write(kv, vec![storage_map::row(&map)]).await?;
        }
        Ok(())
    }

    /// Drops the access keys, and keeps the installation's id. An older backup has that id only in its storage namespaces.
    pub(super) async fn drop_secrets(&self, source: &Source) -> anyhow::Result<()> {
        let kv = &**self.kv;
        self.restore.drop_secrets(kv).await?;
        if self.restore.has_id(kv).await? {
            return Ok(());
        }
        match find_holder_of_namespaces(&open_metadata(self.bootstrap, self.kv, source).await?.service())
            .await?
        {
            Some(id) => self.restore.set_id(kv, id).await?,
            None => tracing::warn!(
                "the storage namespaces do not name one installation, so this one gets a new id, and GC will not run in them"
            ),
        }
        Ok(())
    }

    /// Makes the rows those of an installation on standby, in the newest data format.
    pub(super) async fn adopt(
        &self,
        source: &Source,
        report: upgrade::Report<'_>,
    ) -> anyhow::Result<Metadata> {
        let (metadata, manifest) =
            (open_metadata(self.bootstrap, self.kv, source).await?, source.reader.manifest());
        if self.restore.raise_format(&**self.kv).await? {
            upgrade::convert_rows(&metadata, report).await?;
        }
        adopt_backup(metadata.catalog(), &manifest.name, manifest.rows, manifest.bytes).await?;
        Ok(metadata)
    }
}

/// A backup without its secrets, in a temporary embedded store.
pub(super) struct Scratch {
    pub(super) metadata: Metadata,
    kv: Arc<dyn Kv>,
    _folder: TempDir,
}

#[boxed]
impl Scratch {
    /// Loads a backup. With `installation`, buckets are mapped as in that store.
    pub(super) async fn load(source: &mut Source, installation: Option<Arc<dyn Kv>>) -> anyhow::Result<Self> {
        let folder =
            tempfile::tempdir().context("cannot create a temporary folder: set TMPDIR to a writable one")?;
        let data = DataFolder::open(&folder.path().join("backup"))?;
        let bootstrap = Bootstrap::open(Some(data), &KvConfig::Embedded, None)?;
        let kv = bootstrap.connect_kv().await?.kv;
        let occupant = Occupant::read(&*kv.snapshot().await?).await?;
        let restore = begin(&bootstrap, &*kv, &occupant, source).await?;
        let target = Target { bootstrap: &bootstrap, kv: &kv, restore: &restore };
        target.fill(source, false).await?;
        if let Some(installation) = installation {
            let map = storage_map::load(&*installation).await?;
            restore.write(&*kv, vec![storage_map::row(&map)]).await?;
        }
        restore.drop_secrets(&*kv).await?;
        let metadata = target.adopt(source, &|_| {}).await?;
        Ok(Self { metadata, kv, _folder: folder })
    }

    pub(super) async fn close(self) {
        self.kv.close().await;
    }
}

/// Takes a store for the restore of a backup, if it still has the `inspected` occupant.
pub(super) async fn begin(
    bootstrap: &Bootstrap,
    kv: &dyn Kv,
    inspected: &Occupant,
    source: &Source,
) -> anyhow::Result<Restore> {
    // The embedded store's time jumps with the next commit.
    kv.skip_past(source.reader.manifest().timestamp.into());
    Ok(Restore::begin(kv, inspected, source.name(), &*bootstrap.random).await?)
}

/// Opens the service on a store, without starting any of its tasks.
#[boxed]
pub(super) async fn open_metadata(
    bootstrap: &Bootstrap,
    kv: &Arc<dyn Kv>,
    source: &Source,
) -> anyhow::Result<Metadata> {
    let keys = Arc::new(bootstrap.keys(kv).await?);
    let parts = server::parts(bootstrap, kv, Arc::clone(&source.stores), &keys).await?;
    Ok(Metadata::new(parts, Settings::default())?)
}
