//! Queries and their evaluation.

use std::cmp::Ordering;
use std::ops::Range;
use std::sync::Arc;

use braid_tree::EntryView;
use braid_types::{Time, parse_size};

use crate::fragment::Fragment;
use crate::terms::{NUMBER, TEXT, TIME, WORD, composed, visit_entry, visit_words};

pub(crate) const DAY_SECONDS: i64 = 24 * 3600;

/// A parsed query. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Query {
    pub(crate) text: Arc<str>,
    pub(crate) root: Arc<Node>,
}

#[derive(Debug, Clone)]
pub(crate) enum Node {
    All(Vec<Node>),
    Any(Vec<Node>),
    Not(Box<Node>),
    PathPrefix(String),
    /// The column's value is in the interval.
    Between(Column, Range<i128>),
    /// Some term of the field passes the test.
    Term(String, Test),
    /// Some word of the path in its composed form passes the test. An index has the words as they are stored.
    ComposedWord(Test),
    Fragment(Fragment),
}

/// A number that every entry has.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Column {
    Size,
    /// In Unix seconds.
    Time,
}

#[derive(Debug, Clone)]
pub(crate) enum Test {
    Prefix(String),
    Equal(Operand),
    Compare(fn(Ordering) -> bool, Operand),
}

/// A value in a query, parsed as each type that it is valid for.
#[derive(Debug, Clone)]
pub(crate) struct Operand {
    text: String,
    integer: Option<i128>,
    number: Option<f64>,
    /// Bytes, if it has a unit such as `MB`.
    size: Option<u64>,
    time: Option<Time>,
}

impl Query {
    /// Returns the query as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns whether an object matches.
    pub fn matches(&self, path: &[u8], entry: &EntryView<'_>) -> bool {
        self.root.matches(path, entry)
    }

    /// Returns the query restricted to paths with a prefix.
    #[must_use]
    pub fn under(&self, prefix: &str) -> Self {
        Self {
            text: Arc::clone(&self.text),
            root: Arc::new(Node::All(vec![Node::PathPrefix(prefix.to_owned()), Node::clone(&self.root)])),
        }
    }

    /// Returns a prefix of all matching paths.
    pub fn prefix(&self) -> &str {
        self.root.prefix()
    }
}

impl PartialEq for Query {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Query {}

impl Node {
    pub(crate) fn prefix(&self) -> &str {
        match self {
            Self::PathPrefix(prefix) => prefix,
            Self::All(nodes) => {
                nodes.iter().map(Self::prefix).max_by_key(|prefix| prefix.len()).unwrap_or_default()
            }
            _ => "",
        }
    }

    fn matches(&self, path: &[u8], entry: &EntryView<'_>) -> bool {
        match self {
            Self::All(nodes) => nodes.iter().all(|node| node.matches(path, entry)),
            Self::Any(nodes) => nodes.iter().any(|node| node.matches(path, entry)),
            Self::Not(node) => !node.matches(path, entry),
            Self::PathPrefix(prefix) => path.starts_with(prefix.as_bytes()),
            Self::Between(column, interval) => interval.contains(&column.of(entry).into()),
            Self::ComposedWord(test) => has_composed_word(path, test),
            Self::Fragment(fragment) => fragment.is_in(path),
            Self::Term(wanted, test) if wanted == WORD => has_word(path, test),
            Self::Term(wanted, test) => {
                let mut is_found = false;
                visit_entry(entry, &mut |field, kind, value| {
                    is_found |= field == wanted && test.passes(kind, value);
                });
                is_found
            }
        }
    }
}

/// Returns whether a word of `path` passes the test.
pub(crate) fn has_word(path: &[u8], test: &Test) -> bool {
    let mut is_found = false;
    visit_words(path, &mut |_, kind, word| is_found |= test.passes(kind, word));
    is_found
}

/// As [`has_word`], for the path in its composed form.
pub(crate) fn has_composed_word(path: &[u8], test: &Test) -> bool {
    has_word(composed(&String::from_utf8_lossy(path)).as_bytes(), test)
}

impl Column {
    pub(crate) const ALL: [Self; 2] = [Self::Size, Self::Time];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Size => "size",
            Self::Time => "time",
        }
    }

    pub(crate) fn of(self, entry: &EntryView<'_>) -> i64 {
        match self {
            Self::Size => entry.size.cast_signed(),
            Self::Time => entry.mtime.seconds,
        }
    }
}

impl Test {
    pub(crate) fn passes(&self, kind: char, value: &str) -> bool {
        match (self, kind) {
            (Self::Prefix(prefix), _) => value.starts_with(prefix),
            (Self::Equal(operand), TEXT) => value == operand.text,
            (Self::Equal(operand), _) => operand.compare(kind, value).is_some_and(Ordering::is_eq),
            (Self::Compare(accepts, operand), _) => operand.compare(kind, value).is_some_and(accepts),
        }
    }
}

impl Operand {
    pub(crate) fn new(text: String) -> Self {
        Self {
            integer: text.parse().ok(),
            number: finite(&text),
            size: size_with_unit(&text),
            time: Time::parse_time_or_date(&text),
            text,
        }
    }

    /// Compares a value with this operand. Text is compared as a number, a size or a time if both sides parse as one.
    fn compare(&self, kind: char, value: &str) -> Option<Ordering> {
        match (kind, self.number, self.size, self.time) {
            (TEXT | NUMBER, Some(number), ..) => {
                match self.integer.and_then(|integer| Some(value.parse::<i128>().ok()?.cmp(&integer))) {
                    None => finite(value)?.partial_cmp(&number),
                    exact => exact,
                }
            }
            (NUMBER, _, Some(size), _) => finite(value)?.partial_cmp(&(size as f64)),
            (TEXT, _, Some(size), _) => Some(parse_size(value)?.cmp(&size)),
            (TEXT | TIME, _, _, Some(time)) => {
                let value = Time::parse_time_or_date(value)?;
                let day = |time: Time| time.seconds.div_euclid(DAY_SECONDS);
                Some(if is_date(&self.text) { day(value).cmp(&day(time)) } else { value.cmp(&time) })
            }
            (TEXT, ..) => Some(value.cmp(&self.text)),
            _ => None,
        }
    }

    /// Returns whether it is a number, a size or a time.
    pub(crate) fn is_typed(&self) -> bool {
        self.number.is_some() || self.size.is_some() || self.time.is_some()
    }
}

/// Returns whether a valid time is only a date, which stands for its whole day in UTC.
pub(crate) fn is_date(time: &str) -> bool {
    time.len() == "2026-01-31".len()
}

/// Parses a size that names bytes. For an attribute, `5m` could be minutes or metres.
fn size_with_unit(text: &str) -> Option<u64> {
    parse_size(text).filter(|_| text.contains(['b', 'B']))
}

fn finite(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.is_finite())
}
