//! Parquet's schema as structs, lists and maps, and how it fits the schema of a table.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use parquet::basic::{ConvertedType, LogicalType, Repetition};
use parquet::schema::types::Type;

use super::damaged;
use crate::job::Field;
use crate::rows::{Result, distinct_names};

pub(super) const MAX_DEPTH: usize = 100;
/// What Delta, Iceberg and diffs call the type.
const VARIANT: &str = "variant";

/// A column, or a field of a struct.
#[derive(Clone)]
pub(super) struct Member {
    pub(super) name: String,
    id: Option<i32>,
    pub(super) shape: Shape,
    /// Whether the table has dropped it.
    pub(super) is_hidden: bool,
}

#[derive(Clone)]
pub(super) struct Shape {
    /// The leaves below it. There is at least one.
    pub(super) leaves: Range<usize>,
    /// The definition level from which it is not null.
    pub(super) defined: i16,
    pub(super) form: Form,
}

#[derive(Clone)]
pub(super) enum Form {
    Leaf,
    /// With the table's fields that the file lacks.
    Struct(Vec<Member>, Vec<Field>),
    /// The repetition level of further items, and the parts of an item: an element, or a key and a value.
    Repeated(i16, Vec<Shape>),
    /// The parts in which a VARIANT is stored.
    Variant(Vec<Member>),
}

/// Returns the columns of a schema.
pub(super) fn members(root: &Type) -> Result<Vec<Member>> {
    Builder { next_leaf: 0 }.members(root, Levels::default())
}

/// Finds each field by its id if the file has ids, and else by its names. Delta's names may differ in case.
pub(super) fn find(members: &[Member], fields: &[Field]) -> Vec<Option<usize>> {
    let by_id: HashMap<_, _> =
        members.iter().zip(0..).filter_map(|(member, index)| Some((member.id?, index))).collect();
    let by_name: HashMap<_, _> = members.iter().map(|member| member.name.as_str()).zip(0..).collect();
    let claimed: HashSet<_> = fields.iter().map(Field::stored_name).collect();
    let unclaimed = members.iter().zip(0..).filter(|(member, _)| !claimed.contains(member.name.as_str()));
    let by_lowercase: HashMap<_, _> =
        unclaimed.map(|(member, index)| (member.name.to_lowercase(), index)).collect();
    let index = |field: &Field| match (field.id, &field.mapped_names) {
        (Some(id), _) if !by_id.is_empty() => by_id.get(&id).copied(),
        (_, Some(names)) => names.iter().find_map(|name| by_name.get(name.as_str())).copied(),
        _ => by_name
            .get(field.stored_name())
            .or_else(|| by_lowercase.get(&field.stored_name().to_lowercase()))
            .copied(),
    };
    fields.iter().map(index).collect()
}

impl Shape {
    pub(super) fn is_optional(&self) -> bool {
        self.defined > 0
    }

    pub(super) fn kind(&self, of_leaf: &dyn Fn(usize) -> String) -> String {
        let (name, parts): (_, Vec<_>) = match &self.form {
            Form::Leaf => return of_leaf(self.leaves.start),
            Form::Variant(_) => return VARIANT.to_owned(),
            Form::Struct(members, _) => (
                "struct",
                members
                    .iter()
                    .map(|member| format!("{}: {}", member.name, member.shape.kind(of_leaf)))
                    .collect(),
            ),
            Form::Repeated(_, parts) => (
                if parts.len() == 1 { "list" } else { "map" },
                parts.iter().map(|part| part.kind(of_leaf)).collect(),
            ),
        };
        format!("{name}<{}>", parts.join(", "))
    }

    /// Takes a struct for the parts of a VARIANT. Not all writers annotate it.
    pub(super) fn read_as_variant(&mut self) {
        if let Form::Struct(members, _) = &mut self.form {
            self.form = Form::Variant(std::mem::take(members));
        }
    }

    /// Gives nested fields the names that a table has for them, and hides those that it lacks.
    pub(super) fn fit(&mut self, field: &Field) {
        match &mut self.form {
            _ if field.kind == VARIANT => self.read_as_variant(),
            Form::Repeated(_, parts) => {
                parts.iter_mut().zip(&field.children).for_each(|(part, child)| part.fit(child));
            }
            Form::Struct(members, absent) if !field.children.is_empty() => {
                members.iter_mut().for_each(|member| member.is_hidden = true);
                for (index, child) in find(members, &field.children).into_iter().zip(&field.children) {
                    match index.map(|index| &mut members[index]) {
                        Some(member) => {
                            (member.name, member.is_hidden) = (child.name.clone(), false);
                            member.shape.fit(child);
                        }
                        None => absent.push(child.clone()),
                    }
                }
            }
            Form::Struct(..) | Form::Variant(_) | Form::Leaf => {}
        }
    }
}

#[derive(Clone, Copy, Default)]
struct Levels {
    definition: i16,
    repetition: i16,
    depth: usize,
}

impl Levels {
    fn within(self, field: &Type) -> Self {
        Self {
            definition: self.definition + i16::from(repetition(field) != Repetition::REQUIRED),
            repetition: self.repetition + i16::from(is_repeated(field)),
            depth: self.depth + 1,
        }
    }
}

fn repetition(field: &Type) -> Repetition {
    let info = field.get_basic_info();
    if info.has_repetition() { info.repetition() } else { Repetition::REQUIRED }
}

fn is_repeated(field: &Type) -> bool {
    repetition(field) == Repetition::REPEATED
}

struct Builder {
    next_leaf: usize,
}

impl Builder {
    fn members(&mut self, group: &Type, levels: Levels) -> Result<Vec<Member>> {
        if group.is_primitive() {
            return Err(damaged("its schema has no root"));
        }
        let names = distinct_names(group.get_fields().iter().map(|field| field.name().into()));
        let members = group.get_fields().iter().zip(names).map(|(field, name)| {
            let info = field.get_basic_info();
            let id = info.has_id().then(|| info.id());
            Ok(Member { name: name.into_owned(), id, shape: self.field(field, levels)?, is_hidden: false })
        });
        members.collect()
    }

    /// A repeated field that no list wraps is a list itself.
    fn field(&mut self, field: &Type, outer: Levels) -> Result<Shape> {
        let levels = outer.within(field);
        let shape = self.single(field, levels)?;
        if !is_repeated(field) {
            return Ok(shape);
        }
        Ok(Shape {
            leaves: shape.leaves.clone(),
            defined: outer.definition,
            form: Form::Repeated(levels.repetition, vec![shape]),
        })
    }

    /// Returns the shape of one occurrence of a field.
    fn single(&mut self, field: &Type, levels: Levels) -> Result<Shape> {
        use ConvertedType::{LIST, MAP, MAP_KEY_VALUE};
        if levels.depth > MAX_DEPTH {
            return Err(format!("its schema is nested more than {MAX_DEPTH} deep"));
        }
        let first = self.next_leaf;
        let form = if field.is_primitive() {
            self.next_leaf += 1;
            Form::Leaf
        } else {
            match (field.get_basic_info().converted_type(), field.get_fields()) {
                (_, []) => return Err(format!("its struct '{}' has no fields", field.name())),
                (LIST | MAP | MAP_KEY_VALUE, [item]) if is_repeated(item) => {
                    self.repeated(field, item, levels.within(item))?
                }
                _ if matches!(field.get_basic_info().logical_type_ref(), Some(LogicalType::Variant(_))) => {
                    Form::Variant(self.members(field, levels)?)
                }
                _ => Form::Struct(self.members(field, levels)?, Vec::new()),
            }
        };
        Ok(Shape { leaves: first..self.next_leaf, defined: levels.definition, form })
    }

    /// In the lists of old writers, the repeated field is the element, and does not wrap it.
    fn repeated(&mut self, outer: &Type, item: &Type, levels: Levels) -> Result<Form> {
        let is_map = outer.get_basic_info().converted_type() != ConvertedType::LIST;
        let has_old_name = item.name() == "array" || item.name().strip_suffix("_tuple") == Some(outer.name());
        let parts = match if item.is_group() { item.get_fields() } else { &[] } {
            [key, value] if is_map => vec![self.field(key, levels)?, self.field(value, levels)?],
            [element] if !has_old_name && !is_repeated(element) => vec![self.field(element, levels)?],
            _ => vec![self.single(item, levels)?],
        };
        Ok(Form::Repeated(levels.repetition, parts))
    }
}
