//! The features of Delta's protocol under which the rows of a table are read correctly.

use braid_types::Result;
use serde_json::Value;

use crate::error::invalid;

const HIGHEST_READER_VERSION: u64 = 3;

/// Each also stands for its earlier name, which ends in `-preview`.
const UNDERSTOOD: [&str; 8] = [
    "columnMapping",
    "deletionVectors",
    "timestampNtz",
    "typeWidening",
    "v2Checkpoint",
    "vacuumProtocolCheck",
    "variantShredding",
    "variantType",
];

/// These ask nothing of a reader, although some writers list them for readers too.
const OF_WRITERS: [&str; 11] = [
    "allowColumnDefaults",
    "appendOnly",
    "changeDataFeed",
    "checkConstraints",
    "clustering",
    "domainMetadata",
    "generatedColumns",
    "identityColumns",
    "inCommitTimestamp",
    "invariants",
    "rowTracking",
];

/// Refuses a protocol under which Braid could misread rows.
pub(super) fn check(protocol: &Value) -> Result<()> {
    if protocol["minReaderVersion"].as_u64().is_none_or(|version| version > HIGHEST_READER_VERSION) {
        return Err(invalid("its protocol has a version that this version of Braid does not know"));
    }
    let is_known = |name: &str| {
        UNDERSTOOD.contains(&name.strip_suffix("-preview").unwrap_or(name)) || OF_WRITERS.contains(&name)
    };
    let mut needed = protocol["readerFeatures"].as_array().into_iter().flatten().filter_map(Value::as_str);
    match needed.find(|name| !is_known(name)) {
        Some(name) => Err(invalid(format_args!("it has the feature '{name:.64}', which Braid cannot read"))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn features_are_understood_under_their_earlier_names_too() {
        let with = |name: &str| check(&json!({"minReaderVersion": 3, "readerFeatures": [name]})).is_ok();
        for name in
            ["variantShredding", "variantShredding-preview", "variantType-preview", "typeWidening-preview"]
        {
            assert!(with(name), "{name}");
        }
        // The newest versions of such a table are in a catalog, and not in its log.
        assert!(!with("catalogManaged") && !with("catalogOwned-preview"));
        assert!(check(&json!({"minReaderVersion": 4})).is_err());
    }
}
