//! Lua's values as JSON, and back.

use mlua::{Error, Lua, Result, Table};
use serde_json::{Map, Value};

/// Maximum depth of tables.
const DEPTH: usize = 100;
/// Whole numbers up to this are exact as floats.
const EXACT: f64 = (1_u64 << 53) as f64;
/// The field of a metatable that makes a table a list, even an empty one.
const LIST_MARK: &str = "_is_array";

/// Whole numbers become integers.
pub(super) fn to_lua(lua: &Lua, value: &Value) -> Result<mlua::Value> {
    Ok(match value {
        Value::Null => mlua::Nil,
        Value::Bool(value) => mlua::Value::Boolean(*value),
        Value::Number(number) => {
            let float = number.as_f64().unwrap_or_default();
            number.as_i64().or(whole(float)).map_or(mlua::Value::Number(float), mlua::Value::Integer)
        }
        Value::String(text) => mlua::Value::String(lua.create_string(text)?),
        Value::Array(items) => {
            let table = lua.create_table_with_capacity(items.len(), 0)?;
            (1..)
                .zip(items)
                .try_for_each(|(index, item): (i64, _)| table.raw_set(index, to_lua(lua, item)?))?;
            if items.is_empty() {
                table.set_metatable(Some(lua.create_table_from([(LIST_MARK, true)])?))?;
            }
            mlua::Value::Table(table)
        }
        Value::Object(fields) => {
            let table = lua.create_table()?;
            fields.iter().try_for_each(|(key, value)| table.raw_set(key.as_str(), to_lua(lua, value)?))?;
            mlua::Value::Table(table)
        }
    })
}

fn whole(number: f64) -> Option<i64> {
    (number.fract() == 0.0 && number.abs() <= EXACT).then_some(number as i64)
}

pub(super) fn to_json(value: &mlua::Value) -> Result<Value> {
    convert(value, 0)
}

fn convert(value: &mlua::Value, depth: usize) -> Result<Value> {
    Ok(match value {
        mlua::Value::Nil => Value::Null,
        mlua::Value::Boolean(value) => (*value).into(),
        mlua::Value::Integer(number) => (*number).into(),
        mlua::Value::Number(number) => whole(*number).map_or_else(|| (*number).into(), Value::from),
        mlua::Value::String(text) => text.to_string_lossy().into(),
        mlua::Value::Table(table) if depth < DEPTH => convert_table(table, depth + 1)?,
        mlua::Value::Table(_) => {
            return Err(Error::runtime(format!("tables are nested more than {DEPTH} deep")));
        }
        other => return Err(Error::runtime(format!("a {} cannot be encoded", other.type_name()))),
    })
}

fn convert_table(table: &Table, depth: usize) -> Result<Value> {
    let pairs: Vec<(mlua::Value, mlua::Value)> = table.pairs().collect::<Result<_>>()?;
    let is_marked = table.metatable().is_some_and(|meta| meta.raw_get(LIST_MARK).unwrap_or(false));
    if pairs.len() == table.raw_len() && (is_marked || !pairs.is_empty()) {
        return (1..=pairs.len()).map(|index| convert(&table.raw_get(index)?, depth)).collect();
    }
    let fields = pairs.iter().map(|(key, value)| Ok((key.to_string()?, convert(value, depth)?)));
    Ok(fields.collect::<Result<Map<_, _>>>()?.into())
}
