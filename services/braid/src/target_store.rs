//! The store that a move or a restore fills: what may be erased there, and erasing it.
//!
//! It is inspected before it is taken, and it is taken only if it still has the same [`Occupant`]. But its servers acknowledge
//! changes until their leases end. So it is inspected again after that, and given back if it has gained what must not be erased.

use std::sync::Arc;

use anyhow::{Context, bail};
use braid_auth::installation::{self, InstallationError, Occupant, Restore, StoreContents};
use braid_boxed::boxed;
use braid_kv::{Kv, Snapshot, open_spread, store_layout};
use braid_metadata::{StoreUsage, spread_layout};

use crate::bootstrap::OpenKv;

/// What a store is taken for.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose {
    Move,
    /// With `replaces`, it also erases users and an installation on standby.
    Restore {
        replaces: bool,
    },
}

pub(crate) struct TargetStore<'a> {
    /// The store, without its layout.
    pub(crate) raw: &'a OpenKv,
    /// Its name in messages.
    pub(crate) place: &'a str,
    pub(crate) purpose: Purpose,
}

/// What a store holds that may be erased.
pub(crate) struct Erasable {
    pub(crate) occupant: Occupant,
    pub(crate) contents: StoreContents,
}

#[boxed]
impl TargetStore<'_> {
    /// Refuses a store that must not be erased. One that was taken, but not cleared yet, is then given back to its installation.
    pub(crate) async fn inspect(&self) -> anyhow::Result<Erasable> {
        let snapshot = self.raw.kv.snapshot().await?;
        let occupant = Occupant::read(&*snapshot).await?;
        let contents = match self.purpose {
            Purpose::Move => self.erasable_by_move(&snapshot).await,
            Purpose::Restore { replaces } => self.erasable_by_restore(&snapshot, replaces).await,
        };
        if contents.is_err() && occupant.give_back(&*self.raw.kv).await? {
            eprintln!("Nothing in {} was erased. Start its servers again.", self.place);
        }
        Ok(Erasable { occupant, contents: contents? })
    }

    /// Empties the store, which `restore` has taken and on which all leases have ended. Returns it in its new layout, and such that
    /// no transaction commits once another run has taken it.
    pub(crate) async fn clear(&self, restore: &Restore, is_spread: bool) -> anyhow::Result<Arc<dyn Kv>> {
        self.inspect().await.with_context(|| format!("{} has changed since it was checked", self.place))?;
        self.raw.raise_schema().await?;
        restore.clear(&*self.raw.kv).await?;
        let kv = restore.pin(Arc::clone(&self.raw.kv));
        if is_spread {
            store_layout(&*kv, &spread_layout()).await?;
        }
        Ok(open_spread(kv).await?)
    }

    async fn erasable_by_move(&self, snapshot: &Arc<dyn Snapshot>) -> anyhow::Result<StoreContents> {
        match installation::check(&**snapshot, &self.raw.home).await {
            Err(InstallationError::Moved { .. }) => return Ok(StoreContents::Nothing),
            Err(error @ (InstallationError::Leaving { .. } | InstallationError::Kv(_))) => {
                return Err(error.into());
            }
            _ => {}
        }
        let contents = StoreContents::read(&**snapshot).await?;
        if contents == StoreContents::Nothing
            || (contents == StoreContents::FirstStart
                && matches!(StoreUsage::read(snapshot).await?, StoreUsage::NoRepositories))
        {
            return Ok(contents);
        }
        bail!("{} is not empty: move into a new folder, schema, keyspace or prefix", self.place)
    }

    async fn erasable_by_restore(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        replaces: bool,
    ) -> anyhow::Result<StoreContents> {
        let (place, contents) = (self.place, StoreContents::read(&**snapshot).await?);
        let usage = match contents {
            StoreContents::Nothing => return Ok(contents),
            StoreContents::Unknown => bail!(
                "{place} is not empty, and this version does not know its records: restore into a new store"
            ),
            StoreContents::FirstStart | StoreContents::Users => StoreUsage::read(snapshot).await?,
        };
        let held = match usage {
            StoreUsage::Primary => bail!(
                "{place} is not empty: restore into a new store, or restore one repository with --repository"
            ),
            StoreUsage::NoRepositories if contents == StoreContents::FirstStart => return Ok(contents),
            _ if replaces => return Ok(contents),
            StoreUsage::NoRepositories => "users or access keys, but no repositories",
            StoreUsage::Standby => "an installation on standby",
        };
        bail!("{place} is not empty, since it holds {held}: stop its servers and add --replace to erase that")
    }
}

#[cfg(test)]
mod tests {
    use braid_kv::Mode;

    use super::*;
    use crate::bootstrap::Bootstrap;
    use crate::config::KvConfig;
    use crate::data_folder::DataFolder;

    const PURPOSES: [Purpose; 2] = [Purpose::Move, Purpose::Restore { replaces: false }];

    async fn installation_in(folder: &tempfile::TempDir) -> (Bootstrap, OpenKv) {
        let folder = DataFolder::open(&folder.path().join("data")).unwrap();
        let bootstrap = Bootstrap::open(Some(folder), &KvConfig::Embedded, None).unwrap();
        let raw = bootstrap.open_kv().await.unwrap();
        (bootstrap, raw)
    }

    async fn take(store: &TargetStore<'_>, bootstrap: &Bootstrap) -> Restore {
        let occupant = store.inspect().await.unwrap().occupant;
        Restore::begin(&*store.raw.kv, &occupant, "name", &*bootstrap.random).await.unwrap()
    }

    #[tokio::test]
    async fn users_that_came_after_the_check_get_their_store_back_even_after_a_kill() {
        for (purpose, is_killed) in PURPOSES.into_iter().flat_map(|one| [(one, false), (one, true)]) {
            let folder = tempfile::tempdir().unwrap();
            let (bootstrap, raw) = installation_in(&folder).await;
            let keys = bootstrap.keys(&raw.kv).await.unwrap();
            let store = TargetStore { raw: &raw, place: "here", purpose };
            let restore = take(&store, &bootstrap).await;
            for user in ["ada", "bo"] {
                keys.create(user).await.unwrap();
            }
            let refusal = if is_killed {
                store.inspect().await.err()
            } else {
                store.clear(&restore, false).await.err()
            };
            assert!(format!("{:#}", refusal.unwrap()).contains("here is not empty"));
            installation::check(&*raw.kv.snapshot().await.unwrap(), &raw.home).await.unwrap();
            assert_eq!(keys.all_keys().await.unwrap().len(), 2);
        }
    }

    #[tokio::test]
    async fn an_overtaken_run_writes_nothing_into_the_cleared_store() {
        let folder = tempfile::tempdir().unwrap();
        let (bootstrap, raw) = installation_in(&folder).await;
        let store = TargetStore { raw: &raw, place: "here", purpose: Purpose::Move };
        let kv = store.clear(&take(&store, &bootstrap).await, false).await.unwrap();
        assert!(kv.begin(Mode::Optimistic).await.is_ok());
        take(&store, &bootstrap).await;
        assert!(kv.begin(Mode::Optimistic).await.is_err());
    }
}
