//! Delta Lake: combining the logs of two branches.
//!
//! Each side's log is compared with the base's. If the versions in which they differ only append, each side has added a set of
//! files, and the destination gets one new version with those of the source that it lacks. That version is marked. Only marked
//! versions may remove files, which is how an append is reverted.

mod features;
mod log;
mod version;

#[cfg(test)]
mod tests;

use braid_boxed::boxed;
use braid_types::{Entry, Result};
use bytes::Bytes;
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};

use self::log::{Divergence, file_name};
pub use self::version::check_version;
use self::version::{FORMAT, MARK};
use crate::error::conflict;
use crate::stamp::Stamp;

/// One of the three trees of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The merge base.
    Base,
    /// The branch that is merged into.
    Destination,
    /// What is merged.
    Source,
}

/// Reads the trees of a merge.
#[boxed]
pub trait Trees: Sync {
    /// Returns the entry of a path.
    async fn entry(&self, side: Side, path: &str) -> Result<Option<Entry>>;

    /// Returns, in order, up to `limit` paths with a prefix that differ between the base and a side, with their entries in both.
    async fn changes(
        &self,
        side: Side,
        prefix: &str,
        limit: usize,
    ) -> Result<Vec<(String, [Option<Entry>; 2])>>;

    /// Returns the data of an entry. Fails for more than [`FILE_BYTES`](crate::FILE_BYTES).
    async fn read(&self, entry: &Entry) -> Result<Bytes>;
}

/// Combines the table in `directory`. Returns the name and the content of the destination's next version; `None` if it has
/// everything.
///
/// # Errors
/// [`Code::MergeConflict`](braid_types::Code::MergeConflict) with the reason, if it is not safe.
#[boxed]
pub async fn combine(trees: &dyn Trees, directory: &str, stamp: &Stamp) -> Result<Option<(String, Vec<u8>)>> {
    let log = format!("{directory}_delta_log/");
    let Some(theirs) = Divergence::read(trees, Side::Source, &log).await? else { return Ok(None) };
    let ours = Divergence::read(trees, Side::Destination, &log).await?;
    let ours = ours.unwrap_or_else(|| Divergence::none(theirs.base_version));
    let protocol = features::known_protocol(trees, &log, ours.version).await?;

    let mut actions = Vec::new();
    for (path, (is_added, file)) in theirs.files.iter().filter(|(path, _)| !ours.files.contains_key(*path)) {
        if *is_added {
            check_data_file(trees, directory, path).await?;
        }
        actions.push(action(*is_added, file.clone(), stamp));
    }
    let is_append = actions.iter().all(|action| action.get("add").is_some());
    let is_new = |path: &String| theirs.files.contains_key(path) && !ours.files.contains_key(path);
    for (application, batches) in &theirs.transactions {
        match ours.transactions.get(application) {
            None => actions.push(json!({"txn": batches.last})),
            // Two runs of one batch record the same, but write different files.
            Some(other)
                if other.last == batches.last
                    && !batches.files.iter().any(|paths| paths.iter().any(is_new)) => {}
            Some(_) => {
                return Err(conflict(format_args!("the application '{application}' wrote to both sides")));
            }
        }
    }
    if actions.is_empty() {
        return Ok(None);
    }
    let info = json!({"commitInfo": {
        "timestamp": stamp.millis,
        "operation": if is_append { "WRITE" } else { "DELETE" },
        "operationParameters": if is_append { json!({"mode": "Append"}) } else { json!({}) },
        "isBlindAppend": is_append,
        "engineInfo": "Braid",
        MARK: {"format": FORMAT, "id": stamp.uuid(), "protocol": protocol},
    }});
    let lines: String = [info].iter().chain(&actions).map(|action| format!("{action}\n")).collect();
    if lines.len() as u64 > crate::FILE_BYTES {
        return Err(conflict("the source added too many files for one version"));
    }
    Ok(Some((file_name(ours.version + 1), lines.into_bytes())))
}

/// Returns the action that adds or removes a file, from any action on it.
fn action(is_added: bool, mut file: Value, stamp: &Stamp) -> Value {
    let fields = file.as_object_mut().expect("an action with a path is an object");
    if is_added {
        fields.retain(|key, _| key != "deletionTimestamp" && key != "extendedFileMetadata");
        fields.entry("modificationTime").or_insert(json!(stamp.millis));
        return json!({"add": file});
    }
    fields.retain(|key, _| {
        ["path", "dataChange", "partitionValues", "size", "stats", "tags"].contains(&key.as_str())
    });
    fields.extend([
        ("deletionTimestamp".to_owned(), json!(stamp.millis)),
        ("extendedFileMetadata".to_owned(), json!(true)),
    ]);
    json!({"remove": file})
}

/// Checks that the merged tree will have the source's file.
async fn check_data_file(trees: &dyn Trees, directory: &str, uri: &str) -> Result<()> {
    let path = format!("{directory}{}", percent_decode_str(uri).decode_utf8_lossy());
    let identity = async |side| {
        Ok::<_, braid_types::Error>(trees.entry(side, &path).await?.as_ref().map(Entry::identity))
    };
    let Some(source) = identity(Side::Source).await? else {
        return Err(conflict(format_args!(
            "the source's log names '{uri}', which is not in the table's directory"
        )));
    };
    match identity(Side::Destination).await? {
        Some(ours) if ours == source => Ok(()),
        None if identity(Side::Base).await?.is_none() => Ok(()),
        _ => Err(conflict(format_args!("the destination changed or deleted '{uri}'"))),
    }
}
