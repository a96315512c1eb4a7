//! Queries and their evaluation.

use std::cmp::Ordering;
use std::ops::Range;
use std::sync::Arc;

use braid_tree::EntryView;
use braid_types::Time;

use crate::terms::{NUMBER, TEXT, TIME, WORD, visit_entry, visit_words};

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
    fn prefix(&self) -> &str {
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
            time: Time::parse_time_or_date(&text),
            text,
        }
    }

    /// Compares a value with this operand. Text is compared as a number or a time if both sides parse as one.
    fn compare(&self, kind: char, value: &str) -> Option<Ordering> {
        match (kind, self.number, self.time) {
            (TEXT | NUMBER, Some(number), _) => {
                match self.integer.and_then(|integer| Some(value.parse::<i128>().ok()?.cmp(&integer))) {
                    None => finite(value)?.partial_cmp(&number),
                    exact => exact,
                }
            }
            (TEXT | TIME, _, Some(time)) => Some(Time::parse_time_or_date(value)?.cmp(&time)),
            (TEXT, ..) => Some(value.cmp(&self.text)),
            _ => None,
        }
    }
}

fn finite(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.is_finite())
}
