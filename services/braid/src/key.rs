//! `braid key`: management of access keys directly in the store, with or without running servers.

use std::path::PathBuf;
use std::sync::Arc;

use braid_audit::Target;
use braid_auth::NewKey;
use braid_catalog::load_backup_records;
use braid_kv::Kv;
use clap::{Args, Subcommand};

use crate::bootstrap::Bootstrap;
use crate::config::KvConfig;
use crate::data_folder::{DataFolder, DataFolderError};
use crate::kv_uri::KvUri;
use crate::logging;
use crate::options::MasterKeyOptions;
use crate::setup::describe_keys;

/// Works with access keys without a server: creates the first of a cluster, or reseals all under a new master key.
#[derive(Debug, Args)]
pub struct Key {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create an access key; its secret is printed only once
    Create(Create),
    /// Encrypt all stored secrets with the first of the given master keys
    #[command(
        after_help = "To rotate the master key, change its file and restart all servers, three times:\n  \
                            1. the old key, then the new one on a second line\n  \
                            2. the new key, then the old one; afterwards run this command with that file\n  \
                            3. the new key alone\n\n\
                            Example:\n  braid key reseal --kv tikv://pd1:2379 --master-key-file master.key"
    )]
    Reseal(Store),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid key create --data /srv/braid --user ada\n  braid key create \
                        --kv tikv://pd1:2379?keyspace=lake --master-key-file master.key")]
struct Create {
    #[command(flatten)]
    store: Store,

    /// User that the key is for; created if it does not exist, with the role admin
    #[arg(long, value_name = "NAME", default_value = "admin", allow_hyphen_values = true)]
    user: String,
}

#[derive(Debug, Args)]
pub(crate) struct Store {
    /// Data folder; stop its server first
    #[arg(long, value_name = "DIR", default_value = "braid-data", env = "BRAID_DATA")]
    pub(crate) data: PathBuf,

    /// PostgreSQL or TiKV, instead of a data folder; its servers may be running
    #[arg(long, value_name = "URI", env = "BRAID_KV")]
    pub(crate) kv: Option<KvUri>,

    #[command(flatten)]
    pub(crate) master_key: MasterKeyOptions,
}

impl Store {
    /// Opens the data folder, or prepares the connection to the cluster.
    pub(crate) fn open(&self, operation: &str) -> anyhow::Result<Bootstrap> {
        if let Some(uri) = &self.kv {
            return Bootstrap::open(None, &KvConfig::Cluster(uri.clone()), Some(self.master_key.required()?));
        }
        let folder = DataFolder::open_existing(&self.data).map_err(|error| match error {
            DataFolderError::InUse { folder } => anyhow::anyhow!(
                "the server of data folder '{}' is running: stop it first{}",
                folder.display(),
                if operation == "key.create" { ", or use `braid user key create`" } else { "" }
            ),
            other => other.into(),
        })?;
        Bootstrap::open(Some(folder), &KvConfig::Embedded, self.master_key.given()?)
    }
}

impl Key {
    /// Runs the command.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid", "warn");
        match self.action {
            Action::Create(create) => {
                let key = create_key(&create).await?;
                println!("This access key of '{}' is shown only now.", create.user);
                println!("  export BRAID_ACCESS_KEY_ID={}", key.id);
                println!("  export BRAID_SECRET_ACCESS_KEY={}", key.secret.expose());
            }
            Action::Reseal(store) => {
                let bootstrap = store.open("key.reseal")?;
                anyhow::ensure!(
                    bootstrap.has_store().await?,
                    "{} holds no installation",
                    bootstrap.kv_place()
                );
                with_store(&bootstrap, ("key.reseal", |_: &()| Target::default()), reseal).await?;
            }
        }
        Ok(())
    }
}

async fn create_key(create: &Create) -> anyhow::Result<NewKey> {
    let target = |key: &NewKey| Target {
        action: "auth:CreateCredentials".to_owned(),
        other: format!("user '{}', access key {}", create.user, key.id),
        ..Target::default()
    };
    let bootstrap = create.store.open("key.create")?;
    with_store(&bootstrap, ("key.create", target), async |bootstrap, kv| {
        let keys = bootstrap.keys(kv).await?;
        let earlier = describe_keys(&keys).await?;
        let key = keys.create(&create.user).await?;
        earlier.iter().for_each(|earlier| eprintln!("{earlier}"));
        Ok(key)
    })
    .await
}

/// Reseals all secrets, and names the backups that keep theirs under an older key.
async fn reseal(bootstrap: &Bootstrap, kv: &Arc<dyn Kv>) -> anyhow::Result<()> {
    let keys = bootstrap.keys(kv).await?;
    let mut backups = load_backup_records(bootstrap.open_without_storage(kv).await?.catalog()).await?;
    backups.retain(|backup| {
        backup.failure.is_none() && bootstrap.master.position_of(&backup.key_check) != Some(0)
    });
    let count = keys.reseal().await?;
    println!("All access keys ({count}) and the secrets of hooks are sealed under the first master key.");
    if !backups.is_empty() {
        println!(
            "Keep a copy of the old key for these backups, which otherwise restore only --without-secrets:"
        );
    }
    for backup in backups {
        println!("  {}", backup.name);
    }
    Ok(())
}

/// Opens the store, runs `work`, records that in the audit log, and closes the store.
async fn with_store<T>(
    bootstrap: &Bootstrap,
    (operation, target): (&str, impl FnOnce(&T) -> Target),
    work: impl AsyncFnOnce(&Bootstrap, &Arc<dyn Kv>) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let kv = bootstrap.open_kv().await?.kv;
    let done = work(bootstrap, &kv).await;
    if let Ok(result) = &done {
        bootstrap.audit(&kv, operation, target(result)).await;
    }
    kv.close().await;
    done
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn keys_are_made_for_folders_that_are_there_and_only_for_those() {
        let parent = tempfile::tempdir().unwrap();
        let create = |name: &str| Create {
            store: Store {
                data: parent.path().join(name),
                kv: None,
                master_key: MasterKeyOptions::default(),
            },
            user: "ada".into(),
        };
        let error = create_key(&create("absent")).await.unwrap_err();
        assert!(error.to_string().contains("no such folder"), "{error}");
        assert!(!parent.path().join("absent").exists());

        drop(DataFolder::open(&parent.path().join("data")).unwrap());
        let (first, second) =
            (create_key(&create("data")).await.unwrap(), create_key(&create("data")).await.unwrap());
        assert_ne!(first.id, second.id);
    }
}
