//! A collector that counts all matches and keeps one page of them.

use std::collections::BinaryHeap;

use braid_tree::EntryView;
use braid_types::{Result, SearchOrder};

use crate::query::Column;
use crate::searched_rows::Matches;

/// A match. Hits are sorted in result order.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hit {
    /// The sort key.
    pub rank: i64,
    /// Its path.
    pub path: Vec<u8>,
}

/// The first matches after a given hit.
pub struct Results {
    order: SearchOrder,
    after: Option<Hit>,
    limit: usize,
    kept: BinaryHeap<Hit>,
    total: u64,
}

impl Results {
    /// Creates a collector that keeps at most `limit` hits.
    pub fn new(order: SearchOrder, after: Option<Hit>, limit: usize) -> Self {
        Self { order, after, limit, kept: BinaryHeap::new(), total: 0 }
    }

    /// Adds one match.
    pub fn add_entry(&mut self, path: &[u8], entry: &EntryView<'_>) {
        self.total += 1;
        self.offer(self.column().map_or(0, |column| self.rank(column.of(entry))), path);
    }

    /// Adds the matches of a range. Its paths are decompressed only if one of them can be kept.
    pub fn add_range(&mut self, matches: &Matches) -> Result<()> {
        let (Matches { index, marks, .. }, first, last) =
            (matches, matches.first_path(), matches.last_path());
        let count = marks.iter().filter(|mark| **mark).count();
        self.total += count as u64;
        let ranks: Vec<i64> = match self.column() {
            _ if count == 0 => return Ok(()),
            Some(column) => index.column(column)?.map(|value| self.rank(value)).collect(),
            None if !self.has_room(0, &first) => return Ok(()),
            None => vec![0; marks.len()],
        };
        let rows = || ranks.iter().zip(marks);
        if !rows().any(|(rank, mark)| {
            *mark
                && self.has_room(*rank, &first)
                && last.as_ref().is_none_or(|last| self.is_after(*rank, last))
        }) {
            return Ok(());
        }
        matches.zip_paths(rows(), |path, (rank, mark)| {
            if *mark {
                self.offer(*rank, path);
            }
        })
    }

    /// Returns whether a hit would be on the page.
    pub fn has_room(&self, rank: i64, path: &[u8]) -> bool {
        self.kept.len() < self.limit
            || self.kept.peek().is_some_and(|last| (rank, path) < (last.rank, &last.path))
    }

    /// Returns the hits in order, and the total number of matches.
    pub fn finish(self) -> (Vec<Hit>, u64) {
        (self.kept.into_sorted_vec(), self.total)
    }

    fn is_after(&self, rank: i64, path: &[u8]) -> bool {
        self.after.as_ref().is_none_or(|after| (rank, path) > (after.rank, &after.path))
    }

    fn offer(&mut self, rank: i64, path: &[u8]) {
        if self.has_room(rank, path) && self.is_after(rank, path) {
            self.kept.push(Hit { rank, path: path.to_vec() });
        }
        if self.kept.len() > self.limit {
            self.kept.pop();
        }
    }

    fn column(&self) -> Option<Column> {
        match self.order {
            SearchOrder::Path => None,
            SearchOrder::Smallest | SearchOrder::Largest => Some(Column::Size),
            SearchOrder::Oldest | SearchOrder::Newest => Some(Column::Time),
        }
    }

    fn rank(&self, value: i64) -> i64 {
        if matches!(self.order, SearchOrder::Largest | SearchOrder::Newest) { !value } else { value }
    }
}
