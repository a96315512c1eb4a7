//! Tells the first start of an installation from a start on the wrong key-value store, or on one that has lost its rows.
//!
//! An installation record or an access key proves nothing, since tools and refused starts write them too. A store counts as *new*
//! until it has a repository, or a server has *admitted* it to its storage. That leaves a row: the key `Fs` and the storage's URI,
//! with a format byte as its value. The key `Fs` alone admits a store of an earlier data format to any storage.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, KvError, Mode, Outcome, ScanOptions, Snapshot};
use braid_metadata::{NAMESPACE_MARKER, StoreUsage, holder_named_in};
use braid_objects::{ObjectError, ObjectStore, StorageUri, Stores};
use bytes::Bytes;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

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
            let error = match search(self.stores, self.storage, self.installation).await {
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

// The search for the files that installations leave under their `--storage`.
//
// Every server writes a token there when it starts. Release 0.6 did not, so its backups, its audit log and the markers of its
// repositories count too. lakeFS's markers name no installation, and do not count.

/// The folders in which the name of each file or folder is the id of an installation.
const FOLDERS_BY_ID: [&str; 2] = ["_braid/copies/", "_braid/installations/"];
const BACKUPS: &str = "_backups";
const AUDIT_LOG: &str = "_braid_audit/";

/// Number of keys in a page. Most of a page is skipped if its folder is large.
const PAGE: usize = 200;

/// Most requests in the search for markers. The storage may be a whole bucket of other files.
const MARKER_REQUESTS: usize = 1000;

/// What a storage holds.
enum Finding {
    /// It has no files of an installation, or it has some of the one that asks.
    Vacant,
    NoBucket,
    Held(Trace),
}

/// A file or a folder that an installation has written.
struct Trace {
    /// Its key in the storage.
    file: String,
    /// The id of the installation, if the file tells it.
    installation: Option<String>,
}

/// Looks for other installations than the one with the id `own`.
#[boxed]
async fn search(stores: &dyn Stores, storage: &StorageUri, own: &str) -> anyhow::Result<Finding> {
    let store = stores.open(storage)?;
    let mut traces = match named_by_id(&*store).await {
        Err(ObjectError::InvalidRequest { rule, .. })
            if rule.contains("NoSuchBucket") || rule.contains("ContainerNotFound") =>
        {
            return Ok(Finding::NoBucket);
        }
        traces => traces?,
    };
    traces.extend(backups(stores, storage).await?);
    if traces.is_empty() {
        traces.extend(first_marker(&*store, storage).await?);
    }
    if traces.is_empty() {
        let files = store.list(AUDIT_LOG, None, PAGE).await?.items;
        traces.extend(files.into_iter().map(|file| Trace { file: file.key, installation: None }));
    }
    if traces.iter().any(|trace| trace.installation.as_deref() == Some(own)) {
        return Ok(Finding::Vacant);
    }
    Ok(traces.into_iter().next().map_or(Finding::Vacant, Finding::Held))
}

async fn named_by_id(store: &dyn ObjectStore) -> Result<Vec<Trace>, ObjectError> {
    let mut traces = Vec::new();
    for folder in FOLDERS_BY_ID {
        for file in store.list_all(folder).await? {
            let id = file.key.strip_prefix(folder).and_then(|rest| rest.split('/').next());
            // Some tools create an empty object for a folder.
            if let Some(id) = id.filter(|id| !id.is_empty()).map(str::to_owned) {
                traces.push(Trace { file: file.key, installation: Some(id) });
            }
        }
    }
    Ok(traces)
}

async fn backups(stores: &dyn Stores, storage: &StorageUri) -> anyhow::Result<Vec<Trace>> {
    let folder = format!("{storage}{BACKUPS}");
    let store = stores.open(&folder.parse()?)?;
    let page = store.list("", None, 1).await?;
    if page.items.is_empty() && page.next.is_none() {
        return Ok(Vec::new());
    }
    let backups = braid_backup::list(&store, &folder).await?.unwrap_or_default();
    let traces = backups.iter().map(|backup| Trace {
        file: format!("{BACKUPS}/{}", backup.name),
        installation: backup.origin().map(|origin| origin.installation.clone()),
    });
    Ok(traces.collect())
}

/// Returns the first marker of Braid in a folder directly under the storage, which is where repositories are by default.
async fn first_marker(store: &dyn ObjectStore, storage: &StorageUri) -> Result<Option<Trace>, ObjectError> {
    let (mut after, mut requests) = (None::<String>, 0);
    while requests < MARKER_REQUESTS {
        let page = store.list("", after.as_deref(), PAGE).await?;
        let folders: BTreeSet<String> =
            page.items.iter().filter_map(|file| top_folder(&file.key)).map(str::to_owned).collect();
        requests += 1 + folders.len();
        for folder in folders {
            if let Some(trace) = marker_in(store, &folder).await? {
                return Ok(Some(trace));
            }
        }
        let Some(next) = page.next else { return Ok(None) };
        after = Some(match page.items.last().and_then(|file| top_folder(&file.key)) {
            // The digit follows the slash, so this is behind all keys of the folder.
            Some(folder) => next.max(format!("{folder}0")),
            None => next,
        });
    }
    tracing::warn!(
        "{storage} has too many files to rule out an installation of release 0.6 or earlier: if it holds one, stop this server \
         and correct --kv or --data"
    );
    Ok(None)
}

fn top_folder(key: &str) -> Option<&str> {
    key.split_once('/').map(|(folder, _)| folder)
}

async fn marker_in(store: &dyn ObjectStore, folder: &str) -> Result<Option<Trace>, ObjectError> {
    let file = format!("{folder}/{NAMESPACE_MARKER}");
    match store.get(&file, None).await {
        Ok(marker) => Ok(holder_named_in(&marker).map(|id| Trace { file, installation: Some(id) })),
        // Braid can have written no marker under such a key, or in a folder that it may not read.
        Err(ObjectError::NotFound { .. } | ObjectError::InvalidKey { .. } | ObjectError::Denied { .. }) => {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}
