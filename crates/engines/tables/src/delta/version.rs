//! One version of a log: lines of JSON, each an action.

use braid_types::Result;
use serde_json::{Map, Value};

use super::file_action::FileAction;
use super::replay::{NO_FILE, Selection};
use super::row_ids::{ROW_TRACKING, StoredIds};
use crate::error::invalid;
use crate::plan::{FileId, Operation, OperationKind};

/// The key in the `commitInfo` of a version that a merge wrote.
pub(super) const MARK: &str = "braidMerge";

/// The formats of what is under that key. The first says that the version appends files, or takes appended ones back.
pub(super) const APPEND_FORMAT: u64 = 1;
pub(super) const REWRITE_FORMAT: u64 = 2;

/// Maximum size of an action.
const LINE_BYTES: usize = 4 << 20;

/// The keys of a `commitInfo` that describe one commit, and so are not carried over to another.
const COMMIT_KEYS: [&str; 13] = [
    "clientVersion",
    "engineInfo",
    "inCommitTimestamp",
    "isBlindAppend",
    "isolationLevel",
    "operation",
    "operationMetrics",
    "operationParameters",
    "readVersion",
    "timestamp",
    "txnId",
    "version",
    MARK,
];

/// What a version does.
#[derive(Debug, Default)]
pub(super) struct Version {
    pub(super) operation: Operation,
    /// The actions of the files that it adds, and of those that it removes.
    pub(super) files: [Vec<(FileId, FileAction)>; 2],
    /// The ids of applications, with their `txn` actions.
    pub(super) transactions: Vec<(String, Value)>,
    /// Whether it changes the protocol or the metadata.
    pub(super) redefines: bool,
    /// Whether only a comparison of whole states tells what it changes.
    pub(super) needs_state: bool,
    /// Whether it sets or removes domain metadata, other than the mark of row ids.
    pub(super) changes_domains: bool,
    /// The row ids that its new files store.
    pub(super) stored_ids: StoredIds,
    pub(super) unknown_action: Option<String>,
    pub(super) in_commit_timestamp: Option<i64>,
}

/// Checks that a version of a log can be read.
pub fn check_version(file: &[u8]) -> Result<()> {
    Version::parse(file).map(drop)
}

pub(super) fn lines(file: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    file.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty())
}

pub(super) fn parse_line(line: &[u8]) -> Result<Map<String, Value>> {
    let parsed = (line.len() <= LINE_BYTES).then(|| serde_json::from_slice(line).ok()).flatten();
    parsed.ok_or_else(|| invalid("has a line that is too long or no action"))
}

/// Calls `each` with the name and the fields of each action. An error's message continues a sentence about the file.
pub(super) fn for_each_action(file: &[u8], each: &mut dyn FnMut(&str, Value) -> Result<()>) -> Result<()> {
    for line in lines(file) {
        for (name, action) in parse_line(line)?.into_iter().filter(|(_, action)| action.is_object()) {
            each(&name, action)?;
        }
    }
    Ok(())
}

impl Version {
    /// Of the statistics of a file, it keeps the number of rows.
    pub(super) fn parse(file: &[u8]) -> Result<Self> {
        Self::parse_with(file, NO_FILE)
    }

    /// `with_statistics` chooses the added files that keep all their statistics.
    pub(super) fn parse_with(file: &[u8], with_statistics: &Selection<'_>) -> Result<Self> {
        let (mut version, mut info, mut changes_rows) = (Self::default(), Value::Null, false);
        for_each_action(file, &mut |name, action| {
            match name {
                "commitInfo" => info = action,
                "add" | "remove" => {
                    changes_rows |= action["dataChange"] != false;
                    version.needs_state |= name == "remove" && action["partitionValues"].is_null();
                    let id = FileAction::id_of(&action)?;
                    let action = FileAction::of(action, name == "add" && with_statistics(&id));
                    version.files[usize::from(name == "remove")].push((id, action));
                }
                "txn" => {
                    let application =
                        action["appId"].as_str().ok_or_else(|| invalid("has 'txn' without 'appId'"))?;
                    version.transactions.push((application.to_owned(), action));
                }
                "metaData" | "protocol" => version.redefines = true,
                "domainMetadata" => version.changes_domains |= action["domain"] != ROW_TRACKING,
                "cdc" => {}
                _ => version.unknown_action = Some(format!("{name:.64}")),
            }
            Ok(())
        })?;
        let [added, removed] =
            version.files.each_ref().map(|files| Vec::from_iter(files.iter().map(|(id, _)| id.clone())));
        // Files that are there already are added again, for example with new statistics.
        version.needs_state |= !changes_rows && removed.is_empty() && !added.is_empty();
        let kind = match info[MARK]["format"].as_u64() {
            _ if !changes_rows => OperationKind::Compaction,
            Some(APPEND_FORMAT) => OperationKind::Append,
            None if removed.is_empty() && is_append(&info) => OperationKind::Append,
            _ => OperationKind::Overwrite,
        };
        let applications = serde_json::from_value(info[MARK]["applications"].clone()).unwrap_or_else(|_| {
            version.transactions.iter().map(|(application, _)| application.clone()).collect()
        });
        let mut properties = info.as_object().cloned().unwrap_or_default();
        properties.retain(|key, _| !COMMIT_KEYS.contains(&key.as_str()));
        let is_merged = info[MARK].is_object();
        version.operation = Operation { kind, added, removed, properties, applications, is_merged };
        version.stored_ids = StoredIds::of(&info);
        version.in_commit_timestamp = info["inCommitTimestamp"].as_i64();
        Ok(version)
    }
}

/// An overwrite of an empty partition, or a merge that only inserts, removes no file, but depends on the rows that it saw.
fn is_append(info: &Value) -> bool {
    let parameters = &info["operationParameters"];
    let mode = parameters["mode"].as_str().or(parameters["outputMode"].as_str()).unwrap_or("append");
    matches!(info["operation"].as_str().unwrap_or("WRITE"), "WRITE" | "STREAMING UPDATE")
        && mode.eq_ignore_ascii_case("append")
        && info["isBlindAppend"] != false
}
