//! Lua's values as arguments of functions and as JSON, and back.

use std::collections::BTreeMap;
use std::ops::Deref;

use mlua::{BorrowedBytes, Error, FromLua, IntoLua, Lua, LuaString, Result, Table};
use serde_json::Value;

use super::footer::Footer;
use super::go;
use super::runtime::follows_lakefs;

/// Maximum depth of tables.
const DEPTH: usize = 128;
/// Maximum number of missing items in a list.
const HOLES: usize = 1 << 20;
/// Whole numbers up to this are exact as floats.
const EXACT: f64 = (1_u64 << 53) as f64;
/// The field of a metatable that makes a table a list, even an empty one.
const LIST_MARK: &str = "_is_array";

/// An argument that is a string, or a number as the script's dialect writes it.
pub(super) struct Text(BorrowedBytes);

impl FromLua for Text {
    fn from_lua(value: mlua::Value, lua: &Lua) -> Result<Self> {
        let text = match value {
            mlua::Value::Number(number) if follows_lakefs(lua) => {
                lua.create_string(go::general(number, Some(14)))?
            }
            mlua::Value::UserData(_) => return Err(Footer::refusal()),
            other => LuaString::from_lua(other, lua)?,
        };
        Ok(Self(text.as_bytes()))
    }
}

impl Deref for Text {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

/// A number as a whole one. An argument loses its fraction, and in lakeFS's dialect a result is a float.
#[derive(Clone, Copy, Default)]
pub(super) struct Whole(pub(super) i64);

impl FromLua for Whole {
    fn from_lua(value: mlua::Value, lua: &Lua) -> Result<Self> {
        match value {
            mlua::Value::Integer(number) => Ok(Self(number)),
            other => Ok(Self(f64::from_lua(other, lua)? as i64)),
        }
    }
}

impl IntoLua for Whole {
    fn into_lua(self, lua: &Lua) -> Result<mlua::Value> {
        Ok(if follows_lakefs(lua) {
            mlua::Value::Number(self.0 as f64)
        } else {
            mlua::Value::Integer(self.0)
        })
    }
}

/// Returns a number of a document. In the standard dialect a whole one is an integer, which is `exact` if that is known.
pub(super) fn number(lua: &Lua, float: f64, exact: Option<i64>) -> mlua::Value {
    exact
        .or(whole(float))
        .filter(|_| !follows_lakefs(lua))
        .map_or(mlua::Value::Number(float), mlua::Value::Integer)
}

fn whole(number: f64) -> Option<i64> {
    (number.fract() == 0.0 && number.abs() <= EXACT).then_some(number as i64)
}

/// Returns a table that is marked as a list.
pub(super) fn list<T: IntoLua>(lua: &Lua, items: impl IntoIterator<Item = Result<T>>) -> Result<Table> {
    let items = items.into_iter();
    let table = lua.create_table_with_capacity(items.size_hint().0, 0)?;
    (1_i64..).zip(items).try_for_each(|(index, item)| table.raw_set(index, item?))?;
    if lua.named_registry_value::<Option<Table>>(LIST_MARK)?.is_none() {
        lua.set_named_registry_value(LIST_MARK, lua.create_table_from([(LIST_MARK, true)])?)?;
    }
    table.set_metatable(lua.named_registry_value(LIST_MARK)?)?;
    Ok(table)
}

/// Returns the depth of what is within a table at this depth.
pub(super) fn deeper(depth: usize) -> Result<usize> {
    if depth < DEPTH {
        Ok(depth + 1)
    } else {
        Err(Error::runtime(format!("tables are nested more than {DEPTH} deep")))
    }
}

pub(super) fn to_lua(lua: &Lua, value: &Value) -> Result<mlua::Value> {
    Ok(match value {
        Value::Null => mlua::Nil,
        Value::Bool(value) => mlua::Value::Boolean(*value),
        Value::Number(value) => number(lua, value.as_f64().unwrap_or_default(), value.as_i64()),
        Value::String(text) => mlua::Value::String(lua.create_string(text)?),
        Value::Array(items) => mlua::Value::Table(list(lua, items.iter().map(|item| to_lua(lua, item)))?),
        Value::Object(fields) => {
            let table = lua.create_table()?;
            fields.iter().try_for_each(|(key, value)| table.raw_set(key.as_str(), to_lua(lua, value)?))?;
            mlua::Value::Table(table)
        }
    })
}

pub(super) fn to_json(value: &mlua::Value) -> Result<Value> {
    Data::of(value).map(Data::into_json)
}

/// A value that can be encoded.
pub(super) enum Data {
    Null,
    Boolean(bool),
    Integer(i64),
    Float(f64),
    Text(Vec<u8>),
    List(Vec<Data>),
    Map(BTreeMap<Vec<u8>, Data>),
}

impl Data {
    pub(super) fn of(value: &mlua::Value) -> Result<Self> {
        Self::at_depth(value, 0)
    }

    fn at_depth(value: &mlua::Value, depth: usize) -> Result<Self> {
        Ok(match value {
            mlua::Value::Nil => Self::Null,
            mlua::Value::Boolean(value) => Self::Boolean(*value),
            mlua::Value::Integer(number) => Self::Integer(*number),
            mlua::Value::Number(number) => Self::Float(*number),
            mlua::Value::String(text) => Self::Text(text.as_bytes().to_vec()),
            mlua::Value::Table(table) => Self::of_table(table, deeper(depth)?)?,
            other => return Err(Error::runtime(format!("a {} cannot be encoded", other.type_name()))),
        })
    }

    fn of_table(table: &Table, depth: usize) -> Result<Self> {
        let pairs = || table.pairs::<mlua::Value, mlua::Value>();
        let is_marked = table.metatable().is_some_and(|meta| meta.raw_get(LIST_MARK).unwrap_or(false));
        let indexes = pairs().try_fold((0, 0), |(count, last), pair| {
            Some((count + 1, pair.ok()?.0.as_usize().filter(|index| *index > 0)?.max(last)))
        });
        if let Some((count, last)) = indexes
            && if is_marked { last - count <= HOLES } else { count > 0 && count == last }
        {
            let items = (1..=last).map(|index| Self::at_depth(&table.raw_get(index)?, depth));
            return items.collect::<Result<_>>().map(Self::List);
        }
        let mut fields = BTreeMap::new();
        for pair in pairs() {
            let (key, value) = pair?;
            let key = match key {
                mlua::Value::String(text) => text.as_bytes().to_vec(),
                other => other.to_string()?.into_bytes(),
            };
            fields.insert(key, Self::at_depth(&value, depth)?);
        }
        Ok(Self::Map(fields))
    }

    fn into_json(self) -> Value {
        match self {
            Self::Null => Value::Null,
            Self::Boolean(value) => value.into(),
            Self::Integer(number) => number.into(),
            Self::Float(number) => whole(number).map_or_else(|| number.into(), Value::from),
            Self::Text(text) => go::lossy(&text).into(),
            Self::List(items) => items.into_iter().map(Self::into_json).collect(),
            Self::Map(fields) => fields
                .into_iter()
                .map(|(key, value)| (go::lossy(&key).into_owned(), value.into_json()))
                .collect(),
        }
    }
}
