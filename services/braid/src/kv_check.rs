//! `braid kv`: a check that this version can use a cluster's records, to run before an upgrade, the upgrade by hand,
//! and the move to another store.

use std::time::Duration;

use anyhow::bail;
use braid_auth::MasterKey;
use braid_auth::installation::{self, InstallationError};
use braid_types::DataFormat;
use clap::{Args, Subcommand};

use crate::bootstrap::{Bootstrap, OpenKv};
use crate::config::KvConfig;
use crate::first_start;
use crate::key::Store;
use crate::kv_move::MoveCommand;
use crate::kv_uri::KvUri;
use crate::logging;
use crate::options::MasterKeyOptions;
use crate::upgrade::StoreUpgrade;
use crate::values::switch;

/// Longest wait for the store of the running servers.
const RUNNING_STORE_WAIT: Duration = Duration::from_secs(20);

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
    /// Raise a store to the newest data format, as the first server of this version does
    #[command(
        after_help = "Examples:\n  braid kv upgrade --kv tikv://pd1:2379 --master-key-file master.key\n  \
        braid kv upgrade --data /srv/braid\n\n\
        Make a backup first, because this cannot be undone. Running servers of release 0.6 stop by themselves, and earlier ones \
        must be stopped before. None of them opens the store afterwards. If an upgrade is interrupted, run it again or start a server."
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

    /// The store that the running servers use; the check fails if they would change from it to an empty one
    #[arg(long, value_name = "URI", env = "BRAID_RUNNING_KV")]
    running_kv: Option<KvUri>,

    /// Accept an empty store, although the running servers use another
    #[arg(long, env = "BRAID_NEW_INSTALLATION", value_parser = switch)]
    new_installation: bool,

    #[command(flatten)]
    master_key: MasterKeyOptions,
}

impl KvCommand {
    /// Runs the command.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid", "warn");
        match self.action {
            Action::Check(check) => Box::pin(check.run()).await?,
            Action::Upgrade(store) => upgrade(&store).await?,
            Action::Move(command) => command.run().await?,
        }
        Ok(())
    }
}

impl Check {
    async fn run(&self) -> anyhow::Result<()> {
        let (kv, master_key) = (&self.kv, self.master_key.required()?);
        let records = inspect(kv, master_key.clone()).await?;
        if let Some(running) =
            self.running_kv.as_ref().filter(|_| records.are_new() && !self.new_installation)
        {
            refuse_change_of_store(kv, running, master_key).await?;
        }
        match records {
            Records::Absent => println!("{kv} has no records yet."),
            Records::Unused | Records::Current => println!("This version can serve the records in {kv}."),
            Records::Outdated => println!(
                "This version can serve the records in {kv}.\nIts first server will raise them to data format {}, which stops \
                 all older servers and cannot be undone. Make a backup first.",
                DataFormat::NEWEST
            ),
            Records::Upgrading => println!(
                "This version can serve the records in {kv}.\nAn upgrade to data format {} has begun, and no older server can \
                 start. A server of this version finishes it, and so does `braid kv upgrade`.",
                DataFormat::NEWEST
            ),
        }
        Ok(())
    }
}

/// Refuses the `new` store, which no server has used, unless the running servers are known to leave nothing behind.
async fn refuse_change_of_store(new: &KvUri, running: &KvUri, master_key: MasterKey) -> anyhow::Result<()> {
    if new.to_string() == running.to_string() {
        return Ok(());
    }
    let doubt = match tokio::time::timeout(RUNNING_STORE_WAIT, Box::pin(inspect(running, master_key))).await {
        Ok(Ok(records)) if records.are_new() => return Ok(()),
        Ok(Ok(_)) => String::new(),
        Ok(Err(error)) => format!(" ({error:#})"),
        Err(_) => " (it does not answer)".to_owned(),
    };
    bail!(
        "{new} is empty, but the running servers use {running}{doubt}.\n  \
         If the new address is mistyped, correct it.\n  \
         To change the store, first run `braid kv move`, or `braid backup restore` if the old one is lost.\n  \
         To start a second installation on purpose, add --new-installation, which is newInstallation=true in the Helm chart"
    )
}

/// What a store holds that this version can use.
#[derive(Debug, PartialEq, Eq)]
enum Records {
    Absent,
    /// Those of a tool or of a refused start: no server has used them.
    Unused,
    Current,
    Outdated,
    Upgrading,
}

impl Records {
    fn are_new(&self) -> bool {
        matches!(self, Self::Absent | Self::Unused)
    }
}

async fn upgrade(store: &Store) -> anyhow::Result<()> {
    let bootstrap = store.open("kv.upgrade")?;
    let place = bootstrap.kv_place();
    match read_records(&bootstrap).await? {
        Records::Absent => println!("{place} has no records yet."),
        Records::Unused | Records::Current => println!("{place} already has the newest data format."),
        Records::Outdated | Records::Upgrading => {
            let store = bootstrap.open_kv_to_upgrade().await?;
            let upgraded = async {
                let metadata = &bootstrap.open_without_storage(&store.kv).await?;
                let report = &|done| println!("upgrade: {done}");
                StoreUpgrade { bootstrap: &bootstrap, store: &store, metadata, report, on_wait: &|| {} }
                    .run()
                    .await?;
                first_start::admit_upgraded(&*store.kv).await;
                anyhow::Ok(())
            };
            let upgraded = Box::pin(upgraded).await;
            store.kv.close().await;
            upgraded?;
        }
    }
    Ok(())
}

async fn inspect(kv: &KvUri, master_key: MasterKey) -> anyhow::Result<Records> {
    read_records(&Bootstrap::open(None, &KvConfig::Cluster(kv.clone()), Some(master_key))?).await
}

/// Fails if this version cannot use the records with this master key. Writes none.
async fn read_records(bootstrap: &Bootstrap) -> anyhow::Result<Records> {
    if !bootstrap.has_store().await? {
        return Ok(Records::Absent);
    }
    let OpenKv { kv, home, .. } = bootstrap.connect_kv().await?;
    let read = async {
        let snapshot = kv.snapshot().await?;
        let records = match installation::check(&*snapshot, &home).await {
            Ok(()) if first_start::is_new(&snapshot).await? => Records::Unused,
            Ok(()) => Records::Current,
            Err(InstallationError::Absent { .. }) => return Ok(Records::Absent),
            Err(InstallationError::Older { .. }) => Records::Outdated,
            Err(InstallationError::Upgrading { .. }) => Records::Upgrading,
            Err(error) => return Err(error.into()),
        };
        installation::check_master_key(&*snapshot, &bootstrap.master).await?;
        anyhow::Ok(records)
    };
    let records = read.await;
    kv.close().await;
    records
}

#[cfg(test)]
mod tests {
    use braid_kv::{KeyRange, Kv, Mode, Outcome, ScanOptions};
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
        assert_eq!(kv.snapshot().await.unwrap().get(b"v").await.unwrap().unwrap()[4], 6);
    }

    #[tokio::test]
    async fn a_check_writes_nothing_into_an_older_store_and_tools_refuse_it() {
        let place = TestPlace::shared();
        let bootstrap =
            Bootstrap::open(None, &KvConfig::Cluster(place.uri().clone().into()), Some(key("5"))).unwrap();
        let OpenKv { kv, home, .. } = bootstrap.connect_kv().await.unwrap();
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        txn.put("v".into(), format!("\x01\0\0\0\x03{home}").into());
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        assert_eq!(read_records(&bootstrap).await.unwrap(), Records::Outdated);
        assert!(
            bootstrap
                .open_kv()
                .await
                .is_err_and(|error| error.to_string().contains("run `braid kv upgrade`"))
        );
        let rows = kv.snapshot().await.unwrap().scan(&KeyRange::all(), ScanOptions::first(10)).await.unwrap();
        assert_eq!(rows.len(), 1);
        installation::Upgrade::begin(&*kv, &home, &*bootstrap.random).await.unwrap();
        assert_eq!(read_records(&bootstrap).await.unwrap(), Records::Upgrading);
    }

    #[tokio::test]
    async fn a_cluster_is_checked_and_left_as_it_is() {
        let place = TestPlace::shared();
        for _ in 0..2 {
            assert_eq!(inspect(&place.uri().clone().into(), key("6")).await.unwrap(), Records::Absent);
        }
        let kv = served(&place).await;
        assert_eq!(inspect(&place.uri().clone().into(), key("5")).await.unwrap(), Records::Unused);
        first_start::admit_upgraded(&*kv).await;
        assert_eq!(inspect(&place.uri().clone().into(), key("5")).await.unwrap(), Records::Current);
        let error = inspect(&place.uri().clone().into(), key("6")).await.unwrap_err();
        assert!(error.to_string().contains("the master key does not match the one"), "{error}");

        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        txn.put(Bytes::from_static(b"v"), Bytes::from_static(b"\x01\0\0\0\x07whatever"));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        let error = inspect(&place.uri().clone().into(), key("5")).await.unwrap_err();
        assert!(error.to_string().contains("have format 7"), "{error}");
    }
}
