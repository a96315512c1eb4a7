//! A writer that also removes files and adds delete files.
//!
//! The first letter of a name is its partition. A name that ends in `.pos` or `.eq` is a delete file.

use std::collections::BTreeMap;

use serde_json::json;

use super::{LOCATION, Lake};
use crate::avro::{Header, Value};
use crate::iceberg::manifest::{Manifest, Numbers};
use crate::iceberg::manifest_list::{Listed, read_list, write_list};
use crate::iceberg::{Metadata, Snapshot};
use crate::testing::{FILE_ROWS, field};

fn content(name: &str) -> i64 {
    i64::from(name.ends_with(".pos")) + 2 * i64::from(name.ends_with(".eq"))
}

impl Lake {
    /// Returns the files of the current snapshot by their names.
    pub(super) fn numbers(&self, table: &Metadata) -> BTreeMap<String, Numbers> {
        let mut all = BTreeMap::new();
        for listed in self.list(table).iter().flat_map(|list| read_list(list).unwrap()) {
            for (file, numbers) in
                Manifest::read(&self.file(&listed.path)).unwrap().numbered(&listed).map(Result::unwrap)
            {
                assert!(all.insert(file.path.rsplit('/').next().unwrap().to_owned(), numbers).is_none());
            }
        }
        all
    }

    /// Commits a snapshot that has all data files in one manifest, and all delete files in another.
    pub(super) fn change(&self, version: &Metadata, operation: &str, removed: &str, added: &str) -> Metadata {
        let (table, stamp, mut files) = (version.table().unwrap(), self.stamp(), self.numbers(version));
        let (id, sequence) =
            (stamp.number(), if table.format_version > 1 { table.last_sequence_number + 1 } else { 0 });
        assert!(removed.split_whitespace().all(|name| files.remove(name).is_some()));
        let numbers = Numbers { snapshot: id, sequence, file_sequence: sequence, first_row_id: None };
        files.extend(added.split_whitespace().map(|name| (name.to_owned(), numbers)));
        let listed = [0, 1].map(|kind| {
            let listed = Listed {
                path: format!("{LOCATION}/metadata/{id}-m{kind}.avro"),
                content: kind,
                sequence_number: sequence,
                added_snapshot_id: id,
                first_row_id: table.next_row_id.filter(|_| kind == 0),
                ..Listed::default()
            };
            self.write_manifest(
                listed,
                &Vec::from_iter(files.iter().filter(|(name, _)| content(name).min(1) == kind)),
            )
        });
        let snapshot = json!({
            "snapshot-id": id,
            "parent-snapshot-id": table.current_snapshot_id,
            "sequence-number": sequence,
            "timestamp-ms": table.last_updated_ms + 1,
            "manifest-list": format!("{LOCATION}/metadata/snap-{id}.avro"),
            "summary": {"operation": operation},
            "first-row-id": table.next_row_id,
            "added-rows": table.next_row_id.map(|_| listed[0].rows[0]),
        });
        let parsed: Snapshot = serde_json::from_value(snapshot.clone()).unwrap();
        let list = write_list(table.format_version, &parsed, &listed, &stamp).unwrap();
        self.files.lock().unwrap().insert(parsed.manifest_list, list);
        let main =
            json!({"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id});
        self.update(version, &json!([{"action": "add-snapshot", "snapshot": snapshot}, main]))
    }

    fn write_manifest(&self, listed: Listed, files: &[(&String, &Numbers)]) -> Listed {
        let record = |fields: &[_]| json!({"type": "record", "name": "r", "fields": fields});
        let optional = |id| field(id, json!(["null", "long"]));
        let partition = field(102, record(&[field(1000, "string")]));
        let file = record(&[
            field(100, "string"),
            partition,
            field(103, "long"),
            field(104, "long"),
            field(134, "int"),
            optional(142),
        ]);
        let header = Header::new(
            &record(&[field(0, "int"), optional(1), optional(3), optional(4), field(2, file)]),
            &[],
        )
        .unwrap();
        let paths: Vec<_> = files.iter().map(|(name, _)| format!("{LOCATION}/data/{name}")).collect();
        let records = files.iter().zip(&paths).map(|((name, numbers), path)| {
            let mut file =
                vec![Value::Bytes(path.as_bytes()), Value::Record(vec![Value::Bytes(&name.as_bytes()[..1])])];
            file.extend([FILE_ROWS, 100, content(name)].map(Value::Long));
            file.push(numbers.first_row_id.map_or(Value::Null, Value::Long));
            let numbers = [0, numbers.snapshot, numbers.sequence, numbers.file_sequence].map(Value::Long);
            Ok(Value::Record(numbers.into_iter().chain([Value::Record(file)]).collect()))
        });
        self.files
            .lock()
            .unwrap()
            .insert(listed.path.clone(), header.write(records, self.stamp().id).unwrap());
        Listed { files: [files.len() as i64, 0, 0], rows: [files.len() as i64 * FILE_ROWS, 0, 0], ..listed }
    }

    /// Expires all snapshots but the current one.
    pub(super) fn expire(&self, version: &Metadata) -> Metadata {
        let ids = Vec::from_iter(
            version.table().unwrap().history().iter().skip(1).map(|snapshot| snapshot.snapshot_id),
        );
        self.update(version, &json!([{"action": "remove-snapshots", "snapshot-ids": ids}]))
    }
}
