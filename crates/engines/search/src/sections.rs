//! The stored form of an index: named, compressed sections. Rows are numbered in path order.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use prost::Message;

use crate::query::Test;

pub(crate) const PATHS: &str = "path";

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Sections {
    #[prost(uint32, tag = "1")]
    pub(crate) rows: u32,
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) first_path: Bytes,
    #[prost(bytes = "bytes", tag = "3")]
    pub(crate) last_path: Bytes,
    #[prost(btree_map = "string, bytes", tag = "4")]
    pub(crate) by_name: BTreeMap<String, Vec<u8>>,
}

/// Prefix-compressed paths: the length of the prefix shared with the previous path, then the rest.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Paths {
    #[prost(uint32, repeated, tag = "1")]
    shared: Vec<u32>,
    #[prost(uint32, repeated, tag = "2")]
    lengths: Vec<u32>,
    #[prost(bytes = "vec", tag = "3")]
    suffixes: Vec<u8>,
}

/// Delta-encoded numbers.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Numbers {
    #[prost(sint64, repeated, tag = "1")]
    deltas: Vec<i64>,
}

/// The terms of a field, each with its rows.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Postings {
    #[prost(string, tag = "1")]
    terms: String,
    #[prost(uint32, repeated, tag = "2")]
    lengths: Vec<u32>,
    #[prost(uint32, repeated, tag = "3")]
    counts: Vec<u32>,
    #[prost(message, required, tag = "4")]
    rows: Numbers,
}

impl Paths {
    pub(crate) fn push(&mut self, previous: &[u8], path: &[u8]) {
        let shared = previous.iter().zip(path).take_while(|(left, right)| left == right).count();
        self.shared.push(shared as u32);
        self.lengths.push((path.len() - shared) as u32);
        self.suffixes.extend(&path[shared..]);
    }

    /// Calls `visit` with each path and the item of its row.
    pub(crate) fn zip<T>(
        &self,
        items: impl IntoIterator<Item = T>,
        mut visit: impl FnMut(&[u8], T),
    ) -> Option<()> {
        let (mut path, mut rest) = (Vec::new(), &self.suffixes[..]);
        for ((shared, length), item) in self.shared.iter().zip(&self.lengths).zip(items) {
            path.truncate(*shared as usize);
            path.extend_from_slice(rest.split_off(..*length as usize)?);
            visit(&path, item);
        }
        Some(())
    }
}

impl Numbers {
    pub(crate) fn new(values: impl IntoIterator<Item = i64>) -> Self {
        let mut previous = 0;
        Self {
            deltas: values
                .into_iter()
                .map(|value| value.wrapping_sub(std::mem::replace(&mut previous, value)))
                .collect(),
        }
    }

    pub(crate) fn values(self) -> impl Iterator<Item = i64> {
        let mut sum = 0_i64;
        self.deltas.into_iter().map(move |delta| {
            sum = sum.wrapping_add(delta);
            sum
        })
    }
}

impl Postings {
    pub(crate) fn new(terms: HashMap<String, Vec<u32>>) -> Self {
        let mut terms: Vec<_> = terms.into_iter().collect();
        // Sort by first row, so that the row of a term that occurs in only one entry takes almost no space.
        terms.sort_unstable_by(|left, right| (left.1[0], &left.0).cmp(&(right.1[0], &right.0)));
        Self {
            terms: terms.iter().map(|(term, _)| term.as_str()).collect(),
            lengths: terms.iter().map(|(term, _)| term.len() as u32).collect(),
            counts: terms.iter().map(|(_, rows)| rows.len() as u32).collect(),
            rows: Numbers::new(terms.into_iter().flat_map(|(_, rows)| rows).map(i64::from)),
        }
    }

    /// Marks the rows of the terms that pass a test.
    pub(crate) fn mark(self, test: &Test, marks: &mut [bool]) -> Option<()> {
        let (mut rest, mut rows) = (self.terms.as_str(), self.rows.values());
        for (length, count) in self.lengths.into_iter().zip(self.counts) {
            let term;
            (term, rest) = rest.split_at_checked(length as usize)?;
            let mut chars = term.chars();
            let passes = test.passes(chars.next()?, chars.as_str());
            for row in rows.by_ref().take(count as usize) {
                *marks.get_mut(row as usize)? |= passes;
            }
        }
        Some(())
    }
}
