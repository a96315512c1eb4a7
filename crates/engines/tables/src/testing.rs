//! A writer of tables for tests, and what fuzz targets run.

use std::collections::BTreeMap;

use braid_types::{SeededRandom, Time};
use serde_json::{Value as Json, json};

use crate::avro::{Header, Value};
use crate::iceberg::manifest::{Manifest, Status};
use crate::iceberg::manifest_list::{Listed, read_list, write_list};
use crate::iceberg::{Commit, Metadata, NewTable, Snapshot};
use crate::{Kind, Stamp, delta};

/// The number of rows in each file that [`write()`] adds.
pub const FILE_ROWS: i64 = 10;

/// Returns the request that creates a table with the column `n`.
pub fn new_table(name: &str, format: u8) -> Json {
    let fields = json!([{"id": 7, "name": "n", "required": false, "type": "long"}]);
    json!({"name": name, "schema": {"type": "struct", "fields": fields}, "properties": {"format-version": format.to_string()}})
}

/// Returns a commit that adds data files with these names, and the manifest and the list that it needs. The snapshot also has
/// the manifests of the list `kept`.
pub fn write(
    metadata: &Metadata,
    kept: Option<&[u8]>,
    operation: &str,
    names: &[&str],
    stamp: &Stamp,
) -> (Json, BTreeMap<String, Vec<u8>>) {
    let table = metadata.table().expect("it is a table");
    let (id, number) =
        (stamp.number(), if table.format_version > 1 { table.last_sequence_number + 1 } else { 0 });
    let paths: Vec<_> = names.iter().map(|name| data_uri(&table.location, name)).collect();
    let (manifest, files) = (manifest(&paths, id, stamp), names.len() as i64);
    let mut listed = vec![Listed {
        path: format!("{}/metadata/{id}-m0.avro", table.location),
        length: manifest.len() as i64,
        sequence_number: number,
        min_sequence_number: number,
        added_snapshot_id: id,
        files: [0, files, 0],
        rows: [0, files * FILE_ROWS, 0],
        first_row_id: table.next_row_id,
        ..Listed::default()
    }];
    listed.extend(kept.into_iter().flat_map(|list| read_list(list).expect("it is a list")));
    let total: i64 = listed.iter().map(|listed| listed.files[0] + listed.files[1]).sum();
    let snapshot = json!({
        "snapshot-id": id,
        "parent-snapshot-id": table.current_snapshot_id,
        "sequence-number": number,
        "timestamp-ms": stamp.millis,
        "manifest-list": format!("{}/metadata/snap-{id}.avro", table.location),
        "summary": {"operation": operation, "total-data-files": total.to_string(), "total-records": (total * FILE_ROWS).to_string()},
        "first-row-id": table.next_row_id,
        "added-rows": table.next_row_id.map(|_| files * FILE_ROWS),
    });
    let parsed: Snapshot = serde_json::from_value(snapshot.clone()).expect("it is a snapshot");
    let list = write_list(table.format_version, &parsed, &listed, stamp).expect("it has valid fields");
    let commit = json!({
        "requirements": [{"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": table.current_snapshot_id}],
        "updates": [
            {"action": "add-snapshot", "snapshot": snapshot},
            {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id},
        ],
    });
    (commit, BTreeMap::from([(listed.swap_remove(0).path, manifest), (parsed.manifest_list, list)]))
}

/// A name that is a URI stays as it is.
fn data_uri(location: &str, name: &str) -> String {
    if name.contains("://") { name.to_owned() } else { format!("{location}/data/{name}") }
}

/// Returns a field of an Avro schema.
pub(crate) fn field(id: i64, kind: impl Into<Json>) -> Json {
    json!({"name": format!("f{id}"), "field-id": id, "type": kind.into()})
}

fn manifest(paths: &[String], snapshot: i64, stamp: &Stamp) -> Vec<u8> {
    let optional = |id| field(id, json!(["null", "long"]));
    let file = [field(100, "string"), field(103, "long"), field(104, "long"), optional(142)];
    let file = json!({"type": "record", "name": "r2", "fields": file});
    let fields = [field(0, "int"), optional(1), optional(3), field(2, file)];
    let header = Header::new(&json!({"type": "record", "name": "entry", "fields": fields}), &[])
        .expect("it is a schema");
    let records = paths.iter().map(|path| {
        let file = vec![Value::Bytes(path.as_bytes()), Value::Long(FILE_ROWS), Value::Long(100), Value::Null];
        Ok(Value::Record(vec![Value::Long(1), Value::Long(snapshot), Value::Null, Value::Record(file)]))
    });
    header.write(records, stamp.id).expect("the records fit the schema")
}

fn any_stamp() -> Stamp {
    Stamp::new(Time::from_seconds(1), &SeededRandom::new(0))
}

/// Reads any bytes as a manifest and as a manifest list. A copy of what can be read must have the same content.
pub fn any_manifest(bytes: &[u8]) {
    let stamp = any_stamp();
    if let (Ok(manifest), Ok(paths)) = (Manifest::read(bytes), crate::iceberg::data_files(bytes)) {
        let listed = Listed { first_row_id: Some(0), ..Listed::default() };
        let copies = [Status::Existing, Status::Added].map(|status| {
            manifest.copy(&listed, &mut listed.clone(), &stamp, &|_, numbers| Some((status, numbers)))
        });
        for copy in copies.into_iter().flatten() {
            assert_eq!(crate::iceberg::data_files(&copy).as_ref(), Ok(&paths));
        }
    }
    let snapshot = serde_json::from_value(json!({"snapshot-id": 1, "timestamp-ms": 1, "manifest-list": ""}))
        .expect("it is a snapshot");
    if let Ok(listed) = read_list(bytes)
        && let Ok(copy) = write_list(3, &snapshot, &listed, &stamp)
    {
        assert_eq!(read_list(&copy), Ok(listed));
    }
}

/// Reads any bytes as a metadata file, as a request and as a version of a Delta log. What is accepted must be readable again.
pub fn any_json(bytes: &[u8]) {
    let (stamp, location) = (any_stamp(), || "s3://b/t".to_owned());
    delta::check_version(bytes).ok();
    let build = |table: NewTable| table.build(location(), &stamp).ok();
    let empty = serde_json::from_value(new_table("t", 3)).ok().and_then(build).expect("it is a table");
    let commit = serde_json::from_slice::<Commit>(bytes).ok();
    let accepted = [
        Metadata::adopt(Kind::Table, ("s3://b/m", bytes), location(), &stamp).ok(),
        Metadata::parse(Kind::View, bytes).ok(),
        serde_json::from_slice(bytes).ok().and_then(build),
        commit.as_ref().and_then(|commit| commit.create(location(), &stamp).ok()),
        commit.as_ref().and_then(|commit| empty.commit("s3://b/m", commit, &stamp).ok()?),
    ];
    for metadata in accepted.into_iter().flatten() {
        metadata.attributes(None);
        if let Ok(file) = metadata.to_file() {
            Metadata::parse(metadata.kind(), &file).expect("what was written can be read");
        }
    }
}
