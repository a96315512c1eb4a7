//! Cells as they are written, and when their values are equal.

use std::borrow::Cow;

use crate::rows::VerbatimRow;
use crate::rows::json::{parse, parse_members};
use crate::value::{Hasher, Value};

#[derive(Clone, Copy)]
pub(super) struct WrittenCell<'a> {
    /// A cell of CSV with its quotation marks, or a member of JSON with its name.
    pub(super) bytes: &'a [u8],
    content: Content<'a>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Content<'a> {
    /// The version lacks the row, the column or the member.
    Absent,
    Plain(&'a [u8]),
    /// What is between the quotation marks.
    Quoted(&'a [u8]),
    Json(&'a [u8]),
}

impl<'a> WrittenCell<'a> {
    pub(super) const ABSENT: Self = Self { bytes: &[], content: Content::Absent };

    /// Takes a cell whose quotation marks the reader has checked.
    pub(super) fn of_csv(bytes: &'a [u8], quoting: bool) -> Self {
        let content = match bytes {
            [b'"', inner @ .., b'"'] if quoting => Content::Quoted(inner),
            _ => Content::Plain(bytes),
        };
        Self { bytes, content }
    }

    pub(super) fn is_absent(&self) -> bool {
        self.content == Content::Absent
    }

    /// Returns whether it is absent, empty or null.
    pub(super) fn is_void(&self) -> bool {
        matches!(
            self.content,
            Content::Absent | Content::Plain([]) | Content::Quoted([]) | Content::Json(b"null")
        )
    }

    /// In CSV, an absent cell equals an empty one. In JSON, it equals no value.
    pub(super) fn has_value_of(&self, other: &Self, hasher: &Hasher) -> bool {
        let hash = |json| parse(json).map(|value| hasher.variant(&value));
        match (self.content, other.content) {
            (own, others) if own == others => true,
            (Content::Json(own), Content::Json(others)) => hash(own) == hash(others),
            _ => self.text() == other.text(),
        }
    }

    /// Returns whether a side has given it a value that would be lost with its row or its column.
    pub(super) fn is_edit_of(&self, base: &Self, hasher: &Hasher) -> bool {
        !(self.is_void() && base.is_void() || self.has_value_of(base, hasher))
    }

    /// Returns the value of a cell of CSV, or the JSON of a member's value.
    pub(super) fn text(&self) -> Cow<'a, [u8]> {
        match self.content {
            Content::Absent => Cow::default(),
            Content::Quoted(inner) if inner.contains(&b'"') => {
                let mut is_second = true;
                let is_kept = |byte: &u8| {
                    is_second ^= *byte == b'"';
                    is_second
                };
                inner.iter().copied().filter(is_kept).collect()
            }
            Content::Plain(text) | Content::Quoted(text) | Content::Json(text) => text.into(),
        }
    }

    /// Returns a text that no other value has. A string of JSON keeps its quotation marks only if it could be taken for JSON.
    pub(super) fn key_text(&self) -> Cow<'a, [u8]> {
        match self.content {
            Content::Json(json) => match parse(json) {
                Some(Value::Text(text)) if parse(&text).is_none() => text,
                _ => json.into(),
            },
            _ => self.text(),
        }
    }

    pub(super) fn show(&self) -> Option<String> {
        Value::Text(self.text()).to_cell().filter(|_| !self.is_absent())
    }
}

/// A row in its cells.
#[derive(Default)]
pub(super) struct SplitRow<'a> {
    pub(super) cells: Vec<WrittenCell<'a>>,
    /// The remaining fields are for JSON only.
    pub(super) names: Vec<Cow<'a, str>>,
    /// What is before the first member, between the first two, and after the last.
    pub(super) opening: &'a [u8],
    pub(super) separator: Option<&'a [u8]>,
    pub(super) closing: &'a [u8],
}

impl<'a> SplitRow<'a> {
    pub(super) fn of_json(row: &'a VerbatimRow) -> Self {
        let line = row.body();
        let members = parse_members(line).unwrap_or_default();
        let (Some(first), Some(last)) = (members.first(), members.last()) else { return Self::default() };
        let cells = members.iter().map(|member| WrittenCell {
            bytes: &line[member.span.clone()],
            content: Content::Json(&line[member.value_start..member.span.end]),
        });
        Self {
            cells: cells.collect(),
            opening: &line[..first.span.start],
            separator: members.get(1).map(|second| &line[first.span.end..second.span.start]),
            closing: &line[last.span.end..],
            names: members.into_iter().map(|member| member.name).collect(),
        }
    }

    pub(super) fn cell_at(&self, place: Option<usize>) -> WrittenCell<'a> {
        place.and_then(|place| self.cells.get(place)).copied().unwrap_or(WrittenCell::ABSENT)
    }
}
