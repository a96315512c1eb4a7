//! The rows of an S3 Inventory. Its columns are flat, keys are not encoded, and times are milliseconds.

use braid_tables::inventory::{FIELD_BYTES, Name, Row, identify};

use super::ParquetFile;
use super::records::OpenField;
use super::shape::Form;
use crate::batches::Batches;
use crate::rows::Result;
use crate::value::Value;

/// The start of the year 10000. A later time has a finer unit than milliseconds.
const END_MILLIS: i128 = 253_402_300_800_000;
/// What a row counts for, apart from its text.
const ROW_BYTES: usize = 56;

impl ParquetFile {
    pub(super) fn send_inventory(&self, batches: &mut Batches) -> Result<()> {
        let columns = Vec::from_iter(self.members.iter().map(|column| column.name.as_str()));
        let identified = identify(&columns).map_err(|error| error.to_string())?;
        let (mut names, mut shapes) = (Vec::new(), Vec::new());
        for (name, column) in identified.into_iter().zip(&self.members) {
            let Some(name) = name else { continue };
            if !matches!(column.shape.form, Form::Leaf) {
                return Err(format!("it has a nested column for {name:?}"));
            }
            names.push(name);
            shapes.push(&column.shape);
        }
        for group in self.metadata.row_groups() {
            self.load_rows(group, &shapes, &mut |fields, count| {
                assemble(&names, fields, count)?.iter().try_for_each(|row| batches.push(row, memory_of(row)))
            })?;
        }
        Ok(())
    }
}

fn assemble(names: &[Name], fields: &[OpenField], count: usize) -> Result<Vec<Row>> {
    let mut rows = Vec::from_iter((0..count).map(|_| Row::default()));
    for (name, field) in names.iter().zip(fields) {
        let (mut unset, mut is_valid) = (rows.iter_mut(), true);
        field.leaves[0].for_each(&mut |value| {
            is_valid &= unset.next().and_then(|row| set(row, *name, value)).is_some();
        });
        if !is_valid {
            return Err(format!("it has an invalid {name:?}"));
        }
    }
    Ok(rows)
}

fn set(row: &mut Row, name: Name, value: &Value) -> Option<()> {
    let text =
        |bytes: &[u8]| str::from_utf8(bytes).ok().filter(|text| text.len() <= FIELD_BYTES).map(str::to_owned);
    match (name, value) {
        (_, Value::Null) => {}
        (_, Value::Binary(bytes)) if bytes.is_empty() => {}
        (Name::Bucket, Value::Binary(bucket)) => row.bucket = Some(text(bucket)?),
        (Name::Key, Value::Binary(key)) => row.key = Some(text(key)?),
        (Name::ETag, Value::Binary(etag)) => row.etag = Some(text(etag)?),
        (Name::IsLatest, Value::Boolean(is_latest)) => row.is_latest = Some(*is_latest),
        (Name::IsDeleteMarker, Value::Boolean(is_marker)) => row.is_delete_marker = Some(*is_marker),
        (Name::Size, Value::Decimal(size, 0)) => row.size = Some((*size).try_into().ok()?),
        (Name::LastModifiedDate, Value::Decimal(millis @ 0..END_MILLIS, 0)) => {
            row.modified_seconds = Some(*millis as i64 / 1000);
        }
        _ => return None,
    }
    Some(())
}

fn memory_of(row: &Row) -> usize {
    ROW_BYTES + [&row.bucket, &row.key, &row.etag].into_iter().flatten().map(String::len).sum::<usize>()
}
