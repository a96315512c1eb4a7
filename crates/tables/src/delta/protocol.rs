//! The protocol of a table: the features that its readers and writers must know.

use std::collections::BTreeSet;

use braid_types::Result;
use serde_json::Value;

use crate::error::conflict;

/// The features that the writer versions before 7 imply, each with the first that has it.
const IMPLIED: [(u64, &str); 7] = [
    (2, "appendOnly"),
    (2, "invariants"),
    (3, "checkConstraints"),
    (4, "changeDataFeed"),
    (4, "generatedColumns"),
    (5, "columnMapping"),
    (6, "identityColumns"),
];

/// The other features under which a merge can write versions.
const NAMED: [&str; 11] = [
    "allowColumnDefaults",
    "clustering",
    "deletionVectors",
    "domainMetadata",
    "inCommitTimestamp",
    "rowTracking",
    "timestampNtz",
    "typeWidening",
    "v2Checkpoint",
    "vacuumProtocolCheck",
    "variantType",
];

fn versions(protocol: &Value) -> [u64; 2] {
    ["minReaderVersion", "minWriterVersion"].map(|key| protocol[key].as_u64().unwrap_or(u64::MAX))
}

pub(super) fn features(protocol: &Value) -> BTreeSet<&str> {
    let [_, writer] = versions(protocol);
    let implied =
        IMPLIED.into_iter().filter(|(since, _)| (*since..7).contains(&writer)).map(|(_, name)| name);
    let named = ["readerFeatures", "writerFeatures"].into_iter().filter_map(|key| protocol[key].as_array());
    implied.chain(named.flatten().map(|name| name.as_str().unwrap_or_default())).collect()
}

fn is_known(feature: &str) -> bool {
    NAMED.contains(&feature) || IMPLIED.iter().any(|(_, known)| *known == feature)
}

/// Refuses a protocol for which Braid cannot write.
pub(super) fn check(protocol: &Value) -> Result<()> {
    if !matches!(versions(protocol), [..=3, ..=7]) {
        return Err(conflict("its protocol has a version that this version of Braid does not know"));
    }
    match features(protocol).into_iter().find(|name| !is_known(name)) {
        Some(name) => {
            Err(conflict(format_args!("it has the feature '{name:.64}', for which Braid cannot write")))
        }
        None => Ok(()),
    }
}

/// Returns the one of two protocols that includes the other. A protocol is never lowered, because old versions need it.
pub(super) fn higher<'a>(ours: &'a Value, theirs: &'a Value) -> Result<&'a Value> {
    let includes = |more: &Value, less: &Value| {
        let (high, low) = (versions(more), versions(less));
        // A writer that moves a table to version 7 may leave out the implied features that it does not use.
        high[0] >= low[0]
            && (high[1] > low[1] || high[1] == low[1] && features(more).is_superset(&features(less)))
    };
    match (includes(ours, theirs), includes(theirs, ours)) {
        (true, _) => Ok(ours),
        (_, true) => Ok(theirs),
        _ => Err(conflict("each side has a feature in its protocol that the other lacks")),
    }
}
