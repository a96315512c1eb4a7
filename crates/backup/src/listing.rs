//! Finding the backups in a folder of a bucket.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::{ObjectError, ObjectMeta, ObjectStore, Prefixed};
use braid_types::{Code, Error, Result, Time};
use futures::{StreamExt, stream};

use crate::manifest::{self, Manifest, Origin};
use crate::part;

/// Names begin with a year. Listing only these prefixes skips most of what else shares the folder.
const CENTURIES: [&str; 2] = ["19", "20"];
/// Number of manifests that are read concurrently.
const READ_AT_ONCE: usize = 16;
/// A backup that began this many seconds after its files were written was dated by a wrong clock.
const WRONG_DATE: i64 = 3600;

/// A backup as the bucket has it.
#[derive(Debug, Clone)]
pub struct StoredBackup {
    /// Its name.
    pub name: String,
    /// The URI of its folder.
    pub location: String,
    /// When it began.
    pub started: Time,
    /// Its manifest, or why it cannot be restored. The code is [`Code::DataNotFound`] if it has no manifest.
    pub manifest: Result<Manifest>,
}

impl StoredBackup {
    /// Returns how it was made, if its manifest tells.
    pub fn origin(&self) -> Option<&Origin> {
        self.manifest.as_ref().ok()?.origin.as_ref()
    }

    /// Returns whether it was written to its end. It may have been damaged since.
    pub fn was_finished(&self) -> bool {
        !self.manifest.as_ref().is_err_and(|error| error.code() == Code::DataNotFound)
    }
}

/// Lists the backups in `store`, the oldest first, or the one backup at its top. `uri` is the store's location.
/// Returns `None` if the bucket does not exist.
#[boxed]
pub async fn list(store: &Arc<dyn ObjectStore>, uri: &str) -> Result<Option<Vec<StoredBackup>>> {
    let uri = uri.trim_end_matches('/');
    let mut folders = BTreeMap::<String, Vec<ObjectMeta>>::new();
    for century in CENTURIES {
        let files = match store.list_all(century).await {
            Err(ObjectError::InvalidRequest { rule, .. }) if rule.contains("NoSuchBucket") => {
                return Ok(None);
            }
            files => files.map_err(|error| {
                Error::new(Code::Unavailable, uri, format!("the listing failed: {error}"))
            })?,
        };
        for file in files {
            if let Some((name, key)) = file.key.split_once('/')
                && time_in(name).is_some()
                && (key == manifest::KEY || key.starts_with(part::FOLDER))
            {
                folders.entry(name.to_owned()).or_default().push(file);
            }
        }
    }
    if folders.is_empty() {
        return Ok(Some(at_top(&**store, uri).await?.into_iter().collect()));
    }
    let reads: Vec<_> = folders.iter().map(|(name, files)| in_folder(store, uri, name, files)).collect();
    let mut backups: Vec<_> = stream::iter(reads).buffered(READ_AT_ONCE).collect().await;
    // Within one second, a damaged backup may be the newest.
    backups.sort_by_key(|backup| {
        (backup.started, backup.manifest.as_ref().map_or(u64::MAX, |found| found.timestamp))
    });
    Ok(Some(backups))
}

async fn at_top(store: &dyn ObjectStore, uri: &str) -> Result<Option<StoredBackup>> {
    let manifest = match Manifest::read(store).await {
        Err(error) if error.code() == Code::DataNotFound => return Ok(None),
        manifest => manifest?,
    };
    let (name, started) = (manifest.name.clone(), time_in(&manifest.name).unwrap_or_default());
    Ok(Some(StoredBackup { name, location: uri.to_owned(), started, manifest: Ok(manifest) }))
}

async fn in_folder(
    store: &Arc<dyn ObjectStore>,
    uri: &str,
    name: &str,
    files: &[ObjectMeta],
) -> StoredBackup {
    // The manifest is written last. If the listing lacks it, the listing may lack parts that exist by now.
    let manifest = if files.iter().any(|file| file.key.ends_with(manifest::KEY)) {
        let folder = Prefixed::new(Arc::clone(store), format!("{name}/"));
        Manifest::read(&folder).await.and_then(|manifest| with_all_parts(manifest, files))
    } else {
        Err(Error::new(Code::DataNotFound, name, "it has no manifest, so it is unfinished or partly deleted"))
    };
    let named = time_in(name).unwrap_or_default();
    let written = files.iter().map(|file| file.last_modified).fold(named.seconds, i64::min);
    let started = if named.seconds - written > WRONG_DATE { Time::from_seconds(written) } else { named };
    StoredBackup { name: name.to_owned(), location: format!("{uri}/{name}"), started, manifest }
}

fn with_all_parts(manifest: Manifest, files: &[ObjectMeta]) -> Result<Manifest> {
    let bytes: u64 =
        files.iter().filter(|file| !file.key.ends_with(manifest::KEY)).map(|file| file.size).sum();
    if bytes >= manifest.bytes {
        return Ok(manifest);
    }
    let message = format!("the backup is damaged: its parts have only {bytes} of {} bytes", manifest.bytes);
    Err(Error::new(Code::Corrupt, manifest.name, message))
}

/// Parses the time in a name such as `20261228T043600Z-5f1c`.
fn time_in(name: &str) -> Option<Time> {
    let (time, _) = name.split_once('-').filter(|(time, _)| time.len() == 16 && time.is_ascii())?;
    Time::parse_rfc3339(&format!(
        "{}-{}-{}:{}:{}",
        &time[..4],
        &time[4..6],
        &time[6..11],
        &time[11..13],
        &time[13..]
    ))
}
