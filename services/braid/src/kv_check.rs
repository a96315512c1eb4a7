//! `braid kv`: a check that this version can use a cluster's records, to run before an upgrade, the step that ends one,
//! and the move to another store.

use braid_audit::Target;
use braid_auth::MasterKey;
use braid_auth::installation::{self, InstallationError};
use braid_types::DataFormat;
use clap::{Args, Subcommand};

use crate::bootstrap::{Bootstrap, OpenKv};
use crate::config::KvConfig;
use crate::key::{Store, with_store};
use crate::kv_move::MoveCommand;
use crate::kv_uri::KvUri;
use crate::logging;
use crate::options::MasterKeyOptions;

/// Works with the key-value store.
#[derive(Debug, Args)]
pub struct KvCommand {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Check that this version can use what a cluster holds: format and master key
    Check(Check),
    /// Raise a store to the newest data format, once all servers run this version
    #[command(
        after_help = "Examples:\n  braid kv upgrade --kv tikv://pd1:2379 --master-key-file master.key\n  \
        braid kv upgrade --data /srv/braid\n\n\
        This cannot be undone: releases with an older data format refuse the store afterwards."
    )]
    Upgrade(Store),
    /// Move the installation to another key-value store: a data folder, PostgreSQL or TiKV
    Move(MoveCommand),
}

/// Compares the records of a cluster with what this version knows. Nothing is changed, and servers may be running.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  braid kv check --kv tikv://pd1:2379?keyspace=lake --master-key-file master.key\n\n\
                        The exit code is 0 if this version can serve the cluster, else 1."
)]
struct Check {
    /// PostgreSQL or TiKV
    #[arg(long, value_name = "URI", env = "BRAID_KV")]
    kv: KvUri,

    #[command(flatten)]
    master_key: MasterKeyOptions,
}

impl KvCommand {
    /// Runs the command.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid", "warn");
        match self.action {
            Action::Check(Check { kv, master_key }) => {
                match has_records(&kv, master_key.required()?).await? {
                    true => println!("This version can serve the records in {kv}."),
                    false => println!("{kv} has no records yet."),
                }
            }
            Action::Upgrade(store) => upgrade(&store).await?,
            Action::Move(command) => command.run().await?,
        }
        Ok(())
    }
}

async fn upgrade(store: &Store) -> anyhow::Result<()> {
    with_store(store, ("kv.upgrade", |_: &()| Target::default()), async |bootstrap, kv| {
        let (keys, place) = (bootstrap.keys(kv).await?, bootstrap.kv_place());
        if keys.data_format().await? == DataFormat::NEWEST {
            println!("{place} already has the newest data format.");
        } else {
            keys.upgrade_data_format().await?;
            println!("{place} now has the newest data format. Releases with an older one refuse it.");
        }
        Ok(())
    })
    .await
}

/// Returns whether the cluster has records. Fails if this version cannot use them with this key.
async fn has_records(kv: &KvUri, master_key: MasterKey) -> anyhow::Result<bool> {
    let bootstrap = Bootstrap::open(None, &KvConfig::Cluster(kv.clone()), Some(master_key))?;
    let OpenKv { kv, home, .. } = bootstrap.connect_kv().await?;
    let checked = installation::check(&*kv.snapshot().await?, &home).await;
    if matches!(checked, Err(InstallationError::Absent { .. })) {
        return Ok(false);
    }
    checked?;
    bootstrap.keys(&kv).await?;
    kv.close().await;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use braid_kv::{Kv, Mode, Outcome};
    use braid_kv_tikv::TestPlace;
    use bytes::Bytes;

    use super::*;
    use crate::data_folder::DataFolder;

    fn key(digit: &str) -> MasterKey {
        digit.repeat(64).parse().unwrap()
    }

    /// Opens the cluster as a server does.
    async fn served(place: &TestPlace) -> std::sync::Arc<dyn Kv> {
        let place = KvConfig::Cluster(place.uri().clone().into());
        let bootstrap = Bootstrap::open(None, &place, Some(key("5"))).unwrap();
        let kv = bootstrap.open_kv().await.unwrap().kv;
        bootstrap.keys(&kv).await.unwrap();
        kv
    }

    #[tokio::test]
    async fn an_upgrade_raises_the_format_of_an_older_store() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("data");
        let open =
            || Bootstrap::open(Some(DataFolder::open(&path).unwrap()), &KvConfig::Embedded, None).unwrap();
        {
            let OpenKv { kv, home, .. } = open().connect_kv().await.unwrap();
            let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
            txn.put("v".into(), format!("\x01\0\0\0\x03{home}").into());
            assert!(matches!(txn.commit().await, Outcome::Committed(_)));
            kv.close().await;
        }
        upgrade(&Store { data: path.clone(), kv: None, master_key: MasterKeyOptions::default() })
            .await
            .unwrap();
        let kv = open().open_kv().await.unwrap().kv;
        assert_eq!(kv.snapshot().await.unwrap().get(b"v").await.unwrap().unwrap()[4], 5);
    }

    #[tokio::test]
    async fn a_cluster_is_checked_and_left_as_it_is() {
        let place = TestPlace::shared();
        for _ in 0..2 {
            assert!(!has_records(&place.uri().clone().into(), key("6")).await.unwrap());
        }
        let kv = served(&place).await;
        assert!(has_records(&place.uri().clone().into(), key("5")).await.unwrap());
        let error = has_records(&place.uri().clone().into(), key("6")).await.unwrap_err();
        assert!(error.to_string().contains("the master key does not match the one"), "{error}");

        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        txn.put(Bytes::from_static(b"v"), Bytes::from_static(b"\x01\0\0\0\x06whatever"));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        let error = has_records(&place.uri().clone().into(), key("5")).await.unwrap_err();
        assert!(error.to_string().contains("have format 6"), "{error}");
    }
}
