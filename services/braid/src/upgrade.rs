//! The upgrade of a store to the newest data format. A server runs it before it serves, and `braid kv upgrade` runs it by hand.
//!
//! [`Upgrade`] keeps the servers of the old format out. Every step can be repeated, so a run that is killed goes on at the next start.

use std::time::Duration;

use anyhow::Context;
use braid_audit::Target;
use braid_auth::installation::Upgrade;
use braid_boxed::boxed;
use braid_catalog::{begin_reflog, check_upgrade, convert_repositories, convert_role, list_repositories};
use braid_metadata::{Metadata, NAMESPACE_MARKER, PageRequest, convert_access};
use braid_objects::Stores;
use braid_types::{Code, DataFormat, Result};
use tokio::time::{Instant, sleep};

use crate::bootstrap::{Bootstrap, LEASES_END, OpenKv};

/// The pause before a step is tried again, and between looks at the progress of other processes.
const PAUSE: Duration = Duration::from_millis(200);

/// The further pause after the store has failed.
const LONG_PAUSE: Duration = Duration::from_secs(2);

/// Number of repositories among which a starting server must find one.
const TRIED_REPOSITORIES: usize = 20;

/// Is told what a step has done.
pub(crate) type Report<'a> = &'a (dyn Fn(String) + Sync);

/// An upgrade that this process is about to run.
pub(crate) struct StoreUpgrade<'a> {
    pub(crate) bootstrap: &'a Bootstrap,
    pub(crate) store: &'a OpenKv,
    /// The service over that store. It must not serve yet.
    pub(crate) metadata: &'a Metadata,
    pub(crate) report: Report<'a>,
    /// Is called when the servers of a cluster have been told to stop.
    pub(crate) on_wait: &'a (dyn Fn() + Sync),
}

#[boxed]
impl StoreUpgrade<'_> {
    /// Returns once the store has the newest format, whichever process has raised it.
    pub(crate) async fn run(&self) -> anyhow::Result<()> {
        let place = self.bootstrap.kv_place();
        check_upgrade(self.metadata.catalog()).await.with_context(|| format!("{place} is not upgraded"))?;
        loop {
            match self.attempt().await {
                Ok(()) => break,
                // Another process has taken the step, or it is not known whether this one has. The record tells.
                Err(error) if [Code::Conflict, Code::OutcomeUnknown].contains(&error.code()) => {}
                // The migration of the tables by another process ends all snapshots.
                Err(error) if error.code() == Code::SnapshotExpired => {}
                Err(error) if error.is_retryable() && !self.store.has_gone_back() => {
                    tracing::warn!(%error, "the upgrade waits for the key-value store");
                    // Each attempt can hold the older servers up for a moment.
                    sleep(LONG_PAUSE).await;
                }
                Err(error) => {
                    return Err(error).context(format!(
                        "the upgrade of {place} has not finished; the next start goes on with it"
                    ));
                }
            }
            sleep(PAUSE).await;
        }
        (self.report)(format!(
            "{place} now has data format {}, which earlier releases refuse",
            DataFormat::NEWEST
        ));
        Ok(())
    }

    async fn attempt(&self) -> Result<()> {
        let (OpenKv { kv, home, .. }, report, newest) = (self.store, self.report, DataFormat::NEWEST);
        self.store.check_raising().await?;
        let Some(upgrade) = Upgrade::begin(&**kv, home, &*self.bootstrap.random).await? else {
            return Ok(());
        };
        if let Some(old) = upgrade.old_format() {
            report(format!("marked the store, to raise its data format from {old} to {newest}"));
            self.wait_for_old_servers(&upgrade).await?;
            if self.store.has_old_schema() {
                self.store.raise_schema().await?;
                report("migrated the tables in PostgreSQL".to_owned());
            }
            upgrade.raise(&**kv).await?;
            report(format!("raised the data format to {newest}"));
        }
        convert_rows(self.metadata, report).await?;
        upgrade.finish(&**kv).await?;
        let other = format!("to data format {newest}");
        self.bootstrap.audit(kv, "kv.upgrade", Target { other, ..Target::default() }).await;
        Ok(())
    }

    /// The lock of a data folder has kept all other processes out of an embedded store.
    async fn wait_for_old_servers(&self, upgrade: &Upgrade) -> Result<()> {
        let (kv, marked) = (&*self.store.kv, Instant::now());
        if !kv.is_remote() {
            return Ok(());
        }
        (self.on_wait)();
        (self.report)(format!(
            "waiting {} seconds, until no older server can use the store",
            LEASES_END.as_secs()
        ));
        while marked.elapsed() < LEASES_END && !upgrade.is_raised(kv).await? {
            sleep(PAUSE.min(LEASES_END.saturating_sub(marked.elapsed()))).await;
        }
        Ok(())
    }
}

/// Fails unless these stores have the files of one of the first repositories. A single repository may have lost its bucket, but if
/// none is found, this server has other storage than the old ones, and could not take their place.
#[boxed]
pub(crate) async fn find_repository(metadata: &Metadata, stores: &dyn Stores) -> anyhow::Result<()> {
    let page = PageRequest { size: TRIED_REPOSITORIES, unpinned: true, ..PageRequest::default() };
    let mut first_failure = None;
    for repository in list_repositories(metadata.catalog(), "", &page).await?.items {
        let (name, namespace) = (&repository.name, &repository.storage_namespace);
        let found = async { anyhow::Ok(stores.open(&namespace.parse()?)?.head(NAMESPACE_MARKER).await?) };
        let Err(error) = found.await else { return Ok(()) };
        first_failure.get_or_insert(error.context(format!(
            "repository '{name}' is not found at {namespace}: give this server the storage options and credentials of the old ones"
        )));
    }
    first_failure.map_or(Ok(()), Err)
}

/// Converts the catalog's rows and the permissions, in a store whose format was just raised or that is being filled from an older backup.
#[boxed]
pub(crate) async fn convert_rows(metadata: &Metadata, report: Report<'_>) -> Result<()> {
    convert_role(metadata.catalog()).await?;
    report("converted the record of the installation's role".to_owned());
    let repositories = convert_repositories(metadata.catalog()).await?;
    report(format!("converted the records of all repositories ({repositories})"));
    begin_reflog(metadata.catalog()).await?;
    report("the reflog records every move of a ref".to_owned());
    convert_access(&metadata.service(), report).await
}
