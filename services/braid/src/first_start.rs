//! Tells the first start of an installation from a start on the wrong key-value store, or on one that has lost its rows.
//!
//! An installation record or an access key proves nothing, since tools and refused starts write them too. A store counts as *new*
//! until it has a repository, or a server has *admitted* it to its storage. That leaves a row: the key `Fs` and the storage's URI,
//! with a format byte as its value. The key `Fs` alone admits a store of an earlier data format to any storage.

mod traces;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, KvError, Mode, Outcome, ScanOptions, Snapshot};
use braid_metadata::StoreUsage;
use braid_objects::{StorageUri, Stores};
use bytes::Bytes;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use self::traces::{Finding, Trace};
use crate::bootstrap::OpenKv;

const KEY: &[u8] = b"Fs";
const VALUE: &[u8] = &[1];

/// Delay before a store that does not answer is asked again.
const PAUSE: Duration = Duration::from_secs(1);

/// A server that is about to use a key-value store with a storage.
pub(crate) struct Start<'a> {
    pub(crate) store: &'a OpenKv,
    /// The store's name in messages.
    pub(crate) place: &'a str,
    /// The id of the store's installation.
    pub(crate) installation: &'a str,
    pub(crate) stores: &'a dyn Stores,
    pub(crate) storage: &'a StorageUri,
    /// Whether the operator has asked for a new installation, whatever the storage holds.
    pub(crate) is_new_on_purpose: bool,
    /// Is told why the start has to wait.
    pub(crate) on_wait: &'a (dyn Fn(String) + Sync),
}

#[boxed]
impl Start<'_> {
    /// Refuses a store without repositories if the storage holds another installation. Waits as long as that cannot be told.
    pub(crate) async fn admit(&self) -> anyhow::Result<()> {
        let (kv, key) = (&*self.store.kv, Bytes::from([KEY, self.storage.to_string().as_bytes()].concat()));
        let snapshot = kv.snapshot().await?;
        let rows = snapshot.get_many(&[key.clone(), Bytes::from_static(KEY)]).await?;
        if rows.iter().any(Option::is_some) {
            return Ok(());
        }
        if !(self.is_new_on_purpose || self.store.outdated.is_some() || has_repositories(&snapshot).await?) {
            let finding = unless_taken(self.store, self.search()).await.with_context(|| {
                format!("a restore or a move has taken {}: start this server again afterwards", self.place)
            })?;
            match finding {
                Finding::Vacant => {}
                // The same address may name a used bucket at the right endpoint.
                Finding::NoBucket => return Ok(()),
                Finding::Held(trace) => bail!(self.refusal(&trace)),
            }
        }
        record(kv, key).await;
        Ok(())
    }

    async fn search(&self) -> Finding {
        let mut reported = String::new();
        loop {
            let error = match traces::search(self.stores, self.storage, self.installation).await {
                Ok(finding) => return finding,
                Err(error) => error,
            };
            let reason = format!(
                "{} has no repositories, and this server waits until it can list {} to rule out an installation there \
                 (--new-installation skips that): {error:#}",
                self.place, self.storage
            );
            if reason != reported {
                tracing::warn!("{reason}");
                reported.clone_from(&reason);
            }
            (self.on_wait)(reason);
            sleep(PAUSE).await;
        }
    }

    fn refusal(&self, trace: &Trace) -> String {
        let (place, storage) = (self.place, self.storage);
        format!(
            "{place} has no repositories, but {storage} holds another installation of Braid, which wrote '{}'.\n  \
             If its key-value store still exists, correct --kv or --data, or bring it here with `braid kv move`.\n  \
             If that store is lost, restore a backup into this one: `braid backup restore {storage}_backups --latest`, with the same --kv or --data.\n  \
             To start a second installation on purpose, give it another --storage, or add --new-installation for its first start",
            trace.file.escape_debug()
        )
    }
}

/// Admits a store that an earlier release has used, which recorded no storage.
#[boxed]
pub(crate) async fn admit_upgraded(kv: &dyn Kv) {
    record(kv, Bytes::from_static(KEY)).await;
}

/// Returns whether no server has used a store of the newest data format yet.
#[boxed]
pub(crate) async fn is_new(snapshot: &Arc<dyn Snapshot>) -> braid_types::Result<bool> {
    let admissions = snapshot.scan(&KeyRange::prefix(KEY), ScanOptions::first(1)).await?;
    Ok(admissions.is_empty() && !has_repositories(snapshot).await?)
}

/// Returns `None` if a restore or a move takes the store first. What this process has read from it then no longer holds.
pub(crate) async fn unless_taken<T>(store: &OpenKv, work: impl Future<Output = T>) -> Option<T> {
    let taken = CancellationToken::new();
    let _ends_watch = taken.clone().drop_guard();
    store.stop_when_taken(&taken);
    taken.run_until_cancelled(work).await
}

async fn has_repositories(snapshot: &Arc<dyn Snapshot>) -> braid_types::Result<bool> {
    Ok(!matches!(StoreUsage::read(snapshot).await?, StoreUsage::NoRepositories))
}

/// A server must also start on a store that refuses writes. Without the row, the next start decides again.
async fn record(kv: &dyn Kv, key: Bytes) {
    let written = async {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        txn.put(key, Bytes::from_static(VALUE));
        match txn.commit().await {
            // Another server has written the same row.
            Outcome::Committed(_) | Outcome::Conflict(_) => Ok(()),
            Outcome::Refused(error) => Err(error),
            Outcome::Unknown(cause) => Err(KvError::Unavailable { cause }),
        }
    };
    if let Err(error) = written.await {
        tracing::warn!(%error, "cannot record that this key-value store is in use");
    }
}
