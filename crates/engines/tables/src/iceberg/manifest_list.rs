//! Manifest lists: the manifests of a snapshot.

use braid_types::Result;
use serde_json::{Value as Json, json};

use super::table::Snapshot;
use crate::avro::{Container, Header, Schema, Value};
use crate::error::{conflict, invalid};
use crate::stamp::Stamp;

/// Maximum number of manifests in a list.
const MANIFESTS: usize = 500_000;

const PATH: i64 = 500;
const LENGTH: i64 = 501;
const PARTITIONS: i64 = 507;
const KEY_METADATA: i64 = 519;
const FIRST_ROW_ID: i64 = 520;

/// Stands for a count that a list of format 1 leaves out.
const UNCOUNTED: i64 = -1;

/// The fields of the range of a partition field, with their types.
const BOUNDS: [(i64, &str, &str); 4] = [
    (509, "contains_null", "boolean"),
    (518, "contains_nan", "boolean"),
    (510, "lower_bound", "bytes"),
    (511, "upper_bound", "bytes"),
];

/// A manifest, as a list describes it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Listed {
    pub(crate) path: String,
    pub(crate) length: i64,
    pub(crate) spec_id: i64,
    /// 0 for data files, 1 for delete files.
    pub(crate) content: i64,
    pub(crate) sequence_number: i64,
    pub(crate) min_sequence_number: i64,
    pub(crate) added_snapshot_id: i64,
    /// The numbers of existing, added and deleted files, which is the order of an entry's status.
    pub(crate) files: [i64; 3],
    /// The same for their rows.
    pub(crate) rows: [i64; 3],
    /// The [`BOUNDS`] of each partition field.
    pub(crate) partitions: Option<Vec<[Option<Vec<u8>>; 4]>>,
    pub(crate) first_row_id: Option<i64>,
}

fn read_all<T>(file: &[u8], read: impl Fn(&Schema, &Value<'_>) -> Result<T>) -> Result<Vec<T>> {
    let list = Container::read(file)?;
    let records = list.records().take(MANIFESTS + 1);
    let all = records.map(|record| read(&list.header.schema, &record?)).collect::<Result<Vec<_>>>()?;
    if all.len() > MANIFESTS {
        return Err(invalid(format_args!("a manifest list has more than {MANIFESTS} manifests")));
    }
    Ok(all)
}

fn path(schema: &Schema, record: &Value<'_>) -> Result<String> {
    schema
        .get(record, &[PATH])
        .text()
        .map(str::to_owned)
        .ok_or_else(|| invalid("a manifest list lacks the path of a manifest"))
}

/// Returns the URIs of the manifests in a list.
pub fn manifests(file: &[u8]) -> Result<Vec<String>> {
    read_all(file, path)
}

/// Returns the URIs of the manifests in a list, with the sizes in bytes that it gives for them.
pub fn sized_manifests(file: &[u8]) -> Result<Vec<(String, Option<u64>)>> {
    read_all(file, |schema, record| {
        let size = schema.get(record, &[LENGTH]).long().and_then(|size| u64::try_from(size).ok());
        Ok((path(schema, record)?, size))
    })
}

pub(crate) fn read_list(file: &[u8]) -> Result<Vec<Listed>> {
    read_all(file, |schema, record| {
        let optional = |id| schema.get(record, &[id]).long();
        let number =
            |id| optional(id).ok_or_else(|| invalid(format_args!("a manifest list lacks the field {id}")));
        if *schema.get(record, &[KEY_METADATA]) != Value::Null {
            return Err(conflict("it is encrypted"));
        }
        let partitions = match (schema.of_field(PARTITIONS), schema.get(record, &[PARTITIONS])) {
            (Some(inner), Value::List(fields)) if fields.len() <= 256 => {
                let bounds =
                    |field| BOUNDS.map(|(id, ..)| inner.get(field, &[id]).bytes().map(<[u8]>::to_vec));
                Some(fields.iter().map(bounds).collect())
            }
            _ => None,
        };
        Ok(Listed {
            path: path(schema, record)?,
            length: number(LENGTH)?,
            spec_id: number(502)?,
            content: optional(517).unwrap_or(0),
            sequence_number: optional(515).unwrap_or(0),
            min_sequence_number: optional(516).unwrap_or(0),
            added_snapshot_id: number(503)?,
            files: [505, 504, 506].map(|id| optional(id).unwrap_or(UNCOUNTED)),
            rows: [513, 512, 514].map(|id| optional(id).unwrap_or(UNCOUNTED)),
            partitions,
            first_row_id: optional(FIRST_ROW_ID),
        })
    })
}

impl Listed {
    /// Returns whether only the manifest tells how many files or rows it has.
    pub(crate) fn lacks_counts(&self) -> bool {
        self.files.contains(&UNCOUNTED) || self.rows.contains(&UNCOUNTED)
    }

    /// Returns its fields: the first format that has each, its id, its name and its value.
    fn fields(&self) -> [(u8, i64, &'static str, Value<'_>); 16] {
        let partitions = self.partitions.as_ref().map_or(Value::Null, |fields| {
            let records = fields
                .iter()
                .map(|bounds| bounds.iter().map(|bound| bound.as_deref().map_or(Value::Null, Value::Bytes)));
            Value::List(records.map(|bounds| Value::Record(bounds.collect())).collect())
        });
        [
            (1, PATH, "manifest_path", Value::Bytes(self.path.as_bytes())),
            (1, 501, "manifest_length", Value::Long(self.length)),
            (1, 502, "partition_spec_id", Value::Long(self.spec_id)),
            (2, 517, "content", Value::Long(self.content)),
            (2, 515, "sequence_number", Value::Long(self.sequence_number)),
            (2, 516, "min_sequence_number", Value::Long(self.min_sequence_number)),
            (1, 503, "added_snapshot_id", Value::Long(self.added_snapshot_id)),
            (1, 504, "added_files_count", Value::Long(self.files[1])),
            (1, 505, "existing_files_count", Value::Long(self.files[0])),
            (1, 506, "deleted_files_count", Value::Long(self.files[2])),
            (1, 512, "added_rows_count", Value::Long(self.rows[1])),
            (1, 513, "existing_rows_count", Value::Long(self.rows[0])),
            (1, 514, "deleted_rows_count", Value::Long(self.rows[2])),
            (1, PARTITIONS, "partitions", partitions),
            (1, KEY_METADATA, "key_metadata", Value::Null),
            (3, FIRST_ROW_ID, "first_row_id", self.first_row_id.map_or(Value::Null, Value::Long)),
        ]
    }
}

fn field(id: i64, name: &str, kind: &Json, is_optional: bool) -> Json {
    match is_optional {
        true => json!({"name": name, "field-id": id, "type": ["null", kind], "default": null}),
        false => json!({"name": name, "field-id": id, "type": kind}),
    }
}

fn schema(format: u8) -> Json {
    let bounds = BOUNDS.map(|(id, name, kind)| field(id, name, &json!(kind), id != 509));
    let bounds = json!({"type": "array", "element-id": 508, "items": {"type": "record", "name": "r508", "fields": bounds}});
    let sample = Listed::default();
    let fields =
        sample.fields().into_iter().filter(|(since, ..)| *since <= format).map(|(_, id, name, _)| {
            let kind = match id {
                PATH => json!("string"),
                KEY_METADATA => json!("bytes"),
                PARTITIONS => bounds.clone(),
                502 | 504..=506 | 517 => json!("int"),
                _ => json!("long"),
            };
            field(id, name, &kind, [PARTITIONS, KEY_METADATA, FIRST_ROW_ID].contains(&id))
        });
    json!({"type": "record", "name": "manifest_file", "fields": fields.collect::<Vec<_>>()})
}

/// Returns the manifest list of a snapshot.
pub(crate) fn write_list(
    format: u8,
    snapshot: &Snapshot,
    manifests: &[Listed],
    stamp: &Stamp,
) -> Result<Vec<u8>> {
    let numbers = [
        ("format-version", Some(format.into())),
        ("snapshot-id", Some(snapshot.snapshot_id)),
        ("parent-snapshot-id", snapshot.parent_snapshot_id),
        ("sequence-number", snapshot.sequence_number),
        ("first-row-id", snapshot.first_row_id),
    ];
    let metadata: Vec<_> =
        numbers.into_iter().filter_map(|(key, number)| Some((key, number?.to_string()))).collect();
    let records = manifests.iter().map(|listed| {
        let fields = listed.fields().into_iter().filter(|(since, ..)| *since <= format);
        Ok(Value::Record(fields.map(|(.., value)| value).collect()))
    });
    Header::new(&schema(format), &metadata)?.write(records, stamp.id)
}
