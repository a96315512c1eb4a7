//! Assembles actions from the columns of a checkpoint.

use braid_types::Result;
use bytes::Bytes;
use serde_json::{Map, Value, json};

use crate::parquet_reader::budget::{Budget, ROWS, VALUE_BYTES};
use crate::parquet_reader::column::{Column, misaligned};
use crate::parquet_reader::input::Input;
use crate::parquet_reader::schema::{Field, Levels, Shape};
use crate::parquet_reader::thrift::Struct;
use crate::parquet_reader::{GROUP_COLUMNS, GROUP_ROWS, MAGIC, ROW_GROUPS, SCHEMA, malformed};

/// Maximum number of columns of one kind of action, without the parsed ones.
const ACTION_COLUMNS: usize = 256;

const PARSED_STATS: &str = "stats_parsed";

type Each<'a> = &'a mut dyn FnMut(&str, Value) -> Result<()>;

/// Calls `each` with the name and the content of each wanted action in a checkpoint, a part of one, or a sidecar. Only actions of the
/// same name keep their order.
///
/// Actions have the form that they have in a version, without null fields. Columns named `*_parsed` are left out, but an action
/// with only parsed statistics gets its number of rows as `stats`.
///
/// # Errors
/// [`Code::InvalidArgument`](braid_types::Code::InvalidArgument) if the file is damaged or exceeds a limit, and any error of `each`.
#[expect(clippy::needless_pass_by_value, reason = "the columns share the buffer")]
pub fn read_checkpoint(
    file: Bytes,
    wanted: &[&str],
    each: &mut dyn FnMut(&str, Value) -> Result<()>,
) -> Result<()> {
    let footer = footer(&file)?;
    let root = Field::parse(&mut footer.children(SCHEMA)?)?;
    let actions = root.children.into_iter().filter(|action| wanted.contains(&action.name.as_str()));
    let actions = actions.map(without_parsed_columns).collect::<Result<Vec<_>>>()?;
    let (mut budget, mut all_rows) = (Budget::for_file(file.len()), 0);
    for group in footer.children(ROW_GROUPS)? {
        let group = group?;
        let (rows, chunks) = (group.number(GROUP_ROWS)?, group.children(GROUP_COLUMNS)?);
        all_rows += rows;
        if all_rows > ROWS {
            return Err(malformed(format_args!("has more than {ROWS} rows")));
        }
        let mut chunks = chunks.enumerate();
        for action in &actions {
            let columns = action.leaves().into_iter().map(|leaf| {
                let chunk = chunks.find(|(index, chunk)| *index == leaf.index || chunk.is_err());
                Column::open(&file, &chunk.ok_or_else(|| malformed("lacks a column"))?.1?, leaf)
            });
            read_rows(action, &mut columns.collect::<Result<Vec<_>>>()?, rows, &mut budget, each)?;
            budget.release(budget.held());
        }
    }
    Ok(())
}

fn footer(file: &Bytes) -> Result<Struct> {
    let locate = || {
        let (body, length) = file.strip_prefix(MAGIC)?.strip_suffix(MAGIC)?.split_last_chunk()?;
        body.get(body.len().checked_sub(u32::from_le_bytes(*length) as usize)?..)
    };
    Struct::read(&mut Input(file.slice_ref(locate().ok_or_else(|| malformed("is not a Parquet file"))?)))
}

fn without_parsed_columns(mut action: Field) -> Result<Field> {
    action.retain(|field| {
        if field.name != PARSED_STATS {
            return !field.name.ends_with("_parsed");
        }
        field.retain(|statistic| statistic.name == "numRecords");
        true
    });
    if action.is_repeated || !(1..=ACTION_COLUMNS).contains(&action.width) {
        return Err(malformed(format_args!("has a column '{}' that is not an action", action.name)));
    }
    Ok(action)
}

/// Reads the actions of one name in a row group.
fn read_rows(
    action: &Field,
    columns: &mut [Column],
    mut rows: usize,
    budget: &mut Budget,
    each: Each<'_>,
) -> Result<()> {
    while rows > 0 {
        let (levels, run) = columns[0].peek(budget)?;
        if levels.definition < action.levels.definition {
            let absent = run.min(rows);
            columns.iter_mut().try_for_each(|column| column.pass(absent, Levels::default(), budget))?;
            rows -= absent;
            continue;
        }
        budget.begin_action();
        let mut fields = read_struct(action, columns, 0, budget)?;
        if let Some(rows) = fields.remove(PARSED_STATS).and_then(|parsed| parsed["numRecords"].as_i64()) {
            fields.entry("stats").or_insert_with(|| json!({"numRecords": rows}).to_string().into());
        }
        each(&action.name, fields.into())?;
        rows -= 1;
    }
    if columns.iter().all(Column::has_ended) { Ok(()) } else { Err(misaligned()) }
}

/// Reads a field whose parent is present. `columns` are its leaves, and their next entries must have the level `repetition`.
fn read_field(field: &Field, columns: &mut [Column], repetition: u32, budget: &mut Budget) -> Result<Value> {
    if columns[0].peek(budget)?.0.definition < field.levels.definition {
        let absent = Levels { definition: field.levels.definition - 1, repetition };
        columns.iter_mut().try_for_each(|column| column.pass(1, absent, budget))?;
        return Ok(if field.is_repeated { json!([]) } else { Value::Null });
    }
    let first = read_present(field, columns, repetition, budget)?;
    if !field.is_repeated {
        return Ok(first);
    }
    let mut items = vec![first];
    while !columns[0].has_ended() && columns[0].peek(budget)?.0.repetition == field.levels.repetition {
        items.push(read_present(field, columns, field.levels.repetition, budget)?);
    }
    Ok(items.into())
}

fn read_present(
    field: &Field,
    columns: &mut [Column],
    repetition: u32,
    budget: &mut Budget,
) -> Result<Value> {
    budget.grow_action(VALUE_BYTES)?;
    match field.shape {
        Shape::Leaf(_) => columns[0].value(repetition, budget),
        Shape::Struct => read_struct(field, columns, repetition, budget).map(Value::Object),
        Shape::Wrapper => read_field(&field.children[0], columns, repetition, budget),
        Shape::Pair => {
            let (keys, values) = columns.split_at_mut(field.children[0].width);
            let key = read_field(&field.children[0], keys, repetition, budget)?;
            Ok(vec![key, read_field(&field.children[1], values, repetition, budget)?].into())
        }
        Shape::Map => {
            let mut pairs = read_field(&field.children[0], columns, repetition, budget)?;
            let entry = |pair: &mut Value| match pair[0].take() {
                Value::String(key) => Ok((key, pair[1].take())),
                _ => Err(malformed("has a map whose key is not a string")),
            };
            pairs.as_array_mut().into_iter().flatten().map(entry).collect()
        }
    }
}

fn read_struct(
    field: &Field,
    columns: &mut [Column],
    repetition: u32,
    budget: &mut Budget,
) -> Result<Map<String, Value>> {
    let (mut fields, mut start) = (Map::new(), 0);
    for child in &field.children {
        let value = read_field(child, &mut columns[start..][..child.width], repetition, budget)?;
        if !value.is_null() {
            budget.grow_action(VALUE_BYTES + child.name.len())?;
            fields.insert(child.name.clone(), value);
        }
        start += child.width;
    }
    Ok(fields)
}
