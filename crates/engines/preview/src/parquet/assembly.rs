//! Puts nested values together from the levels of their leaves.

use std::borrow::Cow;

use super::leaf::Leaf;
use super::shape::{Form, Member, Shape};
use super::variant;
use crate::value::Value;

/// A cursor over the batches of all leaves of one column.
pub(super) struct Assembly<'a> {
    first_leaf: usize,
    cursors: Vec<Cursor<'a>>,
    /// Whether it has given a value of which a part could not be decoded.
    pub(super) has_undecoded: bool,
}

struct Cursor<'a> {
    leaf: &'a dyn Leaf,
    entry: usize,
    value: usize,
}

impl<'a> Assembly<'a> {
    pub(super) fn new(column: &Shape, leaves: &'a [Box<dyn Leaf>]) -> Self {
        let cursors = leaves.iter().map(|leaf| Cursor { leaf: leaf.as_ref(), entry: 0, value: 0 }).collect();
        Self { first_leaf: column.leaves.start, cursors, has_undecoded: false }
    }

    pub(super) fn is_done(&self) -> bool {
        self.cursors.iter().all(|cursor| {
            cursor.leaf.levels(cursor.entry).is_none() && cursor.leaf.value(cursor.value).is_none()
        })
    }

    /// Returns the next value; `None` if the leaves contradict each other.
    pub(super) fn read(&mut self, shape: &'a Shape) -> Option<Value<'a>> {
        if self.levels(shape)?.0 < shape.defined {
            self.pass(shape);
            return Some(Value::Null);
        }
        match &shape.form {
            Form::Leaf => {
                let cursor = &mut self.cursors[shape.leaves.start - self.first_leaf];
                (cursor.entry, cursor.value) = (cursor.entry + 1, cursor.value + 1);
                cursor.leaf.value(cursor.value - 1)
            }
            Form::Struct(members, absent) => {
                let mut fields = self.members(members)?;
                for field in absent {
                    fields.push((
                        field.name.as_str().into(),
                        self.noted(Value::literal(&field.default, field)),
                    ));
                }
                Some(Value::Struct(fields))
            }
            Form::Variant(parts) => {
                let group = self.members(parts)?;
                Some(self.noted(variant::decode(group)))
            }
            Form::Repeated(level, parts) => match &parts[..] {
                [key, value] => self
                    .items(shape, *level, |this| Some([this.read(key)?, this.read(value)?]))
                    .map(Value::Map),
                _ => self.items(shape, *level, |this| this.read(&parts[0])).map(Value::List),
            },
        }
    }

    fn members(&mut self, members: &'a [Member]) -> Option<Vec<(Cow<'a, str>, Value<'a>)>> {
        let mut fields = Vec::with_capacity(members.len());
        for member in members {
            let had_undecoded = self.has_undecoded;
            let value = self.read(&member.shape)?;
            if member.is_hidden {
                self.has_undecoded = had_undecoded;
            } else {
                fields.push((member.name.as_str().into(), value));
            }
        }
        Some(fields)
    }

    fn noted(&mut self, value: Value<'a>) -> Value<'a> {
        self.has_undecoded |= value.is_undecoded();
        value
    }

    fn items<T>(
        &mut self,
        shape: &Shape,
        level: i16,
        item: impl Fn(&mut Self) -> Option<T>,
    ) -> Option<Vec<T>> {
        if self.levels(shape)?.0 == shape.defined {
            self.pass(shape);
            return Some(Vec::new());
        }
        let mut items = vec![item(self)?];
        while self.levels(shape).is_some_and(|(_, repetition)| repetition == level) {
            items.push(item(self)?);
        }
        Some(items)
    }

    /// Returns the definition level and the repetition level of the next value.
    pub(super) fn levels(&self, shape: &Shape) -> Option<(i16, i16)> {
        let cursor = &self.cursors[shape.leaves.start - self.first_leaf];
        cursor.leaf.levels(cursor.entry)
    }

    /// Passes the one entry that each leaf has for a null or an empty list.
    fn pass(&mut self, shape: &Shape) {
        shape.leaves.clone().for_each(|leaf| self.cursors[leaf - self.first_leaf].entry += 1);
    }
}
