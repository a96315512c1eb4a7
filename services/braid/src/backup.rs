//! `braid backup`. A restore fills a store directly; all else is a call to a server.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use braid_auth::installation;
use braid_backup::Reader;
use braid_cli::BackupAction;
use braid_kv::store_layout;
use braid_kv_tikv::TikvUri;
use braid_metadata::{Metadata, Settings, spread_layout};
use braid_objects::{StorageUri, Stores};
use clap::{Args, Subcommand};

use crate::bootstrap::{Bootstrap, OpenKv};
use crate::config::KvConfig;
use crate::data_folder::DataFolder;
use crate::options::{MasterKeyOptions, S3Options};
use crate::{logging, server};

/// Longest wait for the clock of a new store to pass the time of the backup.
const CLOCK_WAIT: Duration = Duration::from_secs(30);

/// A backup is one state of all records: users, keys, permissions, settings, refs, staged changes. It has neither the data in the bucket nor the master key.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid backup\n  braid backup list")]
pub struct Backup {
    #[command(subcommand)]
    pub(crate) action: Option<Action>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    #[command(flatten)]
    Client(BackupAction),
    /// Fill an empty key-value store from a backup, without a server
    Restore(Box<Restore>),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    braid backup restore s3://bucket/braid/_backups/NAME --kv tikv://pd1:2379 --master-key-file master.key\n  \
    braid backup restore s3://bucket/braid/_backups/NAME --data ./lake --master-key-file master.key\n\n\
    An interrupted restore goes on when it is run again.")]
pub(crate) struct Restore {
    /// Location of the backup, as `braid backup list` shows it
    #[arg(value_name = "URI")]
    storage: StorageUri,

    /// New data folder to fill
    #[arg(long, value_name = "DIR", conflicts_with = "kv")]
    data: Option<PathBuf>,

    /// Empty TiKV cluster, keyspace or prefix to fill
    #[arg(long, value_name = "URI", required_unless_present = "data")]
    kv: Option<TikvUri>,

    /// Spread the hot keys of each repository over 8 key ranges, for dozens of nodes on one repository
    #[arg(long, conflicts_with = "data")]
    spread: bool,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    #[command(flatten)]
    s3: S3Options,
}

impl Restore {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid", "warn");
        let (master, storage) = (self.master_key.required()?, self.s3.storage(&self.storage).await?);
        braid_objects::check_ca_bundle()?;
        let stores =
            storage.stores(None, Arc::new(braid_types::SystemClock), Arc::new(braid_types::SystemRandom));
        let reader = Reader::open(stores.open(&self.storage)?)
            .await
            .with_context(|| format!("cannot read {}", self.storage))?;
        let folder = self.data.as_deref().map(DataFolder::open).transpose()?;
        let bootstrap =
            Bootstrap::open(folder, &self.kv.map_or(KvConfig::Embedded, KvConfig::Cluster), Some(master))?;
        let (opened, manifest) = (bootstrap.connect_kv().await?, reader.manifest().clone());
        let filled = fill(&bootstrap, &opened, reader, stores, self.spread).await;
        opened.kv.close().await;
        filled?;
        println!(
            "Restored {} records of backup {} into {}.",
            manifest.rows,
            manifest.name,
            bootstrap.kv_place()
        );
        println!(
            "Start servers on it with the same master key and storage. They delete nothing until `braid backup take-over`."
        );
        Ok(())
    }
}

async fn fill(
    bootstrap: &Bootstrap,
    OpenKv { kv, home }: &OpenKv,
    mut reader: Reader,
    stores: Arc<dyn Stores>,
    spread: bool,
) -> anyhow::Result<()> {
    let manifest = reader.manifest().clone();
    // The records hold timestamps, which must be earlier than all new ones.
    kv.skip_past(manifest.timestamp.into());
    ensure!(
        installation::begin_restore(&**kv, &manifest.name).await?,
        "{} is not empty: restore into a new store",
        bootstrap.kv_place()
    );
    let reopened;
    let kv = if spread {
        let context =
            "an earlier restore was begun without --spread: finish it so, or restore into a new store";
        store_layout(&**kv, &spread_layout()).await.context(context)?;
        reopened = bootstrap.connect_kv().await?;
        &reopened.kv
    } else {
        kv
    };
    let begun = Instant::now();
    while kv.snapshot().await?.timestamp() <= manifest.timestamp.into() {
        ensure!(
            begun.elapsed() < CLOCK_WAIT,
            "the clock of {home} is behind that of the backup: correct it, and run this again"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let mut restored = 0;
    while let Some(rows) = reader.read_part().await? {
        restored += rows.len();
        installation::restore_rows(&**kv, rows).await?;
        eprintln!("{restored} of {} records", manifest.rows);
    }
    let keys =
        Arc::new(bootstrap.keys(kv).await.context("run this again with the master key of the backup")?);
    let metadata = Metadata::new(server::parts(bootstrap, kv, stores, &keys), Settings::default())?;
    metadata.catalog().adopt_backup(&manifest.name, manifest.rows, manifest.bytes).await?;
    installation::finish_restore(&**kv, home).await?;
    kv.close().await;
    Ok(())
}
