//! Schemas of tables and views.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use braid_types::Result;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::error::invalid;
use crate::scan;
use crate::summary::Column;

/// Maximum nesting of types.
const DEPTH: usize = 32;

/// The types without parameters, and the beginnings of those with some.
const TYPES: &str =
    "boolean int long float double date time timestamp timestamptz string uuid binary fixed[ decimal(";
const TYPES_OF_FORMAT_3: &str =
    "unknown variant timestamp_ns timestamptz_ns geometry geometry( geography geography(";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "type", rename = "struct")]
pub(crate) struct Schema {
    #[serde(default)]
    pub(crate) schema_id: i32,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    identifier_field_ids: BTreeSet<i32>,
    fields: Vec<Field>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Field {
    id: i32,
    name: String,
    required: bool,
    #[serde(rename = "type")]
    kind: Type,
    /// Its comment and defaults.
    #[serde(flatten)]
    other: Map<String, Value>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Type {
    Primitive(String),
    Nested(Box<Nested>),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase", rename_all_fields = "kebab-case")]
enum Nested {
    Struct { fields: Vec<Field> },
    List { element_id: i32, element: Type, element_required: bool },
    Map { key_id: i32, key: Type, value_id: i32, value: Type, value_required: bool },
}

/// A field, an element, a key or a value, at any depth.
pub(crate) struct Member<'a> {
    id: i32,
    parent: Option<i32>,
    depth: usize,
    name: &'a str,
    kind: &'a Type,
    /// Whether every file must have a value for it.
    is_needed: bool,
}

fn members_of<'a>(
    fields: &'a [Field],
    parent: Option<i32>,
    depth: usize,
) -> impl Iterator<Item = Member<'a>> {
    fields.iter().map(move |Field { id, name, required, kind, other }| {
        let is_needed = *required && other.get("initial-default").is_none_or(Value::is_null);
        Member { id: *id, parent, depth, name, kind, is_needed }
    })
}

impl Schema {
    fn members(&self) -> Vec<Member<'_>> {
        let (mut members, mut next): (Vec<_>, _) = (members_of(&self.fields, None, 0).collect(), 0);
        while let Some(&Member { id, depth, kind, .. }) = members.get(next) {
            next += 1;
            let Type::Nested(nested) = kind else { continue };
            let (parent, depth) = (Some(id), depth + 1);
            let member =
                |id: &i32, name, kind, is_needed| Member { id: *id, parent, depth, name, kind, is_needed };
            match &**nested {
                Nested::Struct { fields } => members.extend(members_of(fields, parent, depth)),
                Nested::List { element_id, element, element_required } => {
                    members.push(member(element_id, "element", element, *element_required));
                }
                Nested::Map { key_id, key, value_id, value, value_required } => {
                    members.extend([
                        member(key_id, "key", key, true),
                        member(value_id, "value", value, *value_required),
                    ]);
                }
            }
        }
        members
    }

    pub(crate) fn ids(&self) -> BTreeSet<i32> {
        self.members().iter().map(|member| member.id).collect()
    }

    pub(crate) fn has_fields_of(&self, other: &Self) -> bool {
        (&self.fields, &self.identifier_field_ids) == (&other.fields, &other.identifier_field_ids)
    }

    pub(crate) fn check(&self, format_version: u8) -> Result<()> {
        let (mut ids, mut names) = (BTreeSet::new(), BTreeSet::new());
        for Member { id, parent, depth, name, kind, .. } in self.members() {
            if !ids.insert(id) || !names.insert((parent, name)) {
                return Err(invalid(format_args!("another field has the id or the name of '{name}'")));
            }
            if depth > DEPTH {
                return Err(invalid(format_args!("'{name}' is nested more than {DEPTH} levels deep")));
            }
            let Type::Primitive(kind) = kind else { continue };
            let start = kind.split_inclusive(['[', '(']).next().unwrap_or_default();
            let is_among = |types: &str| types.split(' ').any(|known| known == start);
            if !is_among(TYPES) && !is_among(TYPES_OF_FORMAT_3) {
                return Err(invalid(format_args!("'{name}' has the unknown type '{kind}'")));
            }
            if !is_among(TYPES) && format_version < 3 {
                return Err(invalid(format_args!(
                    "the type of '{name}' needs a newer format: {kind} is not supported until v3"
                )));
            }
        }
        match self.identifier_field_ids.difference(&ids).next() {
            Some(id) => Err(invalid(format_args!("the identifier field {id} is not in the schema"))),
            None => Ok(()),
        }
    }

    /// Returns the name of a required field for which files that were written with `older` may have no value.
    pub(crate) fn needs_more_than(&self, older: &Self) -> Option<&str> {
        let older: BTreeMap<_, _> =
            older.members().iter().map(|member| (member.id, member.is_needed)).collect();
        let is_lacking = |member: &Member<'_>| match older.get(&member.id) {
            Some(was_needed) => !was_needed,
            None => member.parent.is_none_or(|parent| older.contains_key(&parent)),
        };
        self.members()
            .into_iter()
            .find(|member| member.is_needed && is_lacking(member))
            .map(|member| member.name)
    }

    /// Returns the name of a field whose values, as they were written with `older`, its type cannot hold.
    pub(crate) fn narrower_than(&self, older: &Self) -> Option<&str> {
        let older: BTreeMap<_, _> = older.members().iter().map(|member| (member.id, member.kind)).collect();
        let is_narrower =
            |member: &Member<'_>| older.get(&member.id).is_some_and(|old| !member.kind.holds(old));
        self.members().into_iter().find(is_narrower).map(|member| member.name)
    }

    pub(crate) fn has_identifier(&self) -> bool {
        !self.identifier_field_ids.is_empty()
    }

    /// Returns the fields whose equal values can have different bytes.
    pub(crate) fn inexact_ids(&self) -> impl Iterator<Item = i32> {
        let is_inexact =
            |name: &str| ["float", "double", "decimal", "uuid"].iter().any(|start| name.starts_with(start));
        let members = self.members().into_iter();
        members
            .filter(move |member| matches!(member.kind, Type::Primitive(name) if is_inexact(name)))
            .map(|member| member.id)
    }

    /// Numbers the fields from 1, those of a struct before what is in them. Returns the new ids by the old ones.
    pub(crate) fn renumber(&mut self) -> BTreeMap<i32, i32> {
        let mut ids = BTreeMap::new();
        renumber(self.fields.iter_mut().map(|field| (&mut field.id, &mut field.kind)).collect(), &mut ids);
        self.identifier_field_ids =
            self.identifier_field_ids.iter().filter_map(|id| ids.get(id).copied()).collect();
        ids
    }

    pub(crate) fn columns(&self) -> Vec<Column> {
        let column =
            |field: &Field| Column { id: field.id, name: field.name.clone(), kind: field.kind.to_string() };
        self.fields.iter().map(column).collect()
    }

    pub(super) fn scan_fields(&self) -> Vec<scan::Field> {
        self.fields.iter().map(scan_field).collect()
    }

    /// Returns the names of the identifier fields; none if one of them is nested.
    pub(super) fn key(&self) -> Vec<String> {
        let fields = self.fields.iter().filter(|field| self.identifier_field_ids.contains(&field.id));
        let names: Vec<_> = fields.map(|field| field.name.clone()).collect();
        if names.len() == self.identifier_field_ids.len() { names } else { Vec::new() }
    }

    pub(crate) fn name_of(&self, id: i32) -> Option<&str> {
        self.members().into_iter().find(|member| member.id == id).map(|member| member.name)
    }
}

fn scan_field(field: &Field) -> scan::Field {
    let default = field.other.get("initial-default").filter(|value| !value.is_null());
    let default = default.map_or(scan::Literal::Null, |value| scan::Literal::Json(value.to_string()));
    scan::Field { default, ..scan_member(field.id, &field.name, &field.kind) }
}

fn scan_member(id: i32, name: &str, kind: &Type) -> scan::Field {
    let children = match kind {
        Type::Primitive(_) => Vec::new(),
        Type::Nested(nested) => match &**nested {
            Nested::Struct { fields } => fields.iter().map(scan_field).collect(),
            Nested::List { element_id, element, .. } => vec![scan_member(*element_id, "element", element)],
            Nested::Map { key_id, key, value_id, value, .. } => {
                vec![scan_member(*key_id, "key", key), scan_member(*value_id, "value", value)]
            }
        },
    };
    scan::Field {
        name: name.to_owned(),
        kind: kind.to_string(),
        id: Some(id),
        children,
        ..Default::default()
    }
}

fn renumber(mut members: Vec<(&mut i32, &mut Type)>, ids: &mut BTreeMap<i32, i32>) {
    for (id, _) in &mut members {
        let new = ids.len() as i32 + 1;
        ids.insert(std::mem::replace(*id, new), new);
    }
    for (_, kind) in members {
        let Type::Nested(nested) = kind else { continue };
        let inner = match &mut **nested {
            Nested::Struct { fields } => {
                fields.iter_mut().map(|field| (&mut field.id, &mut field.kind)).collect()
            }
            Nested::List { element_id, element, .. } => vec![(element_id, element)],
            Nested::Map { key_id, key, value_id, value, .. } => vec![(key_id, key), (value_id, value)],
        };
        renumber(inner, ids);
    }
}

/// Returns the id and the name of a field of `theirs` that is another field in `ours`. Fields can be renamed and widened, so it
/// is enough that any two schemas agree on one.
pub(crate) fn clashing_field<'a>(ours: &[Schema], theirs: &'a [Schema]) -> Option<(i32, &'a str)> {
    let known: BTreeMap<_, _> = ours
        .iter()
        .flat_map(Schema::members)
        .map(|member| ((member.id, member.parent, member.name), member.kind))
        .collect();
    let mut unmatched: BTreeSet<_> = known.keys().map(|(id, ..)| *id).collect();
    for Member { id, parent, name, kind, .. } in theirs.iter().flat_map(Schema::members) {
        if known.get(&(id, parent, name)).is_some_and(|other| other.holds(kind) || kind.holds(other)) {
            unmatched.remove(&id);
        }
    }
    let mut members = theirs.iter().flat_map(Schema::members);
    members.find(|member| unmatched.contains(&member.id)).map(|member| (member.id, member.name))
}

/// Adds a schema to a list, unless one there has its fields. Returns its id.
pub(crate) fn add_schema(schemas: &mut Vec<Schema>, schema: &Schema) -> i32 {
    if let Some(same) = schemas.iter().find(|known| known.has_fields_of(schema)) {
        return same.schema_id;
    }
    let schema_id = next_id(schemas.iter().map(|known| known.schema_id), 0);
    schemas.push(Schema { schema_id, ..schema.clone() });
    schema_id
}

/// Returns the id after the highest, and at least `first`.
pub(crate) fn next_id(ids: impl Iterator<Item = i32>, first: i32) -> i32 {
    ids.map(|id| id.saturating_add(1)).fold(first, i32::max)
}

impl Type {
    /// Returns whether it is `other`, or a promotion of it. The members of nested types are compared by themselves.
    fn holds(&self, other: &Self) -> bool {
        let decimal = |name: &str| {
            let (precision, scale) = name.strip_prefix("decimal(")?.strip_suffix(')')?.split_once(',')?;
            Some((precision.trim().parse::<u8>().ok()?, scale.trim().parse::<u8>().ok()?))
        };
        match (self, other) {
            (Self::Nested(new), Self::Nested(old)) => {
                std::mem::discriminant(&**new) == std::mem::discriminant(&**old)
            }
            (_, Self::Primitive(old)) if old == "unknown" => true,
            (Self::Primitive(new), Self::Primitive(old)) => {
                new == old
                    || matches!(
                        (&**old, &**new),
                        ("int", "long") | ("float", "double") | ("date", "timestamp" | "timestamp_ns")
                    )
                    || decimal(new)
                        .zip(decimal(old))
                        .is_some_and(|(new, old)| new.0 >= old.0 && new.1 == old.1)
            }
            _ => false,
        }
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Primitive(name) => f.write_str(name),
            Self::Nested(nested) => match &**nested {
                Nested::Struct { fields } => {
                    let fields: Vec<_> =
                        fields.iter().map(|field| format!("{}: {}", field.name, field.kind)).collect();
                    write!(f, "struct<{}>", fields.join(", "))
                }
                Nested::List { element, .. } => write!(f, "list<{element}>"),
                Nested::Map { key, value, .. } => write!(f, "map<{key}, {value}>"),
            },
        }
    }
}
