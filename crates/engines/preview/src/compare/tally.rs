//! Counts changed cells by how they changed, and keeps the pairs of rows that are most worth showing.

use std::collections::BTreeMap;

use super::matching::Pair;
use crate::row_diff::ColumnDiff;
use crate::sentences::{Sentences, counted};
use crate::spelling::{Conventions, Verdict};

/// A pair of rows has the rank of its most important change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Edited,
    Lossy,
    Respelled,
}

/// The cells of one column that have one verdict.
struct Finding {
    cells: u64,
    /// The texts of one of them.
    example: [String; 2],
}

#[derive(Default)]
pub(super) struct Tally {
    /// For each column, the number of its edited cells.
    edits: Vec<u64>,
    /// For each column.
    pub(super) conventions: Vec<Conventions>,
    /// By column and verdict, the other changed cells.
    findings: BTreeMap<(usize, Verdict), Finding>,
    /// The number of pairs that differ only in spelling.
    pub(super) respelled: u64,
    /// The first pairs by rank, each with the columns in which it differs only in spelling.
    pub(super) first: BTreeMap<(Rank, Pair), Vec<usize>>,
    limit: usize,
    /// Of the current pairs: their ranks, and the pair and the column of each respelled cell.
    ranks: Vec<Rank>,
    respelled_cells: Vec<(u32, u32)>,
}

impl Tally {
    pub(super) fn new(columns: usize, limit: usize) -> Self {
        Self {
            edits: vec![0; columns],
            conventions: vec![Conventions::default(); columns],
            limit,
            ..Self::default()
        }
    }

    /// Starts on a number of pairs. Until [`Self::finish`], a row is an index among them.
    pub(super) fn begin(&mut self, pairs: usize) {
        self.ranks = vec![Rank::Respelled; pairs];
    }

    pub(super) fn add_edit(&mut self, column: usize, row: u32) {
        self.edits[column] += 1;
        self.ranks[row as usize] = Rank::Edited;
    }

    /// Adds a cell that is respelled or lossy.
    pub(super) fn add(&mut self, column: usize, row: u32, verdict: Verdict, texts: [&str; 2]) {
        let first = || Finding { cells: 0, example: texts.map(str::to_owned) };
        self.findings.entry((column, verdict)).or_insert_with(first).cells += 1;
        if verdict == Verdict::Respelled {
            self.respelled_cells.push((row, column as u32));
        } else {
            self.ranks[row as usize] = self.ranks[row as usize].min(Rank::Lossy);
        }
    }

    pub(super) fn finish(&mut self, pairs: &[Pair]) {
        for (rank, pair) in self.ranks.iter().zip(pairs) {
            self.respelled += u64::from(*rank == Rank::Respelled);
            if self.first.len() < self.limit
                || self.first.last_key_value().is_some_and(|(last, _)| (*rank, *pair) < *last)
            {
                self.first.insert((*rank, *pair), Vec::new());
            }
            if self.first.len() > self.limit {
                self.first.pop_last();
            }
        }
        for (row, column) in std::mem::take(&mut self.respelled_cells) {
            if let Some(columns) = self.first.get_mut(&(self.ranks[row as usize], pairs[row as usize])) {
                columns.push(column as usize);
            }
        }
    }

    /// Sets the counts of cells.
    pub(super) fn describe(&self, columns: &mut [ColumnDiff]) {
        columns.iter_mut().zip(&self.edits).for_each(|(column, edits)| column.changed_cells = *edits);
        for ((column, verdict), Finding { cells, .. }) in &self.findings {
            columns[*column].changed_cells += cells;
            if *verdict == Verdict::Respelled {
                columns[*column].respelled_cells = *cells;
            }
        }
    }

    /// Returns a sentence for each kind of loss in each column.
    pub(super) fn losses(&self, columns: &[ColumnDiff]) -> Vec<String> {
        self.sentences(columns, |verdict, cells, example| match verdict {
            Verdict::Lossy(loss) => {
                Some(format!("In {cells}, {}, as in {example}. That is more than spelling.", loss.clause()))
            }
            _ => None,
        })
    }

    /// Returns a sentence for each column with respelled cells, if the pairs are of removed and added rows.
    pub(super) fn spellings(&self, columns: &[ColumnDiff]) -> Vec<String> {
        self.sentences(columns, |verdict, cells, example| {
            (verdict == Verdict::Respelled).then(|| {
                format!(
                    "Between removed and added rows, only the spelling differs in {cells}, as in {example}."
                )
            })
        })
    }

    fn sentences(
        &self,
        columns: &[ColumnDiff],
        write: fn(Verdict, &str, &str) -> Option<String>,
    ) -> Vec<String> {
        let mut sentences = Sentences::default();
        for ((column, verdict), Finding { cells, example: [old, new] }) in &self.findings {
            let cells = format!("{} of '{}'", counted(*cells, "cell"), columns[*column].name());
            if let Some(sentence) = write(*verdict, &cells, &format!("'{old}' and '{new}'")) {
                sentences.add(&sentence);
            }
        }
        sentences.to_vec()
    }
}
