//! Parquet with flat columns. Keys are not encoded, and times are milliseconds.

use std::rc::Rc;

use braid_types::Result;
use serde_json::Value;

use super::VerifiedFile;
use super::row::{FIELD_BYTES, Name, Row, identify};
use crate::parquet_reader::budget::Budget;
use crate::parquet_reader::column::{Column, misaligned};
use crate::parquet_reader::input::{Input, Unread};
use crate::parquet_reader::schema::{Field, Leaf, Shape};
use crate::parquet_reader::thrift::Struct;
use crate::parquet_reader::{GROUP_COLUMNS, GROUP_ROWS, MAGIC, ROW_GROUPS, SCHEMA, malformed};

const FOOTER_BYTES: u64 = 8 << 20;
/// Maximum size of the pages and dictionaries that are in memory at once.
const HELD_BYTES: usize = 48 << 20;
/// The start of the year 10000. A later time has a finer unit than milliseconds.
const END_MILLIS: i64 = 253_402_300_800_000;

pub(super) fn read(file: VerifiedFile, each: &mut dyn FnMut(Row) -> Result<()>) -> Result<()> {
    let size = file.size();
    let file = Unread { offset: 0, read_from: Rc::new(move |offset| file.read_from(offset)) };
    let footer = footer(&file, size)?;
    let leaves = leaves(&Field::parse(&mut footer.children(SCHEMA)?)?)?;
    let mut budget = Budget::for_file(size as usize).holding_at_most(HELD_BYTES);
    for group in footer.children(ROW_GROUPS)? {
        let group = group?;
        let mut chunks = group.children(GROUP_COLUMNS)?.enumerate();
        let mut columns = Vec::new();
        for (name, leaf) in &leaves {
            let chunk = chunks.find(|(index, chunk)| *index == leaf.index || chunk.is_err());
            let chunk = chunk.ok_or_else(|| malformed("lacks a column"))?.1?;
            columns.push((*name, Column::open_unread(&file, &chunk, *leaf)?));
        }
        for _ in 0..group.number(GROUP_ROWS)? {
            each(read_row(&mut columns, &mut budget)?)?;
        }
        if !columns.iter().all(|(_, column)| column.has_ended()) {
            return Err(misaligned());
        }
        budget.release(budget.held());
    }
    Ok(())
}

fn footer(file: &Unread, size: u64) -> Result<Struct> {
    let not_parquet = || malformed("is not a Parquet file");
    let last = |length: u64| -> Result<Input> {
        let mut input = Input::default();
        file.at(size.checked_sub(length).ok_or_else(not_parquet)?).fill(&mut input, length as usize)?;
        Ok(input)
    };
    let mut trailer = last(8)?;
    let length = trailer.fixed(4)?;
    if trailer.0 != MAGIC {
        return Err(not_parquet());
    }
    if length > FOOTER_BYTES {
        return Err(malformed(format_args!("has a footer of more than {FOOTER_BYTES} bytes")));
    }
    Struct::read(&mut last(length + 8)?)
}

/// Returns the columns that are read.
fn leaves(root: &Field) -> Result<Vec<(Name, Leaf)>> {
    let names = identify(&root.children.iter().map(|field| field.name.as_str()).collect::<Vec<_>>())?;
    let mut leaves = Vec::new();
    for (name, field) in names.into_iter().zip(&root.children) {
        match (name, field.shape) {
            (None, _) => {}
            (Some(name), Shape::Leaf(leaf)) if !field.is_repeated => leaves.push((name, leaf)),
            (Some(name), _) => return Err(malformed(format_args!("has a nested column for {name:?}"))),
        }
    }
    Ok(leaves)
}

fn read_row(columns: &mut [(Name, Column)], budget: &mut Budget) -> Result<Row> {
    let mut row = Row::default();
    budget.begin_action();
    for (name, column) in columns {
        let value = column.flat_value(budget)?;
        set(&mut row, *name, value).ok_or_else(|| malformed(format_args!("has an invalid {name:?}")))?;
    }
    Ok(row)
}

fn set(row: &mut Row, name: Name, value: Value) -> Option<()> {
    match (name, value) {
        (_, Value::Null) => {}
        (_, Value::String(text)) if text.is_empty() => {}
        (_, Value::String(text)) if text.len() > FIELD_BYTES => return None,
        (Name::Bucket, Value::String(bucket)) => row.bucket = Some(bucket),
        (Name::Key, Value::String(key)) => row.key = Some(key),
        (Name::ETag, Value::String(etag)) => row.etag = Some(etag),
        (Name::IsLatest, Value::Bool(is_latest)) => row.is_latest = Some(is_latest),
        (Name::IsDeleteMarker, Value::Bool(is_marker)) => row.is_delete_marker = Some(is_marker),
        (Name::Size, size) => row.size = Some(size.as_u64()?),
        (Name::LastModifiedDate, time) => {
            row.modified_seconds =
                Some(time.as_i64().filter(|millis| (0..END_MILLIS).contains(millis))? / 1000);
        }
        _ => return None,
    }
    Some(())
}
