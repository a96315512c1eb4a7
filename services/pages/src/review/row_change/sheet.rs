//! Lays out the rows that differ, and the statistics of their columns.

use braid_preview::{Span, changed_words};
use braid_wire::{ColumnDiff, ColumnSummary, RowChange, RowDiff};

use super::is_shared;
use crate::format::number;

/// Maximum number of columns that are shown.
const COLUMNS: usize = 100;
/// In longer values, the changed words are marked.
const SHORT_BYTES: usize = 40;

pub(super) struct Sheet {
    pub(super) columns: Vec<Heading>,
    /// What happened to each row, and its cells.
    pub(super) rows: Vec<(&'static str, Vec<Cell>)>,
}

pub(super) struct Heading {
    pub(super) name: String,
    /// `key`, `added`, `removed` or nothing.
    pub(super) role: &'static str,
    /// The nulls, the minimum and the maximum.
    pub(super) statistics: [Cell; 3],
}

/// A value of `None` is null.
pub(super) enum Cell {
    /// The row has no such column, or the statistic is not known.
    Absent,
    Plain(Option<String>),
    Added(Option<String>),
    Removed(Option<String>),
    Changed(Option<String>, Option<String>),
    Respelled(Option<String>, Option<String>),
    Reworded(Vec<Span>, Vec<Span>),
}

impl Sheet {
    pub(super) fn of(diff: &RowDiff) -> Self {
        let mut shown: Vec<_> = diff.columns.iter().enumerate().collect();
        shown.sort_by_key(|(_, column)| {
            (
                !column.is_key,
                column.changed_cells == column.respelled_cells,
                column.changed_cells == 0,
                column.before == column.after,
            )
        });
        shown.truncate(COLUMNS);
        shown.sort_by_key(|(at, _)| *at);
        let row = |row: &RowChange| {
            let word = match (&row.before, &row.after) {
                (None, _) => "added",
                (_, None) => "removed",
                _ if row.changed.is_empty() => "kept",
                _ if row.changed.len() == row.respelled.len() => "respelled",
                _ => "changed",
            };
            (word, shown.iter().map(|(at, column)| cell(row, *at, column)).collect())
        };
        Self {
            columns: shown.iter().map(|(_, column)| heading(column)).collect(),
            rows: diff.examples.iter().map(row).collect(),
        }
    }
}

fn cell(row: &RowChange, at: usize, column: &ColumnDiff) -> Cell {
    let [old, new] = [(&row.before, &column.before), (&row.after, &column.after)]
        .map(|(row, column)| column.as_ref().and(row.as_ref())?.cells.get(at).cloned());
    let is_paired = row.before.is_some() && row.after.is_some();
    match (old, new) {
        (Some(old), Some(new)) if row.respelled.contains(&(at as u32)) => Cell::Respelled(old, new),
        (Some(old), Some(new)) if row.changed.contains(&(at as u32)) => changed(old, new),
        (None, Some(new)) if is_paired => Cell::Added(new),
        (Some(old), None) if is_paired => Cell::Removed(old),
        (old, new) => new.or(old).map_or(Cell::Absent, Cell::Plain),
    }
}

fn changed(old: Option<String>, new: Option<String>) -> Cell {
    match (old, new) {
        (Some(old), Some(new)) if old.len().min(new.len()) > SHORT_BYTES => {
            let [old, new] = changed_words(&old, &new);
            Cell::Reworded(old, new)
        }
        (old, new) => Cell::Changed(old, new),
    }
}

fn heading(column: &ColumnDiff) -> Heading {
    let statistic = |value: fn(&ColumnSummary) -> String| match [&column.before, &column.after]
        .map(|side| side.as_ref().map(value).filter(|text| !text.is_empty()))
    {
        [None, None] => Cell::Absent,
        [old, new] if old == new => Cell::Plain(new),
        [None, new] => Cell::Added(new),
        [old, None] => Cell::Removed(old),
        [old, new] => changed(old, new),
    };
    Heading {
        name: column.name().to_owned(),
        role: match column.before {
            _ if column.is_key => "key",
            _ if is_shared(&column) => "",
            None => "added",
            Some(_) => "removed",
        },
        statistics: [
            statistic(|side| side.nulls.map(number).unwrap_or_default()),
            statistic(|side| side.min.clone()),
            statistic(|side| side.max.clone()),
        ],
    }
}
