//! Manifests: lists of data files, and copies with some of them.

use braid_types::Result;

use super::manifest_list::Listed;
use crate::avro::{Container, Value};
use crate::error::{conflict, invalid};
use crate::plan::FileId;
use crate::stamp::Stamp;

/// The ids of an entry's fields.
const STATUS: &[i64] = &[0];
const SNAPSHOT_ID: &[i64] = &[1];
const SEQUENCE_NUMBER: &[i64] = &[3];
const FILE_SEQUENCE_NUMBER: &[i64] = &[4];
const PATH: &[i64] = &[2, 100];
pub(super) const PARTITION: &[i64] = &[2, 102];
const ROWS: &[i64] = &[2, 103];
pub(super) const BYTES: &[i64] = &[2, 104];
const BOUNDS: [&[i64]; 2] = [&[2, 125], &[2, 128]];
const CONTENT: &[i64] = &[2, 134];
const FIRST_ROW_ID: &[i64] = &[2, 142];
pub(super) const VECTOR_OFFSET: &[i64] = &[2, 144];
const VECTOR_BYTES: &[i64] = &[2, 145];

const EQUALITY_DELETES: i64 = 2;

const DELETED: usize = Status::Deleted as usize;

/// Maximum number of entries in a manifest.
const ENTRIES: usize = 2_000_000;

#[derive(Debug)]
pub(crate) struct Manifest(Container);

/// What the snapshot of a manifest did to a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Status {
    Existing,
    Added,
    Deleted,
}

/// The fields of an entry that it can inherit from the manifest list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Numbers {
    pub(crate) snapshot: i64,
    pub(crate) sequence: i64,
    pub(crate) file_sequence: i64,
    pub(crate) first_row_id: Option<i64>,
}

/// Gives the file with an id its status and its numbers in a copy, or leaves it out.
pub(crate) type Edit<'a> = dyn Fn(&str, Numbers) -> Option<(Status, Numbers)> + 'a;

/// A file of a manifest that is not marked as deleted.
pub(crate) struct DataFile<'a> {
    pub(crate) path: &'a str,
    pub(crate) rows: i64,
    /// Deletion vectors share a file, so each has the size of its part.
    pub(crate) bytes: i64,
    /// Whether it has rows, rather than deletes.
    pub(crate) is_data: bool,
    pub(crate) deletes_by_equality: bool,
    status: usize,
    record: Value<'a>,
}

/// Returns the URIs of the data and delete files in a manifest, without those that it marks as deleted.
pub fn data_files(file: &[u8]) -> Result<Vec<String>> {
    Manifest::read(file)?.files().map(|file| Ok(file?.path.to_owned())).collect()
}

/// What a manifest says about a data or delete file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManifestEntry {
    /// The file.
    pub uri: String,
    /// The size of the whole file in bytes.
    pub size: u64,
    /// Whether the manifest's snapshot has the file. If not, it has deleted it.
    pub is_live: bool,
    /// Whether it has deletes, rather than rows.
    pub has_deletes: bool,
    /// Whether the entry has the smallest or the largest value of one of the table's columns.
    pub has_bounds: bool,
    /// Whether the entry has partition values.
    pub has_partition: bool,
}

/// Returns all entries of a manifest.
pub fn manifest_entries(file: &[u8]) -> Result<Vec<ManifestEntry>> {
    let manifest = Manifest::read(file)?;
    let mut entries = Vec::new();
    for file in manifest.entries() {
        let file = file?;
        let has_values = |ids| match manifest.field(&file, ids) {
            Value::List(values) | Value::Record(values) => values.iter().any(|value| *value != Value::Null),
            _ => false,
        };
        entries.push(ManifestEntry {
            uri: file.path.to_owned(),
            size: u64::try_from(manifest.field(&file, BYTES).long().unwrap_or(file.bytes)).unwrap_or(0),
            is_live: file.status != DELETED,
            has_deletes: !file.is_data,
            // The bounds of position deletes are paths and positions.
            has_bounds: (file.is_data || file.deletes_by_equality) && BOUNDS.into_iter().any(has_values),
            has_partition: has_values(PARTITION),
        });
    }
    Ok(entries)
}

impl Manifest {
    pub(crate) fn read(file: &[u8]) -> Result<Self> {
        Container::read(file).map(Self)
    }

    pub(crate) fn size(&self) -> usize {
        self.0.size()
    }

    /// Decodes the files one by one. The caller stops at the first error.
    pub(crate) fn files(&self) -> impl Iterator<Item = Result<DataFile<'_>>> {
        self.entries().filter(|file| !file.as_ref().is_ok_and(|file| file.status == DELETED))
    }

    /// Includes the files that are marked as deleted.
    fn entries(&self) -> impl Iterator<Item = Result<DataFile<'_>>> {
        self.0.records().enumerate().map(|(index, record)| match index {
            ENTRIES.. => Err(invalid(format_args!("a manifest has more than {ENTRIES} files"))),
            _ => self
                .file(record?)
                .ok_or_else(|| invalid("a manifest lacks the status, the path or the size of a file")),
        })
    }

    /// Sets the numbers of its files and rows in its entry of a list.
    pub(crate) fn count_into(&self, listed: &mut Listed) -> Result<()> {
        listed.files = [0; 3];
        listed.rows = [0; 3];
        for file in self.entries() {
            let file = file?;
            listed.files[file.status] += 1;
            listed.rows[file.status] = listed.rows[file.status].saturating_add(file.rows);
        }
        Ok(())
    }

    fn file<'a>(&self, record: Value<'a>) -> Option<DataFile<'a>> {
        let get = |ids| self.0.header.schema.get(&record, ids);
        Some(DataFile {
            path: get(PATH).text()?,
            rows: get(ROWS).long().filter(|rows| *rows >= 0)?,
            bytes: get(VECTOR_BYTES).long().or(get(BYTES).long())?,
            is_data: get(CONTENT).long().unwrap_or(0) == 0,
            deletes_by_equality: get(CONTENT).long() == Some(EQUALITY_DELETES),
            status: usize::try_from(get(STATUS).long()?).ok().filter(|status| *status <= DELETED)?,
            record,
        })
    }

    /// Decodes the files with their numbers, given the manifest's place in a list.
    pub(crate) fn numbered(&self, listed: &Listed) -> impl Iterator<Item = Result<(DataFile<'_>, Numbers)>> {
        let mut next_row = listed.first_row_id;
        self.files().map(move |file| {
            let file = file?;
            let get = |ids| self.0.header.schema.get(&file.record, ids).long();
            let first_row_id =
                get(FIRST_ROW_ID).or_else(|| next_row.replace(next_row?.saturating_add(file.rows)));
            let sequence = get(SEQUENCE_NUMBER).unwrap_or(listed.sequence_number);
            let is_added = file.status == Status::Added as usize;
            let file_sequence =
                get(FILE_SEQUENCE_NUMBER).unwrap_or(if is_added { listed.sequence_number } else { sequence });
            let snapshot = get(SNAPSHOT_ID).unwrap_or(listed.added_snapshot_id);
            Ok((file, Numbers { snapshot, sequence, file_sequence, first_row_id }))
        })
    }

    /// Returns the field of a file's entry that a path of ids leads to.
    pub(super) fn field<'f, 'a>(&self, file: &'f DataFile<'a>, ids: &[i64]) -> &'f Value<'a> {
        self.0.header.schema.get(&file.record, ids)
    }

    /// Deletion vectors share a file, so their ids have their offsets too.
    pub(crate) fn id(&self, file: &DataFile<'_>) -> FileId {
        match self.0.header.schema.get(&file.record, VECTOR_OFFSET).long() {
            Some(offset) => format!("{}#{offset}", file.path).into(),
            None => file.path.into(),
        }
    }

    /// Returns a text that is equal for equal partition values.
    pub(crate) fn partition(&self, file: &DataFile<'_>) -> String {
        let Value::Record(values) = self.0.header.schema.get(&file.record, PARTITION) else {
            return String::new();
        };
        let text = |value: &Value<'_>| match value {
            Value::Long(number) => format!("{number},"),
            value => format!("x{},", hex::encode(value.bytes().unwrap_or_default())),
        };
        values.iter().map(text).collect()
    }

    /// Writes the files to which `edit` gives a status and numbers, and counts them in `copy`.
    pub(crate) fn copy(
        &self,
        listed: &Listed,
        copy: &mut Listed,
        stamp: &Stamp,
        edit: &Edit<'_>,
    ) -> Result<Vec<u8>> {
        (copy.files, copy.rows, copy.min_sequence_number) = ([0; 3], [0; 3], copy.sequence_number);
        let records = self.numbered(listed).map(|found| {
            let (mut file, old) = found?;
            let Some((status, numbers)) = edit(&self.id(&file), old) else { return Ok(None) };
            let status = self.renumber(&mut file.record, status, numbers, copy)? as usize;
            copy.files[status] += 1;
            copy.rows[status] = copy.rows[status].saturating_add(file.rows);
            copy.min_sequence_number = copy.min_sequence_number.min(numbers.sequence);
            Ok(Some(file.record))
        });
        let file = self.0.header.write(records.filter_map(Result::transpose), stamp.id)?;
        copy.length = file.len() as i64;
        Ok(file)
    }

    /// Sets the status and the numbers of the next entry of `copy`. Returns the status that it got.
    fn renumber(
        &self,
        record: &mut Value<'_>,
        mut status: Status,
        numbers: Numbers,
        copy: &mut Listed,
    ) -> Result<Status> {
        let mut set = |ids, number: Option<i64>| {
            self.0.header.schema.set(record, ids, number.map_or(Value::Null, Value::Long))
        };
        if !set(FIRST_ROW_ID, numbers.first_row_id)
            && numbers.first_row_id.is_some()
            && status == Status::Existing
        {
            return Err(conflict("the rows in a manifest of an older format would get other ids"));
        }
        // A manifest of format 1 has one sequence number for all files. Unless that is 0, only added files inherit it.
        if !set(SEQUENCE_NUMBER, Some(numbers.sequence)) {
            if copy.files != [0; 3] && copy.sequence_number != numbers.sequence {
                return Err(conflict(
                    "the files in a manifest of format 1 would need different sequence numbers",
                ));
            }
            copy.sequence_number = numbers.sequence;
            if numbers.sequence != 0 && status == Status::Existing {
                status = Status::Added;
            }
        }
        set(FILE_SEQUENCE_NUMBER, Some(numbers.file_sequence));
        set(SNAPSHOT_ID, Some(numbers.snapshot));
        set(STATUS, Some(status as i64));
        Ok(status)
    }
}
