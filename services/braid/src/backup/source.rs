//! Choosing the backup to verify or restore.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use braid_backup::{Reader, StoredBackup};
use braid_boxed::boxed;
use braid_objects::{StorageMapping, StorageUri, Stores};
use braid_types::{Code, SystemClock, SystemRandom};
use clap::Args;

use crate::options::S3Options;

#[derive(Debug, Args)]
pub(super) struct SourceOptions {
    /// Location of the backup, as `braid backup list` shows it; with --latest, the folder of backups
    #[arg(value_name = "URI", value_parser = crate::azure_options::storage_uri)]
    storage: StorageUri,

    /// Use the newest finished backup in the folder
    #[arg(long)]
    latest: bool,

    /// Use a replica in place of a bucket, as in s3://lake=s3://lake-replica; can be repeated
    #[arg(long, value_name = "OLD=NEW")]
    map_storage: Vec<StorageMapping>,

    #[command(flatten)]
    s3: S3Options,
}

/// An open backup.
pub(super) struct Source {
    pub(super) reader: Reader,
    /// The URI of its folder, without a slash at the end.
    pub(super) location: String,
    /// The object stores, without any mapping.
    pub(super) stores: Arc<dyn Stores>,
    /// The mappings to add to those that the backup has.
    pub(super) mappings: Vec<StorageMapping>,
}

impl SourceOptions {
    #[boxed]
    pub(super) async fn open(&self) -> anyhow::Result<Source> {
        let (stores, mut uri) = (connect(&self.s3, &self.storage).await?, self.storage.clone());
        if self.latest {
            let backups = stored_backups(&*stores, &uri).await?;
            uri = latest(&backups)
                .with_context(|| format!("cannot choose a backup in {uri}"))?
                .location
                .parse()?;
        }
        let opened = Reader::open(stores.open(&uri)?, stores.open(&parent(&uri))?).await;
        if opened.as_ref().is_err_and(|error| error.code() == Code::DataNotFound)
            && let Ok(backups) = stored_backups(&*stores, &uri).await
            && !backups.is_empty()
        {
            let names: Vec<_> = backups.into_iter().map(|backup| backup.name).collect();
            bail!(
                "{uri} is a folder of backups: add --latest, or append one of these names: {}",
                names.join(", ")
            );
        }
        let reader = opened.with_context(|| format!("cannot read {uri}"))?;
        let location = uri.to_string().trim_end_matches('/').to_owned();
        Ok(Source { reader, location, stores, mappings: self.map_storage.clone() })
    }
}

impl Source {
    pub(super) fn name(&self) -> &str {
        &self.reader.manifest().name
    }
}

pub(super) async fn connect(s3: &S3Options, uri: &StorageUri) -> anyhow::Result<Arc<dyn Stores>> {
    let storage = s3.storage(uri).await?;
    braid_objects::check_ca_bundle()?;
    Ok(storage.stores(None, Arc::new(SystemClock), Arc::new(SystemRandom)))
}

pub(super) async fn stored_backups(
    stores: &dyn Stores,
    folder: &StorageUri,
) -> anyhow::Result<Vec<StoredBackup>> {
    let listed = braid_backup::list(&stores.open(folder)?, &folder.to_string()).await;
    listed
        .with_context(|| format!("cannot list {folder}"))?
        .with_context(|| format!("there is no bucket '{}'", folder.bucket()))
}

/// Returns the folder around a backup, or the bucket if the backup is at its top.
fn parent(uri: &StorageUri) -> StorageUri {
    let text = uri.to_string();
    let around = text.trim_end_matches('/').rsplit_once('/').and_then(|(around, _)| around.parse().ok());
    around.unwrap_or_else(|| uri.clone())
}

/// Returns the newest backup that was finished. A damaged one is not skipped, since an older one loses more changes.
fn latest(backups: &[StoredBackup]) -> anyhow::Result<&StoredBackup> {
    let newest: BTreeMap<_, _> = backups
        .iter()
        .filter_map(|backup| Some((&backup.origin()?.installation, backup.name.as_str())))
        .collect();
    ensure!(
        newest.len() <= 1,
        "it has backups of several installations, so give the location of one; the newest of each are {}",
        newest.into_values().collect::<Vec<_>>().join(", ")
    );
    let backup = backups.iter().rfind(|backup| backup.was_finished()).context("it has no finished backup")?;
    if let Err(error) = &backup.manifest {
        bail!("the newest is {}, but {error}; give the location of an older one", backup.name);
    }
    ensure!(
        backup.origin().is_none_or(|origin| !origin.contested),
        "the newest is {}, but it was made while the installation had a copy or was not the primary, and may lack what the \
         other side has; give the location of the one that you want, which `braid backup list` shows",
        backup.name
    );
    Ok(backup)
}
