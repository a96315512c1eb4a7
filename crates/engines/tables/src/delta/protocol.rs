//! The protocol of a table: the features that its readers and writers must know.

use std::collections::BTreeSet;

use braid_types::Result;
use serde_json::{Value, json};

use super::features::check_supported;
use crate::error::conflict;

/// The reader version and the writer version from which a protocol names its features.
const NAMING: [u64; 2] = [3, 7];

const COLUMN_MAPPING: &str = "columnMapping";

/// The features that earlier versions imply, each with the first versions that have it.
const IMPLIED: [([u64; 2], &str); 7] = [
    ([1, 2], "appendOnly"),
    ([1, 2], "invariants"),
    ([1, 3], "checkConstraints"),
    ([1, 4], "changeDataFeed"),
    ([1, 4], "generatedColumns"),
    ([2, 5], COLUMN_MAPPING),
    ([1, 6], "identityColumns"),
];

fn versions(protocol: &Value) -> [u64; 2] {
    ["minReaderVersion", "minWriterVersion"].map(|key| protocol[key].as_u64().unwrap_or(u64::MAX))
}

fn named<'a>(protocol: &'a Value, key: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    protocol[key].as_array().into_iter().flatten().map(|name| name.as_str().unwrap_or_default())
}

pub(super) fn features(protocol: &Value) -> BTreeSet<&str> {
    let [reader, writer] = versions(protocol);
    let is_implied = |since: &[u64; 2]| reader >= since[0] && (since[1]..NAMING[1]).contains(&writer);
    let implied = IMPLIED.into_iter().filter(|(since, _)| is_implied(since)).map(|(_, name)| name);
    implied.chain(named(protocol, "readerFeatures")).chain(named(protocol, "writerFeatures")).collect()
}

fn check_versions(protocol: &Value) -> Result<()> {
    match versions(protocol).into_iter().zip(NAMING).all(|(version, highest)| version <= highest) {
        true => Ok(()),
        false => Err(conflict("its protocol has a version that this version of Braid does not know")),
    }
}

/// Refuses a protocol for which Braid cannot write.
pub(super) fn check(protocol: &Value) -> Result<()> {
    check_versions(protocol)?;
    features(protocol).into_iter().try_for_each(check_supported)
}

/// Returns a protocol with the features of the destination and of the source. It is never lowered, because old versions need it.
/// Only a feature that the destination has dropped since the base stays away.
pub(super) fn joined([base, ours, theirs]: [&Value; 3]) -> Result<Value> {
    if theirs == ours {
        return Ok(ours.clone());
    }
    // A writer that moves a table to version 7 may leave out the implied features that it does not use. That drops none.
    let dropped = &named(base, "writerFeatures").collect::<BTreeSet<_>>() - &features(ours);
    let all = &(&features(ours) | &features(theirs)) - &dropped;
    if all == features(ours) {
        return check_versions(theirs).map(|()| ours.clone());
    }
    let reader = versions(ours)[0].max(versions(theirs)[0]);
    let writer = versions(ours)[1].max(versions(theirs)[1]);
    if all == features(theirs) && versions(theirs) == [reader, writer] {
        return Ok(theirs.clone());
    }
    let mut joined = json!({"minReaderVersion": reader, "minWriterVersion": writer});
    if reader >= NAMING[0] {
        let for_readers = [ours, theirs].into_iter().flat_map(|side| named(side, "readerFeatures"));
        let for_readers: BTreeSet<_> = for_readers.chain([COLUMN_MAPPING]).collect();
        joined["readerFeatures"] = json!(&for_readers & &all);
    }
    if writer >= NAMING[1] {
        joined["writerFeatures"] = json!(all);
    }
    Ok(joined)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::subsequence;

    use super::*;

    const FOR_READERS: [&str; 3] = [COLUMN_MAPPING, "deletionVectors", "timestampNtz"];

    fn protocol(reader: u64, writer: u64, features: &[&str]) -> Value {
        let mut protocol = json!({"minReaderVersion": reader, "minWriterVersion": writer});
        if reader == 3 {
            protocol["readerFeatures"] =
                json!(Vec::from_iter(features.iter().filter(|name| FOR_READERS.contains(name))));
        }
        if writer == 7 {
            protocol["writerFeatures"] = json!(features);
        }
        protocol
    }

    fn any_protocol() -> impl Strategy<Value = Value> {
        prop_oneof![
            (1..=6_u64).prop_map(|writer| protocol(1, writer, &[])),
            (5..=6_u64).prop_map(|writer| protocol(2, writer, &[])),
            subsequence(vec!["appendOnly", "rowTracking"], 0..=2).prop_map(|names| protocol(1, 7, &names)),
            Just(protocol(2, 7, &[COLUMN_MAPPING])),
            subsequence([&FOR_READERS[..], &["invariants"]].concat(), 0..=4)
                .prop_map(|names| protocol(3, 7, &names)),
        ]
    }

    #[test]
    fn a_feature_that_the_destination_dropped_does_not_come_back() {
        let base = protocol(3, 7, &["deletionVectors"]);
        let ours = protocol(1, 7, &["checkpointProtection"]);
        assert_eq!(joined([&base, &ours, &base]).unwrap(), ours);
        let theirs = protocol(3, 7, &["deletionVectors", "timestampNtz"]);
        assert_eq!(
            joined([&base, &ours, &theirs]).unwrap(),
            protocol(3, 7, &["checkpointProtection", "timestampNtz"])
        );
    }

    proptest! {
        #[test]
        fn the_result_has_the_features_of_both_sides_for_readers_and_writers(ours in any_protocol(), theirs in any_protocol()) {
            let joined = joined([&protocol(1, 1, &[]), &ours, &theirs]).unwrap();
            let all = features(&joined);
            let [reader, writer] = versions(&joined);
            assert!(all.is_superset(&features(&ours)) && all.is_superset(&features(&theirs)));
            assert!(reader >= versions(&ours)[0] && writer >= versions(&ours)[1]);
            assert_eq!([joined["readerFeatures"].is_array(), joined["writerFeatures"].is_array()], [reader == 3, writer == 7]);
            for feature in FOR_READERS.into_iter().filter(|feature| all.contains(feature)) {
                assert!(named(&joined, "readerFeatures").any(|name| name == feature) || (reader, feature) == (2, COLUMN_MAPPING));
            }
        }
    }
}
