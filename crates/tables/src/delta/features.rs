//! The protocol of a table: the features that its writers must know.

use braid_types::Result;
use futures::future::try_join_all;
use serde_json::Value;

use super::log::{READ_AT_ONCE, file_name};
use super::version::{MARK, lines, parse_line};
use super::{Side, Trees};
use crate::error::conflict;

/// Maximum number of versions that are searched.
const SEARCHED_VERSIONS: u64 = 10_000;

/// The features under which an appended file means the same in any version with the same schema.
const KNOWN: [&str; 15] = [
    "appendOnly",
    "changeDataFeed",
    "checkConstraints",
    "clustering",
    "columnMapping",
    "deletionVectors",
    "domainMetadata",
    "generatedColumns",
    "identityColumns",
    "invariants",
    "timestampNtz",
    "typeWidening",
    "v2Checkpoint",
    "vacuumProtocolCheck",
    "variantType",
];

/// Returns the destination's protocol at `version`, if all of it is known. It is in the version that set it, in checksum files,
/// and in the versions that merges wrote. Checkpoints are not read.
pub(super) async fn known_protocol(trees: &dyn Trees, log: &str, version: u64) -> Result<Value> {
    let versions: Vec<_> = (version.saturating_sub(SEARCHED_VERSIONS)..=version).rev().collect();
    // After a merge, the last version has it.
    for versions in [&versions[..1]].into_iter().chain(versions[1..].chunks(READ_AT_ONCE)) {
        let searches: Vec<_> = versions.iter().map(|version| protocol_in(trees, log, *version)).collect();
        match try_join_all(searches).await?.into_iter().flatten().next() {
            Some(Value::Null) => break,
            Some(protocol) => return check(protocol),
            None => {}
        }
    }
    Err(conflict(
        "its features are not known, because no recent version or checksum file of its log has its protocol",
    ))
}

/// Returns the protocol if a version states it, and null if the version is gone.
async fn protocol_in(trees: &dyn Trees, log: &str, version: u64) -> Result<Option<Value>> {
    for (name, is_needed) in [(format!("{version:020}.crc"), false), (file_name(version), true)] {
        match trees.entry(Side::Destination, &format!("{log}{name}")).await? {
            None if is_needed => return Ok(Some(Value::Null)),
            None => {}
            Some(entry) => {
                let file = trees.read(&entry).await?;
                let candidates = lines(&file)
                    .filter(|line| str::from_utf8(line).is_ok_and(|line| line.contains("\"protocol\"")));
                for action in candidates.filter_map(|line| parse_line(line).ok()).map(Value::Object) {
                    let places = [&action["protocol"], &action["commitInfo"][MARK]["protocol"]];
                    if let Some(protocol) = places.into_iter().find(|protocol| protocol.is_object()) {
                        return Ok(Some(protocol.clone()));
                    }
                }
            }
        }
    }
    Ok(None)
}

fn check(protocol: Value) -> Result<Value> {
    let is_within = |key: &str, last| protocol[key].as_u64().is_some_and(|version| version <= last);
    if !is_within("minReaderVersion", 3) || !is_within("minWriterVersion", 7) {
        return Err(conflict("its protocol has a version that this version of Braid does not know"));
    }
    let mut features =
        ["readerFeatures", "writerFeatures"].into_iter().filter_map(|key| protocol[key].as_array()).flatten();
    match features.find(|feature| !KNOWN.iter().any(|known| feature == known)) {
        Some(feature) => Err(conflict(format_args!("it has the feature {feature}"))),
        None => Ok(protocol),
    }
}
