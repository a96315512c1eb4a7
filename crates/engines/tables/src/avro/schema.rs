//! Schemas, reduced to how their values are encoded.

use std::collections::HashMap;

use braid_types::Result;
use serde_json::Value as Json;

use super::{Value, malformed};

/// Maximum size and nesting of a schema.
const SCHEMA_BYTES: usize = 1 << 20;
const DEPTH: usize = 16;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Schema {
    Long,
    /// A boolean, a floating-point number or a `fixed`, by its size.
    Fixed(usize),
    Bytes,
    /// An array, or a map as its pairs.
    List(Box<Schema>),
    /// A union with null, which has this index.
    Optional(i64, Box<Schema>),
    /// The fields, with their ids.
    Record(Vec<(Option<i64>, Schema)>),
}

/// The types that a name can refer to. Records are not among them, so a schema is no larger than its text.
type Named<'a> = HashMap<&'a str, Schema>;

impl Schema {
    pub(super) fn parse(text: &[u8]) -> Result<Self> {
        let json = (text.len() <= SCHEMA_BYTES).then(|| serde_json::from_slice::<Json>(text).ok()).flatten();
        let schema = json.as_ref().and_then(|json| Self::of(json, &mut Named::new(), 0));
        schema.ok_or_else(|| malformed("has a schema that no manifest can have"))
    }

    fn of<'a>(json: &'a Json, named: &mut Named<'a>, depth: usize) -> Option<Self> {
        if depth > DEPTH {
            return None;
        }
        let mut inner = |json: &'a Json| Self::of(json, named, depth + 1);
        let leaf = match json {
            Json::String(name) => {
                return match name.as_str() {
                    "int" | "long" => Some(Self::Long),
                    "boolean" => Some(Self::Fixed(1)),
                    "float" => Some(Self::Fixed(4)),
                    "double" => Some(Self::Fixed(8)),
                    "null" => Some(Self::Fixed(0)),
                    "bytes" | "string" => Some(Self::Bytes),
                    name => named.get(name).cloned(),
                };
            }
            Json::Array(branches) => {
                let null =
                    branches.iter().position(|branch| branch == "null").filter(|_| branches.len() == 2)?;
                return Some(Self::Optional(null as i64, Box::new(inner(&branches[1 - null])?)));
            }
            _ => match json["type"].as_str() {
                Some("array") => return Some(Self::List(Box::new(inner(&json["items"])?))),
                Some("map") => {
                    let pair = vec![(None, Self::Bytes), (None, inner(&json["values"])?)];
                    return Some(Self::List(Box::new(Self::Record(pair))));
                }
                Some("record") => {
                    let fields = json["fields"].as_array()?.iter();
                    let fields =
                        fields.map(|field| Some((field["field-id"].as_i64(), inner(&field["type"])?)));
                    return fields.collect::<Option<_>>().map(Self::Record);
                }
                Some("fixed") => Self::Fixed(json["size"].as_u64()?.try_into().ok()?),
                Some("enum") => Self::Long,
                _ => return inner(json.get("type")?),
            },
        };
        named.insert(json["name"].as_str()?, leaf.clone());
        Some(leaf)
    }

    /// Returns the position and the schema of a record's field.
    fn field(&self, id: i64) -> Option<(usize, &Self)> {
        match self {
            Self::Record(fields) => {
                fields.iter().position(|(found, _)| *found == Some(id)).map(|index| (index, &fields[index].1))
            }
            Self::Optional(_, inner) | Self::List(inner) => inner.field(id),
            _ => None,
        }
    }

    /// Returns the schema of a field of a record, or of the records in a list.
    pub(crate) fn of_field(&self, id: i64) -> Option<&Self> {
        Some(self.field(id)?.1)
    }

    /// Returns the field that a path of ids leads to; null if there is none.
    pub(crate) fn get<'v, 'a>(&self, value: &'v Value<'a>, ids: &[i64]) -> &'v Value<'a> {
        let Some((id, rest)) = ids.split_first() else { return value };
        match (self.field(*id), value) {
            (Some((index, schema)), Value::Record(fields)) if index < fields.len() => {
                schema.get(&fields[index], rest)
            }
            _ => &Value::Null,
        }
    }

    /// Sets the field that a path of ids leads to. Returns whether there is one.
    pub(crate) fn set<'a>(&self, value: &mut Value<'a>, ids: &[i64], new: Value<'a>) -> bool {
        let Some((id, rest)) = ids.split_first() else {
            *value = new;
            return true;
        };
        match (self.field(*id), value) {
            (Some((index, schema)), Value::Record(fields)) if index < fields.len() => {
                schema.set(&mut fields[index], rest, new)
            }
            _ => false,
        }
    }
}
