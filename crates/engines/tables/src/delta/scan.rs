//! The files and columns that a reader of rows needs.

use std::collections::BTreeMap;

use braid_types::Result;
use serde_json::Value;

use super::contents::type_name;
use super::definition::{COLUMN_ID, MAPPING_MODE, fields, physical_name};
use super::file_action::{FileAction, decode_z85};
use super::state::{Definition, State};
use crate::error::invalid;
use crate::scan::{DataFile, Delete, Field, FileRef, Literal, OUTSIDE, Scan, TABLE_ID};

/// What finds a column in a data file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mapping {
    Name,
    PhysicalName,
    Id,
}

impl Mapping {
    fn of(definition: &Definition) -> Self {
        match definition.property(MAPPING_MODE).map(str::to_ascii_lowercase).as_deref() {
            None | Some("none") => Self::Name,
            Some("id") => Self::Id,
            Some(_) => Self::PhysicalName,
        }
    }
}

impl State {
    /// Returns its columns and data files. Fails if its readers need a feature that is not known here.
    pub fn scan(&self) -> Result<Scan> {
        let definition = &self.definition;
        check(&definition.protocol)?;
        Ok(Scan {
            fields: children(&definition.schema(), Mapping::of(definition)),
            files: self.files.values().map(data_file).collect::<Result<_>>()?,
            settings: settings(definition),
            ..Scan::default()
        })
    }
}

fn children(kind: &Value, mapping: Mapping) -> Vec<Field> {
    let plain = |name: &str, kind: &Value| Field {
        name: name.to_owned(),
        kind: type_name(kind),
        children: children(kind, mapping),
        ..Field::default()
    };
    let members = fields(kind).iter().map(|field| Field {
        id: field["metadata"][COLUMN_ID]
            .as_i64()
            .filter(|_| mapping == Mapping::Id)
            .and_then(|id| id.try_into().ok()),
        physical_name: (mapping != Mapping::Name).then(|| physical_name(field).to_owned()),
        ..plain(field["name"].as_str().unwrap_or_default(), &field["type"])
    });
    let elements = ["element", "key", "value"].into_iter();
    members.chain(elements.filter_map(|name| Some(plain(name, kind.get(format!("{name}Type"))?)))).collect()
}

fn data_file(action: &FileAction) -> Result<DataFile> {
    let mut files = action.paths().into_iter().map(|path| match path {
        Ok(path) => FileRef { path, size: 0, obstacle: None },
        Err(path) => FileRef { path, size: 0, obstacle: Some(OUTSIDE) },
    });
    let (file, action) = (files.next().expect("the data file comes first"), action.fields());
    let vector = &action["deletionVector"];
    let deletes = match (files.next(), vector["pathOrInlineDv"].as_str()) {
        // The first byte of a file is its version.
        (Some(stored), _) => vec![Delete::Vector(stored, vector["offset"].as_u64().unwrap_or(1))],
        (None, Some(inline)) => {
            let mut bytes = decode_z85(inline)
                .ok_or_else(|| invalid(format_args!("the deletion vector of '{}' is damaged", file.path)))?;
            bytes.truncate(vector["sizeInBytes"].as_u64().unwrap_or(u64::MAX) as usize);
            vec![Delete::InlineVector(bytes)]
        }
        (None, None) => Vec::new(),
    };
    let values = action["partitionValues"].as_object().into_iter().flatten();
    let mut partition: Vec<_> = values.map(|(name, value)| (name.clone(), literal(value))).collect();
    partition.sort_by(|(a, _), (b, _)| a.cmp(b));
    Ok(DataFile { file, partition, deletes })
}

fn literal(value: &Value) -> Literal {
    match value {
        Value::String(text) if !text.is_empty() => Literal::Text(text.clone()),
        Value::String(_) | Value::Null => Literal::Null,
        _ => Literal::Malformed,
    }
}

fn settings(Definition { protocol, metadata }: &Definition) -> BTreeMap<String, String> {
    let parts = [
        (TABLE_ID, &metadata["id"]),
        ("partitioning", &metadata["partitionColumns"]),
        ("protocol", protocol),
    ];
    let properties = metadata["configuration"].as_object().into_iter().flatten();
    let properties = properties.map(|(name, value)| (format!("property '{name}'"), value.to_string()));
    properties.chain(parts.map(|(name, value)| (name.to_owned(), value.to_string()))).collect()
}

// The features of Delta's protocol under which the rows of a table are read correctly.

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
fn check(protocol: &Value) -> Result<()> {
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
    fn a_file_has_its_partition_values_and_its_deletion_vector() {
        let vector = json!({"storageType": "i", "pathOrInlineDv": "HelloWorld", "sizeInBytes": 6});
        let action =
            json!({"path": "a%20b", "partitionValues": {"x": "1", "y": ""}, "deletionVector": vector});
        let found = data_file(&FileAction::new(&action).unwrap().1).unwrap();
        assert_eq!(found.file.path, "a b");
        assert_eq!(
            found.partition,
            [("x".to_owned(), Literal::Text("1".to_owned())), ("y".to_owned(), Literal::Null)]
        );
        assert_eq!(found.deletes, [Delete::InlineVector(vec![0x86, 0x4f, 0xd2, 0x6f, 0xb5, 0x59])]);
    }

    #[test]
    fn ids_count_only_in_their_own_mode() {
        let metadata = json!({"delta.columnMapping.id": 7, "delta.columnMapping.physicalName": "col-1"});
        let schema =
            json!({"type": "struct", "fields": [{"name": "a", "type": "long", "metadata": metadata}]});
        for (mode, id, name) in [("none", None, "a"), ("name", None, "col-1"), ("ID", Some(7), "col-1")] {
            let metadata = json!({"configuration": {MAPPING_MODE: mode}});
            let field = &children(&schema, Mapping::of(&Definition { protocol: Value::Null, metadata }))[0];
            assert_eq!((field.id, field.stored_name()), (id, name));
        }
    }

    #[test]
    fn an_unknown_feature_for_readers_is_refused() {
        let mut state = State::default();
        state.definition.protocol = json!({"minReaderVersion": 3, "writerFeatures": ["future"]});
        assert!(state.scan().is_ok());
        state.definition.protocol["readerFeatures"] = json!(["future"]);
        assert!(state.scan().unwrap_err().message().contains("'future'"));
    }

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
