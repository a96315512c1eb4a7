//! Finding the backups in a folder of a bucket.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::{MAX_PAGE, ObjectError, ObjectMeta, ObjectStore, Prefixed};
use braid_types::{Code, Error, Result, Time};
use futures::{StreamExt, stream};

use crate::files::{SHARED, writer_of};
use crate::manifest::{self, Manifest, Origin};
use crate::part;

/// Names begin with a year. Listing only these prefixes skips most of what else shares the folder.
const CENTURIES: [&str; 2] = ["19", "20"];
/// Number of manifests that are read concurrently.
const READ_AT_ONCE: usize = 16;
/// Maximum number of requests that list shared files. With more files, only reading a backup shows that one is missing.
const SHARED_PAGES: usize = 5;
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
    let unlisted =
        |error: ObjectError| Error::new(Code::Unavailable, uri, format!("the listing failed: {error}"));
    let folders = match folders(&**store).await {
        Err(ObjectError::InvalidRequest { rule, .. }) if rule.contains("NoSuchBucket") => return Ok(None),
        folders => folders.map_err(unlisted)?,
    };
    if folders.is_empty() {
        return Ok(Some(at_top(&**store, uri).await?.into_iter().collect()));
    }
    let reads: Vec<_> = folders.iter().map(|(name, files)| in_folder(store, uri, name, files)).collect();
    let mut backups: Vec<_> = stream::iter(reads).buffered(READ_AT_ONCE).collect().await;
    check_shared(&**store, &mut backups).await.map_err(unlisted)?;
    // Within one second, a damaged backup may be the newest.
    backups.sort_by_key(|backup| {
        (backup.started, backup.manifest.as_ref().map_or(u64::MAX, |found| found.timestamp))
    });
    Ok(Some(backups))
}

/// Returns the files of each backup in a place, by the name of its folder.
pub(crate) async fn folders(
    place: &dyn ObjectStore,
) -> Result<BTreeMap<String, Vec<ObjectMeta>>, ObjectError> {
    let mut folders = BTreeMap::<String, Vec<ObjectMeta>>::new();
    for century in CENTURIES {
        for file in place.list_all(century).await? {
            if let Some((name, key)) = file.key.split_once('/')
                && time_in(name).is_some()
                && (key == manifest::KEY || key.starts_with(part::FOLDER))
            {
                folders.entry(name.to_owned()).or_default().push(file);
            }
        }
    }
    Ok(folders)
}

pub(crate) fn has_manifest(files: &[ObjectMeta]) -> bool {
    files.iter().any(|file| file.key.ends_with(manifest::KEY))
}

/// Marks the backups as damaged that need more bytes of one writer's shared files than exist.
async fn check_shared(place: &dyn ObjectStore, backups: &mut [StoredBackup]) -> Result<(), ObjectError> {
    if backups.iter().flat_map(|backup| &backup.manifest).all(|manifest| manifest.shared.is_empty()) {
        return Ok(());
    }
    let Some(stored) = shared_bytes(place).await? else { return Ok(()) };
    for backup in backups {
        let mut needed = backup.manifest.iter().flat_map(|manifest| &manifest.shared);
        if let Some((writer, _)) = needed.find(|(writer, bytes)| stored.get(*writer) < Some(*bytes)) {
            let message =
                format!("the backup is damaged: files that start with '{SHARED}{writer}' are missing");
            backup.manifest = Err(Error::new(Code::Corrupt, &backup.name, message));
        }
    }
    Ok(())
}

/// Returns the size of the shared files by their writer; `None` if they are too many.
async fn shared_bytes(place: &dyn ObjectStore) -> Result<Option<BTreeMap<String, u64>>, ObjectError> {
    let mut bytes = BTreeMap::new();
    let mut after = None::<String>;
    for _ in 0..SHARED_PAGES {
        let page = place.list(SHARED, after.as_deref(), MAX_PAGE).await?;
        for file in &page.items {
            *bytes.entry(writer_of(&file.key).unwrap_or_default().to_owned()).or_default() += file.size;
        }
        after = page.next;
        if after.is_none() {
            return Ok(Some(bytes));
        }
    }
    Ok(None)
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
    let manifest = if has_manifest(files) {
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
    if manifest.format == manifest::INCREMENTAL {
        return with_all_indexes(manifest, files);
    }
    let bytes: u64 =
        files.iter().filter(|file| !file.key.ends_with(manifest::KEY)).map(|file| file.size).sum();
    if bytes >= manifest.bytes {
        return Ok(manifest);
    }
    let message = format!("the backup is damaged: its parts have only {bytes} of {} bytes", manifest.bytes);
    Err(Error::new(Code::Corrupt, manifest.name, message))
}

fn with_all_indexes(manifest: Manifest, files: &[ObjectMeta]) -> Result<Manifest> {
    let sizes: BTreeMap<_, _> =
        files.iter().filter_map(|file| Some((file.key.split_once('/')?.1, file.size))).collect();
    let lost = manifest.indexes.iter().find(|index| sizes.get(index.key().as_str()) != Some(&index.bytes));
    let Some(lost) = lost else { return Ok(manifest) };
    let message = format!("the backup is damaged: '{}' is missing or has another size", lost.key());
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
