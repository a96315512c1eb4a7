//! The rows of a row diff, and what its result means.

use braid_types::Error;

use crate::field::Field;
use crate::{ColumnDiff, RowDiff, proto};

/// A row on one side.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// Its cells, in the order of [`RowDiff::columns`]. `None` is null, or a column that the side lacks. A long cell is cut to the
    /// part around its first change, with `…` for the rest.
    pub cells: Vec<Option<String>>,
}

impl Row {
    /// Creates it from its cells.
    pub fn new(cells: Vec<Option<String>>) -> Self {
        Self { cells }
    }
}

impl Field for Row {
    type Wire = proto::Row;

    fn read(wire: proto::Row) -> Result<Self, Error> {
        Ok(Self::new(wire.cells.into_iter().map(|cell| cell.text).collect()))
    }

    fn write(self) -> proto::Row {
        proto::Row { cells: self.cells.into_iter().map(|text| proto::Cell { text }).collect() }
    }
}

impl RowDiff {
    /// Returns whether all was compared, and rows and columns are the same.
    pub fn is_same(&self) -> bool {
        !self.differs && self.not_compared.is_empty()
    }

    /// Returns whether the comparison found examples but counted no rows, so that its counts of 0 say nothing.
    pub fn is_uncounted(&self) -> bool {
        [self.added, self.removed, self.changed, self.unchanged] == [0; 4] && !self.examples.is_empty()
    }
}

impl ColumnDiff {
    /// Returns its latest name.
    pub fn name(&self) -> &str {
        self.after.as_ref().or(self.before.as_ref()).map_or("", |column| &column.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RowChange;

    #[test]
    fn only_examples_without_any_count_are_uncounted() {
        let example = RowChange::new(None, Row::new(Vec::new()), []);
        let diff = RowDiff { examples: vec![example], ..RowDiff::default() };
        assert!(diff.is_uncounted());
        assert!(!RowDiff { added: 1, ..diff.clone() }.is_uncounted());
        assert!(!RowDiff { unchanged: 1, ..diff }.is_uncounted());
        assert!(!RowDiff::default().is_uncounted());
    }
}
