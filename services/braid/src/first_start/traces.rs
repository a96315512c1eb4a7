//! The search for the files that installations leave under their `--storage`.
//!
//! Every server writes a token there when it starts. Release 0.6 did not, so its backups, its audit log and the markers of its
//! repositories count too. lakeFS's markers name no installation, and do not count.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_metadata::{NAMESPACE_MARKER, holder_named_in};
use braid_objects::{ObjectError, ObjectStore, StorageUri, Stores};

/// The folders in which the name of each file or folder is the id of an installation.
const FOLDERS_BY_ID: [&str; 2] = ["_braid/copies/", "_braid/installations/"];
const BACKUPS: &str = "_backups";
const AUDIT_LOG: &str = "_braid_audit/";

/// Number of keys in a page. Most of a page is skipped if its folder is large.
const PAGE: usize = 200;

/// Most requests in the search for markers. The storage may be a whole bucket of other files.
const MARKER_REQUESTS: usize = 1000;

/// What a storage holds.
pub(super) enum Finding {
    /// It has no files of an installation, or it has some of the one that asks.
    Vacant,
    NoBucket,
    Held(Trace),
}

/// A file or a folder that an installation has written.
pub(super) struct Trace {
    /// Its key in the storage.
    pub(super) file: String,
    /// The id of the installation, if the file tells it.
    installation: Option<String>,
}

/// Looks for other installations than the one with the id `own`.
#[boxed]
pub(super) async fn search(stores: &dyn Stores, storage: &StorageUri, own: &str) -> anyhow::Result<Finding> {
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
