//! Reads the first document of a text. Keys keep their types, and an alias is a copy.

use std::collections::{HashMap, HashSet};
use std::fmt::Display;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::json_keys::RepeatedKey;
use mlua::{Error, Lua, Result, Table, Value};
use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, StrInput};

use super::scalar::resolve;
use crate::script::values::{deeper, list};
use crate::yaml::REPEATED_NODES;

struct Reader<'a> {
    lua: &'a Lua,
    parser: Parser<'a, StrInput<'a>>,
    anchors: HashMap<usize, Value>,
    /// The number of values that aliases have repeated.
    repeated: usize,
    /// The line of the latest event.
    line: usize,
}

pub(super) fn document(lua: &Lua, text: &str) -> Result<Value> {
    let mut reader =
        Reader { lua, parser: Parser::new_from_str(text), anchors: HashMap::new(), repeated: 0, line: 1 };
    Ok(reader.next_value(0)?.unwrap_or(Value::Nil))
}

fn invalid(why: impl Display) -> Error {
    Error::runtime(format!("it is not valid YAML: {why}"))
}

impl<'a> Reader<'a> {
    /// Returns the event with which the next node begins; `None` at the end of a collection or of the text.
    fn next_node(&mut self) -> Result<Option<Event<'a>>> {
        for event in &mut self.parser {
            let (event, span) = event.map_err(invalid)?;
            self.line = span.start.line();
            match event {
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } => break,
                event if event.is_node() || event.is_alias() => return Ok(Some(event)),
                _ => {}
            }
        }
        Ok(None)
    }

    fn next_value(&mut self, depth: usize) -> Result<Option<Value>> {
        self.next_node()?.map(|event| self.value(&event, depth)).transpose()
    }

    fn value(&mut self, event: &Event<'_>, depth: usize) -> Result<Value> {
        let lua = self.lua;
        let value = match event {
            Event::Scalar { value, style, tag, .. } => {
                let tag = tag.as_ref().map(|tag| tag.suffix());
                scalar(lua, value, tag.or((!matches!(style, ScalarStyle::Plain { .. })).then_some("str")))?
            }
            Event::SequenceStart { .. } => {
                let depth = deeper(depth)?;
                Value::Table(list(lua, std::iter::from_fn(|| self.next_value(depth).transpose()))?)
            }
            Event::MappingStart { .. } => Value::Table(self.mapping(deeper(depth)?)?),
            alias => {
                let anchored = alias.alias_id().and_then(|id| self.anchors.get(&id));
                return copy(
                    lua,
                    anchored.ok_or_else(|| invalid("an anchor contains itself"))?,
                    depth,
                    &mut self.repeated,
                );
            }
        };
        self.anchors.extend(event.anchor_id().map(|id| (id, value.clone())));
        Ok(value)
    }

    fn mapping(&mut self, depth: usize) -> Result<Table> {
        let (table, mut spellings) = (self.lua.create_table()?, HashSet::new());
        while let Some(event) = self.next_node()? {
            let line = self.line;
            let (key, value) = (self.value(&event, depth)?, self.next_value(depth)?.unwrap_or(Value::Nil));
            match event.scalar() {
                Some((text, _)) if !spellings.insert(text.to_owned()) => {
                    return Err(invalid(RepeatedKey::new(text, line)));
                }
                Some(("<<", ScalarStyle::Plain { .. })) => merge(&table, &value, &spellings)?,
                _ if key.is_table() || key.is_nil() => return Err(invalid("a key is a collection or null")),
                _ => table.raw_set(key, value)?,
            }
        }
        Ok(table)
    }
}

fn scalar(lua: &Lua, text: &str, tag: Option<&str>) -> Result<Value> {
    match (tag, resolve(text)) {
        (None, Some(value))
        | (Some("int" | "float"), Some(value @ Value::Number(_)))
        | (Some("bool"), Some(value @ Value::Boolean(_)))
        | (Some("null"), Some(value @ Value::Nil)) => Ok(value),
        (Some(tag @ ("int" | "float" | "bool" | "null")), _) => {
            Err(invalid(format_args!("'{text}' is no !!{tag}")))
        }
        (Some("binary"), _) => {
            lua.create_string(STANDARD.decode(text.replace('\n', "")).map_err(invalid)?).map(Value::String)
        }
        _ => lua.pack(text),
    }
}

/// Adds what a table lacks from a mapping, or from a list of them. `own` are its keys, also those whose value is null.
fn merge(table: &Table, from: &Value, own: &HashSet<String>) -> Result<()> {
    let from = from.as_table().ok_or_else(|| invalid("'<<' needs a mapping, or a list of mappings"))?;
    let is_list = from.metatable().is_some();
    if is_list {
        return from.sequence_values().try_for_each(|item| merge(table, &item?, own));
    }
    from.for_each(|key: Value, value: Value| {
        if table.contains_key(&key)? || own.contains(&key.to_string()?) {
            Ok(())
        } else {
            table.raw_set(key, value)
        }
    })
}

fn copy(lua: &Lua, value: &Value, depth: usize, repeated: &mut usize) -> Result<Value> {
    *repeated += 1;
    if *repeated > REPEATED_NODES {
        return Err(Error::runtime(format!(
            "it is too large: the aliases of YAML can repeat {REPEATED_NODES} values"
        )));
    }
    let Value::Table(original) = value else { return Ok(value.clone()) };
    let table = lua.create_table()?;
    original.for_each(|key: Value, value: Value| {
        table.raw_set(key, copy(lua, &value, deeper(depth)?, repeated)?)
    })?;
    table.set_metatable(original.metatable())?;
    Ok(Value::Table(table))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aliases_repeat_no_more_than_in_the_file_of_a_hook() {
        let repeating =
            |times| format!("a: &a [{}]\nb: [{}]", ["x"; 99].join(","), vec!["*a"; times].join(","));
        let lua = Lua::new();
        assert!(document(&lua, &repeating(100)).is_ok());
        assert!(document(&lua, &repeating(101)).unwrap_err().to_string().contains("can repeat 10000 values"));
    }
}
