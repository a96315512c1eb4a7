//! The actions of a Delta checkpoint, which has a column for each kind of them.

use std::borrow::Cow;

use braid_tables::delta::{CHECKPOINT_ROWS, VALUE_BYTES};
use braid_types::limits::MOVED_PATH_BYTES;
use serde::ser::{Error, Serialize, SerializeMap, Serializer};

use super::assembly::Assembly;
use super::records::OpenField;
use super::shape::{Form, Member, Shape};
use super::{ParquetFile, damaged};
use crate::batches::Batches;
use crate::rows::Result;
use crate::value::Value;

/// Maximum number of leaves of one kind of action, without the parsed ones.
const ACTION_LEAVES: usize = 256;

const STATS: &str = "stats";
const PARSED_STATS: &str = "stats_parsed";

type Fields<'a> = Vec<(Cow<'a, str>, Value<'a>)>;

/// The column of one kind of action.
struct Action<'a> {
    column: &'a Member,
    /// Its fields that are read. Of [`PARSED_STATS`], that is only the number of rows.
    names: Vec<&'a str>,
    shapes: Vec<&'a Shape>,
}

impl ParquetFile {
    pub(super) fn send_actions(&self, wanted: &[String], batches: &mut Batches) -> Result<()> {
        let columns = self.members.iter().filter(|column| wanted.contains(&column.name));
        let actions = columns.map(Action::of).collect::<Result<Vec<_>>>()?;
        let groups = self.metadata.row_groups();
        let rows = groups.iter().map(|group| group.num_rows() as u64).fold(0, u64::saturating_add);
        if rows > CHECKPOINT_ROWS as u64 {
            return Err(format!("it has more than {CHECKPOINT_ROWS} rows"));
        }
        for group in groups {
            for action in &actions {
                self.load_rows(group, &action.shapes, &mut |fields, rows| {
                    action.send(fields, rows, batches)
                })?;
            }
        }
        Ok(())
    }
}

impl<'a> Action<'a> {
    fn of(column: &'a Member) -> Result<Self> {
        let read = |field: &'a Member| match field.name.as_str() {
            PARSED_STATS => {
                let rows = members_of(field).iter().find(|statistic| statistic.name == "numRecords")?;
                Some((PARSED_STATS, &rows.shape))
            }
            name => (!name.ends_with("_parsed")).then_some((name, &field.shape)),
        };
        let (names, shapes): (Vec<_>, Vec<&Shape>) = members_of(column).iter().filter_map(read).unzip();
        if !(1..=ACTION_LEAVES).contains(&shapes.iter().map(|shape| shape.leaves.len()).sum::<usize>()) {
            return Err(format!("its column '{}' is not an action", column.name));
        }
        Ok(Self { column, names, shapes })
    }

    /// Sends the actions among the rows that are loaded.
    fn send(&self, fields: &[OpenField], rows: usize, batches: &mut Batches) -> Result<()> {
        let mut leaves = fields.iter().flat_map(|field| &field.leaves);
        if leaves.all(|leaf| leaf.highest_definition() < self.column.shape.defined) {
            return Ok(());
        }
        let disagreement =
            || damaged(format_args!("the parts of its column '{}' do not fit together", self.column.name));
        let mut assemblies: Vec<_> =
            fields.iter().map(|field| Assembly::new(field.shape, &field.leaves)).collect();
        for _ in 0..rows {
            if let Some(fields) = self.assemble(&mut assemblies).ok_or_else(disagreement)? {
                let action = Value::Struct(with_statistics(fields));
                let name = &self.column.name;
                batches.push_action(
                    name,
                    find_plain_uri(name, &action),
                    &AsJson(&action),
                    memory_of(&action),
                )?;
            }
        }
        if assemblies.iter().all(Assembly::is_done) { Ok(()) } else { Err(disagreement()) }
    }

    /// Returns the fields of the next row that are not null, if it has this action; `None` if they disagree on that.
    fn assemble<'v>(&'v self, assemblies: &mut [Assembly<'v>]) -> Option<Option<Fields<'v>>> {
        let defined = self.column.shape.defined;
        let is_present = assemblies[0].levels(self.shapes[0])?.0 >= defined;
        let mut fields = Vec::with_capacity(if is_present { self.names.len() } else { 0 });
        for ((assembly, shape), name) in assemblies.iter_mut().zip(&self.shapes).zip(&self.names) {
            if (assembly.levels(shape)?.0 >= defined) != is_present {
                return None;
            }
            let value = assembly.read(shape)?;
            if !value.is_null() {
                fields.push((Cow::Borrowed(*name), value));
            }
        }
        Some(is_present.then_some(fields))
    }
}

/// Returns the URI of an action on a data file that has no deletion vector.
fn find_plain_uri<'v>(name: &str, action: &'v Value<'_>) -> Option<&'v str> {
    let ("add" | "remove", Value::Struct(fields)) = (name, action) else { return None };
    let field = |wanted: &str| fields.iter().find(|(name, _)| name == wanted).map(|(_, value)| value);
    match (field("path"), field("deletionVector")) {
        // It is sent twice, and a batch has room only for a short one.
        (Some(Value::Text(uri) | Value::Binary(uri)), None) if uri.len() <= MOVED_PATH_BYTES => {
            str::from_utf8(uri).ok()
        }
        _ => None,
    }
}

fn members_of(field: &Member) -> &[Member] {
    if let Form::Struct(members, _) = &field.shape.form { members } else { &[] }
}

/// Turns a parsed number of rows into the statistics of an action that has no others.
fn with_statistics(mut fields: Fields<'_>) -> Fields<'_> {
    let parsed = fields.iter().position(|(name, _)| name == PARSED_STATS).map(|index| fields.remove(index));
    if let Some((_, Value::Decimal(rows, 0))) = parsed
        && fields.iter().all(|(name, _)| name != STATS)
    {
        fields.push((STATS.into(), Value::Text(format!(r#"{{"numRecords":{rows}}}"#).into_bytes().into())));
    }
    fields
}

/// Returns what a value takes in the parent.
fn memory_of(value: &Value) -> usize {
    let parts: usize = match value {
        Value::Text(bytes) | Value::Binary(bytes) => bytes.len(),
        Value::List(items) => items.iter().map(memory_of).sum(),
        Value::Map(pairs) => pairs.as_flattened().iter().map(memory_of).sum(),
        Value::Struct(fields) => {
            fields.iter().map(|(name, value)| VALUE_BYTES + name.len() + memory_of(value)).sum()
        }
        _ => 0,
    };
    VALUE_BYTES + parts
}

/// A value in the form that it has in a version of the log.
struct AsJson<'v, 'a>(&'v Value<'a>);

impl Serialize for AsJson<'_, '_> {
    fn serialize<S: Serializer>(&self, to: S) -> std::result::Result<S::Ok, S::Error> {
        match self.0 {
            Value::Null => to.serialize_unit(),
            Value::Boolean(value) => to.serialize_bool(*value),
            Value::Decimal(number, 0) => to.serialize_i64(*number as i64),
            Value::Text(bytes) | Value::Binary(bytes) => to.serialize_str(
                str::from_utf8(bytes).map_err(|_| S::Error::custom("it has a string that is not UTF-8"))?,
            ),
            Value::List(items) => to.collect_seq(items.iter().map(AsJson)),
            Value::Struct(fields) => {
                let present = || fields.iter().filter(|(_, value)| !value.is_null());
                let mut map = to.serialize_map(Some(present().count()))?;
                present().try_for_each(|(name, value)| map.serialize_entry(name, &AsJson(value)))?;
                map.end()
            }
            Value::Map(pairs) if pairs.iter().all(|[key, _]| matches!(key, Value::Binary(_))) => {
                to.collect_map(pairs.iter().map(|[key, value]| (AsJson(key), AsJson(value))))
            }
            Value::Map(_) => Err(S::Error::custom("it has a map whose key is not a string")),
            other => Err(S::Error::custom(format_args!(
                "it has a value of the type {}, which no action has",
                other.kind()
            ))),
        }
    }
}
