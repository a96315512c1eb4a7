//! Manifests: lists of data files, and copies with some of them.

use std::collections::HashSet;

use braid_types::Result;

use super::manifest_list::Listed;
use crate::avro::{Container, Value};
use crate::error::{conflict, invalid};
use crate::stamp::Stamp;

/// The ids of an entry's fields.
const STATUS: &[i64] = &[0];
const SNAPSHOT_ID: &[i64] = &[1];
const SEQUENCE_NUMBER: &[i64] = &[3];
const FILE_SEQUENCE_NUMBER: &[i64] = &[4];
const PATH: &[i64] = &[2, 100];
const ROWS: &[i64] = &[2, 103];
const BYTES: &[i64] = &[2, 104];
const CONTENT: &[i64] = &[2, 134];
const FIRST_ROW_ID: &[i64] = &[2, 142];

const ADDED: usize = 1;
const DELETED: usize = 2;

/// Maximum number of entries in a manifest.
const ENTRIES: usize = 2_000_000;

#[derive(Debug)]
pub(crate) struct Manifest(Container);

/// A file of a manifest that is not marked as deleted.
pub(crate) struct DataFile<'a> {
    pub(crate) path: &'a str,
    pub(crate) rows: i64,
    pub(crate) bytes: i64,
    /// Whether it has rows, rather than deletes.
    pub(crate) is_data: bool,
    status: usize,
    record: Value<'a>,
}

/// Returns the URIs of the data and delete files in a manifest, without those that it marks as deleted.
pub fn data_files(file: &[u8]) -> Result<Vec<String>> {
    Manifest::read(file)?.files().map(|file| Ok(file?.path.to_owned())).collect()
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
        let files = self.0.records().enumerate().map(|(index, record)| match index {
            ENTRIES.. => Err(invalid(format_args!("a manifest has more than {ENTRIES} files"))),
            _ => self
                .file(record?)
                .ok_or_else(|| invalid("a manifest lacks the status, the path or the size of a file")),
        });
        files.filter(|file| !file.as_ref().is_ok_and(|file| file.status == DELETED))
    }

    fn file<'a>(&self, record: Value<'a>) -> Option<DataFile<'a>> {
        let get = |ids| self.0.header.schema.get(&record, ids);
        Some(DataFile {
            path: get(PATH).text()?,
            rows: get(ROWS).long().filter(|rows| *rows >= 0)?,
            bytes: get(BYTES).long()?,
            is_data: get(CONTENT).long().unwrap_or(0) == 0,
            status: usize::try_from(get(STATUS).long()?).ok().filter(|status| *status <= DELETED)?,
            record,
        })
    }

    /// Returns a copy with only the `wanted` files, as added by the snapshot that `listed` names. They inherit their sequence
    /// numbers and row ids from the list.
    pub(crate) fn with_added(
        &self,
        wanted: &HashSet<String>,
        listed: &mut Listed,
        stamp: &Stamp,
    ) -> Result<Vec<u8>> {
        let (schema, snapshot) = (&self.0.header.schema, listed.added_snapshot_id);
        self.copy(listed, stamp, |file| {
            file.status = ADDED;
            schema.set(&mut file.record, STATUS, Value::Long(ADDED as i64));
            schema.set(&mut file.record, SNAPSHOT_ID, Value::Long(snapshot));
            for inherited in [SEQUENCE_NUMBER, FILE_SEQUENCE_NUMBER, FIRST_ROW_ID] {
                schema.set(&mut file.record, inherited, Value::Null);
            }
            Ok(wanted.contains(file.path))
        })
    }

    /// Returns a copy without the `unwanted` files. The others keep their snapshots, sequence numbers and row ids.
    pub(crate) fn without(
        &self,
        unwanted: &HashSet<String>,
        listed: &mut Listed,
        stamp: &Stamp,
    ) -> Result<Vec<u8>> {
        let (schema, mut next_row) = (&self.0.header.schema, listed.first_row_id);
        self.copy(listed, stamp, |file| {
            let is_kept = !unwanted.contains(file.path);
            // An inherited row id depends on the files before it.
            if let (Some(first), None) = (next_row, schema.get(&file.record, FIRST_ROW_ID).long()) {
                next_row = Some(first.saturating_add(file.rows));
                if is_kept && !schema.set(&mut file.record, FIRST_ROW_ID, Value::Long(first)) {
                    return Err(conflict("the rows in a manifest of an older format would get other ids"));
                }
            }
            Ok(is_kept)
        })
    }

    /// Writes the files for which `edit` returns true, and counts them in `listed`.
    fn copy(
        &self,
        listed: &mut Listed,
        stamp: &Stamp,
        mut edit: impl FnMut(&mut DataFile<'_>) -> Result<bool>,
    ) -> Result<Vec<u8>> {
        (listed.files, listed.rows) = Default::default();
        let records = self.files().filter_map(|file| {
            let kept = file.and_then(|mut file| Ok(edit(&mut file)?.then_some(file))).transpose()?;
            Some(kept.map(|file| {
                listed.files[file.status] += 1;
                listed.rows[file.status] = listed.rows[file.status].saturating_add(file.rows);
                file.record
            }))
        });
        let file = self.0.header.write(records, stamp.id)?;
        listed.length = file.len() as i64;
        Ok(file)
    }
}
