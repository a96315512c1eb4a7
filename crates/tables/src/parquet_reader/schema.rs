//! The schema of a file, as a tree that says how columns become JSON.

use std::collections::HashSet;

use braid_types::Result;

use super::malformed;
use super::thrift::Struct;

/// Maximum nesting and number of fields. Parsed statistics repeat the table's schema, so they can be deep and wide.
const DEPTH: usize = 64;
const FIELDS: usize = 100_000;

// The fields of `SchemaElement`.
const TYPE: usize = 1;
const REPETITION: usize = 3;
const NAME: usize = 4;
const CHILDREN: usize = 5;
const CONVERTED_TYPE: usize = 6;
const LOGICAL_TYPE: usize = 10;

// The values of `FieldRepetitionType` and `ConvertedType`, and the fields of `LogicalType`.
const REQUIRED: usize = 0;
const REPEATED: usize = 2;
const CONVERTED_MAP: usize = 1;
const CONVERTED_MAP_KEY_VALUE: usize = 2;
const CONVERTED_LIST: usize = 3;
const LOGICAL_MAP: usize = 2;
const LOGICAL_LIST: usize = 3;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Levels {
    pub(crate) definition: u32,
    pub(crate) repetition: u32,
}

#[derive(Clone, Copy)]
pub(crate) struct Leaf {
    /// Its position among the columns of the file.
    pub(crate) index: usize,
    pub(crate) physical_type: usize,
    pub(crate) levels: Levels,
}

#[derive(Clone, Copy)]
pub(crate) enum Shape {
    Leaf(Leaf),
    Struct,
    /// A group that stands for its only child, as both groups around the elements of a list do.
    Wrapper,
    /// A group whose only child is a repeated pair.
    Map,
    /// A key and a value.
    Pair,
}

pub(crate) struct Field {
    pub(crate) name: String,
    /// The levels at which it is present.
    pub(crate) levels: Levels,
    pub(crate) is_repeated: bool,
    pub(crate) shape: Shape,
    pub(crate) children: Vec<Field>,
    /// The number of leaves under it.
    pub(crate) width: usize,
}

type Elements<'a> = &'a mut dyn ExactSizeIterator<Item = Result<Struct>>;

struct Parser<'a> {
    elements: Elements<'a>,
    leaves: usize,
}

impl Field {
    /// Returns the root of a schema.
    pub(crate) fn parse(elements: Elements<'_>) -> Result<Self> {
        if elements.len() > FIELDS {
            return Err(malformed(format_args!("has more than {FIELDS} fields")));
        }
        Parser { elements, leaves: 0 }.field(Levels::default(), 0)
    }

    /// Keeps the children that `keep` accepts and leaves with a column. The field becomes a struct.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&mut Self) -> bool) {
        self.children.retain_mut(|child| keep(child) && child.width > 0);
        self.width = self.children.iter().map(|child| child.width).sum();
        self.shape = Shape::Struct;
    }

    pub(crate) fn leaves(&self) -> Vec<Leaf> {
        match self.shape {
            Shape::Leaf(leaf) => vec![leaf],
            _ => self.children.iter().flat_map(Self::leaves).collect(),
        }
    }

    /// Makes a group a map or a list, if its element says that it is one.
    fn annotate(&mut self, element: &Struct) -> Result<()> {
        let [entry @ Self { is_repeated: true, .. }] = &mut self.children[..] else { return Ok(()) };
        let converted = element.optional_number(CONVERTED_TYPE)?;
        let logical = element.child(LOGICAL_TYPE).unwrap_or_default();
        if matches!(converted, Some(CONVERTED_MAP | CONVERTED_MAP_KEY_VALUE)) || logical.has(LOGICAL_MAP) {
            (self.shape, entry.shape) = (Shape::Map, Shape::Pair);
            if entry.children.len() != 2 {
                return Err(malformed("has a map without keys and values"));
            }
        } else if converted == Some(CONVERTED_LIST) || logical.has(LOGICAL_LIST) {
            self.shape = Shape::Wrapper;
            // In the legacy form of a list, the repeated field is the element itself.
            if entry.children.len() == 1 && entry.name != "array" {
                entry.shape = Shape::Wrapper;
            }
        }
        Ok(())
    }
}

impl Parser<'_> {
    fn field(&mut self, parent: Levels, depth: usize) -> Result<Field> {
        if depth > DEPTH {
            return Err(malformed(format_args!("has fields that are nested more than {DEPTH} deep")));
        }
        let element = self.elements.next().ok_or_else(|| malformed("has an incomplete schema"))??;
        let repetition = if depth == 0 { REQUIRED } else { element.number(REPETITION)? };
        let is_repeated = repetition == REPEATED;
        let levels = Levels {
            definition: parent.definition + u32::from(repetition != REQUIRED),
            repetition: parent.repetition + u32::from(is_repeated),
        };
        let name = String::from_utf8_lossy(&element.binary(NAME)?).into_owned();
        let children = (0..element.optional_number(CHILDREN)?.unwrap_or(0))
            .map(|_| self.field(levels, depth + 1))
            .collect::<Result<Vec<_>>>()?;
        if children.iter().map(|child| &child.name).collect::<HashSet<_>>().len() < children.len() {
            return Err(malformed("has two fields with the same name"));
        }
        let mut field = Field { name, levels, is_repeated, shape: Shape::Struct, children, width: 1 };
        if field.children.is_empty() && element.has(TYPE) {
            field.shape =
                Shape::Leaf(Leaf { index: self.leaves, physical_type: element.number(TYPE)?, levels });
            self.leaves += 1;
        } else {
            field.retain(|_| true);
            field.annotate(&element)?;
        }
        Ok(field)
    }
}
