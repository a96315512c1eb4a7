//! `braid backup restore`, and the restore of a whole installation.

use std::path::PathBuf;

use anyhow::{Context, bail, ensure};
use braid_auth::installation::StoreContents;
use braid_boxed::boxed;
use braid_cli::{Exit, OutputFormat};
use braid_feature_admin::record_stored_backups;
use braid_metadata::{Metadata, adopt_all_erasures};
use braid_types::RepositoryName;
use clap::Args;

use super::check::{CheckLevel, check};
use super::load::{Target, begin};
use super::source::{Source, SourceOptions};
use crate::bootstrap::{Bootstrap, LEASES_END, OpenKv};
use crate::config::KvConfig;
use crate::data_folder::DataFolder;
use crate::kv_uri::KvUri;
use crate::options::MasterKeyOptions;
use crate::target_store::{Erasable, Purpose, TargetStore};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    braid backup restore s3://bucket/braid/_backups --latest --kv tikv://pd1:2379 --master-key-file master.key\n  \
    braid backup restore s3://bucket/braid/_backups --latest --kv 'postgres://braid@db/lake?password-file=db.password' --master-key-file master.key\n  \
    braid backup restore s3://bucket/braid/_backups/NAME --data ./lake --master-key-file master.key\n  \
    braid backup restore s3://bucket/braid/_backups/NAME --data ./lake --repository sales\n\n\
    If a restore fails or is interrupted, run it again, with the same backup or another.\n\n\
    `braid restore` restores one repository from a dump, on a running server.")]
pub(super) struct Restore {
    /// Data folder to restore into; its server must be stopped
    #[arg(long, value_name = "DIR", conflicts_with = "kv")]
    data: Option<PathBuf>,

    /// PostgreSQL schema, or TiKV cluster, keyspace or prefix, to restore into
    #[arg(long, value_name = "URI", required_unless_present = "data")]
    kv: Option<KvUri>,

    /// Spread the hot keys of each repository over 8 key ranges, for dozens of nodes on one repository
    #[arg(long, conflicts_with = "data")]
    spread: bool,

    /// Drop all access keys and the secrets of hooks, so that the backup's master key is not needed
    #[arg(long)]
    without_secrets: bool,

    /// Erase an installation in the store, if it has no repositories or is on standby
    #[arg(long)]
    replace: bool,

    /// Restore only this repository, into the existing installation
    #[arg(long, value_name = "NAME", conflicts_with_all = ["spread", "without_secrets", "replace", "map_storage"])]
    repository: Option<RepositoryName>,

    /// New name for that repository
    #[arg(long = "as", value_name = "NAME", requires = "repository")]
    pub(super) new_name: Option<RepositoryName>,

    /// How much to check before the restore takes effect
    #[arg(long, value_name = "LEVEL", default_value = "heads")]
    check: CheckLevel,

    /// Finish the restore even if the check finds files that are missing or damaged
    #[arg(long)]
    allow_damage: bool,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    #[command(flatten)]
    source: SourceOptions,
}

#[boxed]
impl Restore {
    pub(super) async fn run(self) -> anyhow::Result<Exit> {
        let mut source = self.source.open().await?;
        let bootstrap = self.bootstrap()?;
        ensure!(
            self.repository.is_none() || bootstrap.has_store().await?,
            "--repository needs an installation, and {} holds none",
            bootstrap.kv_place()
        );
        let opened = bootstrap.connect_raw_kv().await?;
        let restored = match &self.repository {
            Some(name) => self.restore_repository(&bootstrap, &opened, &mut source, name).await,
            None => self.restore_installation(&bootstrap, &opened, &mut source).await,
        };
        opened.kv.close().await;
        restored.map(|()| Exit::Done)
    }

    fn bootstrap(&self) -> anyhow::Result<Bootstrap> {
        let master = match (&self.kv, self.without_secrets || self.repository.is_some()) {
            (None, true) => self.master_key.given()?,
            (Some(_), true) => Some(self.master_key.required()?),
            (_, false) => Some(self.master_key.given()?.context(
                "give the backup's master key with --master-key-file or BRAID_MASTER_KEY; if it is lost, add --without-secrets",
            )?),
        };
        let open = if self.repository.is_some() { DataFolder::open_existing } else { DataFolder::open };
        let folder = self.data.as_deref().map(open).transpose()?;
        Bootstrap::open(folder, &self.kv.clone().map_or(KvConfig::Embedded, KvConfig::Cluster), master)
    }

    async fn restore_installation(
        &self,
        bootstrap: &Bootstrap,
        raw: &OpenKv,
        source: &mut Source,
    ) -> anyhow::Result<()> {
        if self.spread && bootstrap.wants_spread() == Some(false) {
            bail!("--spread contradicts spread=off in the TiKV URL: remove one of them");
        }
        if self.spread && matches!(self.kv, Some(KvUri::Postgres(_))) {
            bail!("--spread is for TiKV, and would only slow PostgreSQL down: remove it");
        }
        let place = bootstrap.kv_place();
        let store = TargetStore { raw, place: &place, purpose: Purpose::Restore { replaces: self.replace } };
        let Erasable { occupant, contents } = store.inspect().await?;
        let restore = begin(bootstrap, &*raw.kv, &occupant, source).await?;
        if contents != StoreContents::Nothing {
            if self.replace {
                eprintln!("Erasing the installation in {place}.");
            } else {
                eprintln!("A server has already started on {place}. Replacing its empty installation.");
            }
            if raw.kv.is_remote() {
                // Nodes that still run must stop before they can see the backup's rows.
                tokio::time::sleep(LEASES_END).await;
            }
        }
        let kv = store.clear(&restore, bootstrap.wants_spread().unwrap_or(self.spread)).await?;
        let target = Target { bootstrap, kv: &kv, restore: &restore };
        target.fill(source, !self.without_secrets).await?;
        if self.without_secrets {
            target.drop_secrets(source).await?;
        }
        let metadata = target.adopt(source, &|done| eprintln!("upgrade: {done}")).await?;
        for warning in adopt_all_erasures(&metadata.service()).await? {
            eprintln!("warning: {warning}");
        }
        self.check_rows(&metadata, source).await?;
        let folder = source.location.strip_suffix(&format!("/{}", source.name())).unwrap_or(&source.location);
        record_stored_backups(metadata.catalog(), &[folder.to_owned()]).await?;
        restore.finish(&*kv, &raw.home).await?;
        self.print_next_steps(source, &place);
        Ok(())
    }

    pub(super) async fn check_rows(&self, metadata: &Metadata, source: &Source) -> anyhow::Result<()> {
        let summary =
            check(metadata, source, self.repository.clone(), self.check, OutputFormat::Text).await?;
        if self.allow_damage { Ok(()) } else { summary.refuse_data_loss() }
    }

    fn print_next_steps(&self, source: &Source, place: &str) {
        println!(
            "Restored {} records of backup {} into {place}.",
            source.reader.manifest().rows,
            source.name()
        );
        if self.without_secrets {
            println!(
                "All access keys were dropped. Create one for an administrator with `braid key create`.\nSo were the secrets of hooks: set them again with `braid secret set`."
            );
        }
        let key = if self.without_secrets { "new" } else { "same" };
        let storage =
            if source.mappings.is_empty() { "the same --storage" } else { "--storage in the replica" };
        println!(
            "Start servers on it with the {key} master key and {storage}. They refuse writes until `braid backup take-over`."
        );
    }
}
