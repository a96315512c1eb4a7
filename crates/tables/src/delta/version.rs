//! One version of a log: lines of JSON, each an action.

use braid_types::Result;
use serde_json::{Map, Value};

use crate::error::conflict;

/// The key in the `commitInfo` of a version that a merge wrote, and the version of what is under it.
pub(super) const MARK: &str = "braidMerge";
pub(super) const FORMAT: u64 = 1;

/// Maximum size of an action.
const LINE_BYTES: usize = 4 << 20;

/// Maximum number of applications that record their progress in one version.
const TRANSACTIONS: usize = 100;

/// The fields of an added file that do not depend on the version that adds it.
const PLAIN_FIELDS: [&str; 8] = [
    "path",
    "partitionValues",
    "size",
    "modificationTime",
    "dataChange",
    "stats",
    "tags",
    "clusteringProvider",
];

/// What a version does, if it only appends or is marked.
#[derive(Debug, Default)]
pub(super) struct Version {
    /// The paths of files, whether each is added, and the action.
    pub(super) files: Vec<(String, bool, Value)>,
    /// The ids of applications, with their `txn` actions.
    pub(super) transactions: Vec<(String, Value)>,
}

/// Checks that a version of a log only appends.
///
/// # Errors
/// [`Code::MergeConflict`](braid_types::Code::MergeConflict) says what else it does.
pub fn check_version(file: &[u8]) -> Result<()> {
    Version::parse(file).map(drop)
}

pub(super) fn lines(file: &[u8]) -> impl Iterator<Item = &[u8]> {
    file.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty())
}

pub(super) fn parse_line(line: &[u8]) -> Result<Map<String, Value>> {
    let parsed = (line.len() <= LINE_BYTES).then(|| serde_json::from_slice(line).ok()).flatten();
    parsed.ok_or_else(|| conflict("has a line that is too long or no action"))
}

impl Version {
    /// An error's message continues a sentence about the version.
    pub(super) fn parse(file: &[u8]) -> Result<Self> {
        let (mut version, mut is_marked) = (Self::default(), false);
        for line in lines(file) {
            for (name, action) in parse_line(line)?.into_iter().filter(|(_, action)| !action.is_null()) {
                let text = |key: &str| {
                    action[key]
                        .as_str()
                        .map(str::to_owned)
                        .ok_or_else(|| conflict(format_args!("has '{name}' without '{key}'")))
                };
                match name.as_str() {
                    "commitInfo" if action[MARK]["format"] == FORMAT => is_marked = true,
                    "commitInfo" => check_operation(&action)?,
                    "add" => {
                        check_added(&action)?;
                        version.files.push((text("path")?, true, action));
                    }
                    "remove" if is_marked => version.files.push((text("path")?, false, action)),
                    "txn" if version.transactions.len() == TRANSACTIONS => {
                        return Err(conflict("has too many transactions"));
                    }
                    "txn" => version.transactions.push((text("appId")?, action)),
                    "remove" | "cdc" => return Err(conflict("deletes or rewrites rows")),
                    "metaData" => return Err(conflict("changes the schema or the properties")),
                    "protocol" => return Err(conflict("changes the protocol")),
                    _ => return Err(conflict(format_args!("has the action '{name:.64}'"))),
                }
            }
        }
        Ok(version)
    }
}

/// An overwrite of an empty partition, or a merge that only inserts, removes no file, but depends on the rows that it saw.
fn check_operation(info: &Value) -> Result<()> {
    if !info["inCommitTimestamp"].is_null() {
        return Err(conflict("has an in-commit timestamp"));
    }
    let parameters = &info["operationParameters"];
    let mode = parameters["mode"].as_str().or(parameters["outputMode"].as_str()).unwrap_or("append");
    match info["operation"].as_str().unwrap_or("WRITE") {
        "VACUUM START" | "VACUUM END" => Ok(()),
        "WRITE" | "STREAMING UPDATE"
            if mode.eq_ignore_ascii_case("append") && info["isBlindAppend"] != false =>
        {
            Ok(())
        }
        operation => Err(conflict(format_args!("is no plain append ({operation:.64})"))),
    }
}

fn check_added(file: &Value) -> Result<()> {
    if file["dataChange"] != true {
        return Err(conflict("deletes or rewrites rows"));
    }
    let mut fields = file.as_object().into_iter().flatten();
    match fields.find(|(key, value)| !value.is_null() && !PLAIN_FIELDS.contains(&key.as_str())) {
        Some((key, _)) => Err(conflict(format_args!("adds a file with '{key:.64}'"))),
        None => Ok(()),
    }
}
