//! The writer, and a reader for the tests of this crate, which trusts its files.

use braid_boxed::boxed;
use braid_types::{Code, Result};
use bytes::Bytes;
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::record::Field;
use parquet::schema::types::Type;
use serde_json::{Value, json};

use super::write::GROUP_ROWS;
use super::{Checkpoints, EachStored, UriFilter, write_checkpoint};
use crate::error::invalid;

pub(in crate::delta) struct RowReader;

#[boxed]
impl Checkpoints for RowReader {
    async fn read_actions(
        &self,
        _: &str,
        file: Bytes,
        wanted: &[&str],
        may_want: &UriFilter<'_>,
        each: &mut EachStored<'_>,
    ) -> Result<()> {
        let is_refused = |name: &str, action: &Value| {
            ["add", "remove"].contains(&name)
                && action["deletionVector"].is_null()
                && action["path"].as_str().is_some_and(|uri| !may_want(uri))
        };
        read_rows(file, wanted)?
            .into_iter()
            .filter(|(name, action)| !is_refused(name, action))
            .try_for_each(|(name, action)| each(name, action))
    }
}

/// Returns the wanted actions, in the order of `wanted`.
pub(in crate::delta) fn read_rows<'a>(file: Bytes, wanted: &[&'a str]) -> Result<Vec<(&'a str, Value)>> {
    let file = SerializedFileReader::new(file).map_err(invalid)?;
    let root = file.metadata().file_metadata().schema();
    let mut actions = Vec::new();
    for name in wanted {
        let Some(column) = root.get_fields().iter().find(|column| column.name() == *name) else { continue };
        let only = Type::group_type_builder(root.name()).with_fields(vec![column.clone()]).build().unwrap();
        for row in file.get_row_iter(Some(only)).map_err(invalid)? {
            let action = to_json(&row.map_err(invalid)?.into_columns()[0].1);
            actions.extend((!action.is_null()).then_some((*name, action)));
        }
    }
    Ok(actions)
}

fn to_json(field: &Field) -> Value {
    match field {
        Field::Null => Value::Null,
        Field::Bool(value) => json!(value),
        Field::Int(value) => json!(value),
        Field::Long(value) => json!(value),
        Field::Str(value) => json!(value),
        Field::Group(row) => {
            let present = row.get_column_iter().filter(|(_, field)| **field != Field::Null);
            present.map(|(name, field)| (name.clone(), to_json(field))).collect()
        }
        Field::ListInternal(list) => list.elements().iter().map(to_json).collect(),
        Field::MapInternal(map) => {
            let key = |key| to_json(key).as_str().unwrap().to_owned();
            map.entries().iter().map(|(name, value)| (key(name), to_json(value))).collect()
        }
        other => panic!("no checkpoint has {other}"),
    }
}

fn write(actions: Vec<(&'static str, Value)>) -> Result<Bytes> {
    write_checkpoint(&mut actions.into_iter()).map(Bytes::from)
}

#[test]
fn row_groups_are_bounded() {
    let adds = (0..=GROUP_ROWS).map(|number| ("add", json!({"path": number.to_string()})));
    let file = SerializedFileReader::new(write(adds.collect()).unwrap()).unwrap();
    let rows = file.metadata().row_groups().iter().map(|group| group.num_rows() as usize);
    assert_eq!(Vec::from_iter(rows), [GROUP_ROWS, 1]);
}

#[test]
fn the_writer_drops_nothing_but_nulls() {
    for (name, action, reason) in [
        ("sidecar", json!({}), "'sidecar' is unknown"),
        ("add", json!({"deletionVector": {"new": 1}}), "'new' is unknown"),
        ("add", json!({"size": "1"}), "'size' has a value of the wrong type"),
        ("add", json!({"tags": {"a": 1}}), "'tags' has a value of the wrong type"),
        ("protocol", json!({"minReaderVersion": 1_i64 << 31}), "wrong type"),
    ] {
        let error = write(vec![(name, action)]).unwrap_err();
        assert!(error.code() == Code::InvalidArgument && error.to_string().contains(reason), "{error}");
    }
    let file = write(vec![("add", json!({"path": "a", "new": null, "tags": null}))]).unwrap();
    assert_eq!(read_rows(file, &["add"]).unwrap(), [("add", json!({"path": "a"}))]);
}
