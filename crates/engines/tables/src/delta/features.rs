//! The features of Delta's protocol, and what each means for a merge. A merge reads and writes no data, so most ask nothing of it:
//! their properties and their parts of the schema are merged like any others, and the result has the features of both sides.

use braid_types::Result;
use serde_json::Value;

use super::definition::{MAPPING_MODE, fields};
use super::protocol;
use super::state::Definition;
use crate::error::conflict;

/// What shows in a table's definition that it uses a feature.
#[derive(Clone, Copy)]
enum Sign {
    /// A property that is `true`.
    Enabled(&'static str),
    /// The beginning of the names of properties.
    Properties(&'static str),
    /// The beginning of keys in the metadata of columns.
    ColumnKeys(&'static str),
    /// The beginning of the types of columns.
    Types(&'static str),
    /// Column mapping that is turned on.
    Mapping,
    None,
}

/// The features under which a merge can write versions.
const SUPPORTED: &[(&str, Sign)] = &[
    ("allowColumnDefaults", Sign::ColumnKeys("CURRENT_DEFAULT")),
    ("appendOnly", Sign::Enabled("delta.appendOnly")),
    ("changeDataFeed", Sign::Enabled("delta.enableChangeDataFeed")),
    ("checkConstraints", Sign::Properties("delta.constraints.")),
    ("checkpointProtection", Sign::Properties(PROTECTED_BEFORE)),
    ("clustering", Sign::None),
    ("collations", Sign::ColumnKeys("__COLLATIONS")),
    ("collations-preview", Sign::ColumnKeys("__COLLATIONS")),
    ("columnMapping", Sign::Mapping),
    ("columnMappingUsageTracking", Sign::Properties(HAS_DROPPED_COLUMNS)),
    ("deletionVectors", Sign::Enabled(DELETION_VECTORS)),
    ("domainMetadata", Sign::None),
    ("generatedColumns", Sign::ColumnKeys("delta.generationExpression")),
    ("geospatial", Sign::Types("geo")),
    ("icebergCompatV1", Sign::Enabled(ICEBERG_COMPATIBILITY[0])),
    ("icebergCompatV2", Sign::Enabled(ICEBERG_COMPATIBILITY[1])),
    ("icebergCompatV3", Sign::Enabled(ICEBERG_COMPATIBILITY[2])),
    ("icebergWriterCompatV1", Sign::Enabled(ICEBERG_COMPATIBILITY[3])),
    ("identityColumns", Sign::ColumnKeys("delta.identity.")),
    ("inCommitTimestamp", Sign::Enabled("delta.enableInCommitTimestamps")),
    ("invariants", Sign::ColumnKeys("delta.invariants")),
    (MATERIALIZED_PARTITIONS, Sign::None),
    ("rowTracking", Sign::Enabled("delta.enableRowTracking")),
    ("timestampNanos", Sign::Types("timestamp_nanos")),
    ("timestampNtz", Sign::Types("timestamp_ntz")),
    ("typeWidening", Sign::ColumnKeys(TYPE_CHANGES)),
    ("typeWidening-preview", Sign::ColumnKeys(TYPE_CHANGES)),
    ("v2Checkpoint", Sign::None),
    ("vacuumProtocolCheck", Sign::None),
    ("variantShredding", Sign::Enabled("delta.enableVariantShredding")),
    ("variantShredding-preview", Sign::Enabled("delta.enableVariantShredding")),
    ("variantType", Sign::Types("variant")),
    ("variantType-preview", Sign::Types("variant")),
];

/// The features under which it cannot, with the reasons.
const REFUSED: [(&[&str], &str); 3] = [
    (
        &["catalogManaged", "catalogOwned-preview", "coordinatedCommits-preview"],
        "only its catalog may add versions to its log",
    ),
    (&["redirectReaderWriter-preview", "redirectWriterOnly-preview"], "its log may have moved elsewhere"),
    (&["adaptiveMetadata-preview"], "its files are listed in manifests outside of its log"),
];

/// The version before which checkpoints hide a dropped feature from readers. It belongs to one log.
pub(super) const PROTECTED_BEFORE: &str = "delta.requireCheckpointProtectionBeforeVersion";
pub(super) const HAS_DROPPED_COLUMNS: &str = "delta.columnMapping.hasDroppedOrRenamed";
pub(super) const TYPE_CHANGES: &str = "delta.typeChanges";
const DELETION_VECTORS: &str = "delta.enableDeletionVectors";
const MATERIALIZED_PARTITIONS: &str = "materializePartitionColumns";

/// The properties under which files and schemas must also be valid in Iceberg.
const ICEBERG_COMPATIBILITY: [&str; 4] = [
    "delta.enableIcebergCompatV1",
    "delta.enableIcebergCompatV2",
    "delta.enableIcebergCompatV3",
    "delta.enableIcebergWriterCompatV1",
];

/// Refuses a feature under which Braid cannot write versions.
pub(super) fn check_supported(feature: &str) -> Result<()> {
    if SUPPORTED.iter().any(|(name, _)| *name == feature) {
        return Ok(());
    }
    Err(conflict(match REFUSED.iter().find(|(names, _)| names.contains(&feature)) {
        Some((_, reason)) => format!("it has the feature '{feature}', so {reason}"),
        None => format!("it has the feature '{feature:.64}', for which Braid cannot write"),
    }))
}

/// Returns whether a type, or any type within it, has a sign.
fn shows(kind: &Value, sign: Sign) -> bool {
    let has_key = |field: &Value, start: &str| {
        field["metadata"]
            .as_object()
            .is_some_and(|metadata| metadata.keys().any(|key| key.starts_with(start)))
    };
    let is_found = match sign {
        Sign::Types(start) => kind.as_str().is_some_and(|name| name.starts_with(start)),
        Sign::ColumnKeys(start) => fields(kind).iter().any(|field| has_key(field, start)),
        _ => false,
    };
    let elements = ["elementType", "keyType", "valueType"].into_iter().filter_map(|key| kind.get(key));
    is_found
        || fields(kind).iter().map(|field| &field["type"]).chain(elements).any(|inner| shows(inner, sign))
}

impl Definition {
    pub(super) fn has_feature(&self, feature: &str) -> bool {
        protocol::features(&self.protocol).contains(feature)
    }

    /// Returns whether its properties or its schema need a feature.
    fn uses(&self, feature: &str) -> bool {
        let mut properties = self.metadata["configuration"].as_object().into_iter().flatten();
        match SUPPORTED.iter().find(|(name, _)| *name == feature).map_or(Sign::None, |(_, sign)| *sign) {
            Sign::Enabled(key) => self.is_enabled(key),
            Sign::Properties(start) => properties.any(|(key, _)| key.starts_with(start)),
            Sign::Mapping => self.property(MAPPING_MODE).is_some_and(|mode| mode != "none"),
            Sign::None => false,
            sign => shows(&self.schema(), sign),
        }
    }

    /// Returns two features that it has, although they exclude each other.
    fn contradiction(&self) -> Option<[&'static str; 2]> {
        let [first, second, third, _] = ICEBERG_COMPATIBILITY;
        let enabled = |keys: [&'static str; 2]| keys.iter().all(|key| self.is_enabled(key)).then_some(keys);
        if self.has_feature("clustering") && !self.partition_columns().is_empty() {
            return Some(["clustering", "partitionColumns"]);
        }
        if self.is_enabled(first) && self.has_feature("deletionVectors") {
            return Some([first, "deletionVectors"]);
        }
        [[first, second], [first, third], [second, third], [second, DELETION_VECTORS]]
            .into_iter()
            .find_map(enabled)
    }

    /// Checks that the features of a merged definition fit together, and that each that it uses is in its protocol.
    pub(super) fn check_features(&self, sides: [&Self; 2]) -> Result<()> {
        for side in sides {
            let is_lost = |feature: &&str| !self.has_feature(feature) && self.uses(feature);
            if let Some(feature) = protocol::features(&side.protocol).into_iter().find(is_lost) {
                return Err(conflict(format_args!(
                    "the destination has dropped the feature '{feature}', which the source uses"
                )));
            }
            let is_new = |key: &&str| self.is_enabled(key) && !side.is_enabled(key);
            if let Some(key) = ICEBERG_COMPATIBILITY.into_iter().find(is_new)
                && !sides.iter().any(|side| side.is_enabled(key) && side.schema() == self.schema())
            {
                return Err(conflict(format_args!("one side set '{key}', and the other changed its schema")));
            }
        }
        match self.contradiction().filter(|_| sides.iter().all(|side| side.contradiction().is_none())) {
            Some([one, other]) => {
                Err(conflict(format_args!("the sides have '{one}' and '{other}', which exclude each other")))
            }
            None => Ok(()),
        }
    }

    /// Returns a rule for the layout of data files that it has, and that `written` lacks.
    pub(super) fn new_rule_for_files(&self, written: &Self) -> Option<&'static str> {
        let needs_partitions = self.has_feature(MATERIALIZED_PARTITIONS)
            && !written.has_feature(MATERIALIZED_PARTITIONS)
            && !self.partition_columns().is_empty();
        let mut keys = ICEBERG_COMPATIBILITY.into_iter();
        keys.find(|key| self.is_enabled(key) && !written.is_enabled(key))
            .or(needs_partitions.then_some(MATERIALIZED_PARTITIONS))
    }

    /// Returns a feature that it lacks, and without which readers may misread files that were written under `written`.
    pub(super) fn lost_feature_of_files(&self, written: &Self, has_vectors: bool) -> Option<&'static str> {
        let of_files = ["variantShredding", "variantShredding-preview"].into_iter();
        let mut of_files = of_files.chain(has_vectors.then_some("deletionVectors"));
        of_files.find(|feature| written.has_feature(feature) && !self.has_feature(feature))
    }
}
