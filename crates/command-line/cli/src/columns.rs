//! Lists with columns. A terminal gets a table with headings and short commit ids. A pipe or a file gets only
//! the rows, with whole ids, because scripts read them.

use std::fmt;

use crate::text::{Plain, ShortId};

const GAP: &str = "  ";

/// The number of rows that a table waits for before it prints them, so that they can be aligned.
const ALIGNED_ROWS: usize = 100;

/// An item of a list.
pub(crate) trait TableRow {
    /// Returns the same columns for every item. A cell that does not apply is empty.
    fn list_cells(&self) -> Vec<TableCell>;

    /// Returns the item as a line without a table, which leaves out the empty cells.
    fn format_line(&self) -> String {
        let mut cells = self.list_cells();
        cells.retain(|cell| !cell.text.is_empty());
        let last = cells.len().saturating_sub(1);
        let texts = cells.iter().enumerate().map(|(index, cell)| {
            let text = cell.label.map_or_else(|| cell.text.clone(), |label| format!("{label} {}", cell.text));
            cell.pad(&text, if index == last { 0 } else { cell.line_width })
        });
        texts.collect::<Vec<_>>().join(GAP)
    }
}

/// A value and the column that it belongs to.
pub(crate) struct TableCell {
    heading: &'static str,
    text: String,
    /// The words that explain the value where there is no heading.
    label: Option<&'static str>,
    /// The least width outside of a table, where no row waits for the others.
    line_width: usize,
    is_right_aligned: bool,
    is_commit_id: bool,
}

impl TableCell {
    pub(crate) fn new(heading: &'static str, value: impl fmt::Display) -> Self {
        let text = Plain(&value.to_string()).to_string();
        Self { heading, text, label: None, line_width: 0, is_right_aligned: false, is_commit_id: false }
    }

    pub(crate) fn optional(heading: &'static str, value: Option<impl fmt::Display>) -> Self {
        Self::new(heading, value.map(|value| value.to_string()).unwrap_or_default())
    }

    pub(crate) fn of_commit(id: &str) -> Self {
        Self { is_commit_id: true, ..Self::new("COMMIT", id) }
    }

    pub(crate) fn labelled(self, label: &'static str) -> Self {
        Self { label: Some(label), ..self }
    }

    pub(crate) fn padded(self, line_width: usize) -> Self {
        Self { line_width, ..self }
    }

    pub(crate) fn right_aligned(self, line_width: usize) -> Self {
        Self { line_width, is_right_aligned: true, ..self }
    }

    fn pad(&self, text: &str, width: usize) -> String {
        // Not the width of `format!`, which panics above 65,535.
        let spaces = " ".repeat(width.saturating_sub(text.chars().count()));
        if self.is_right_aligned { format!("{spaces}{text}") } else { format!("{text}{spaces}") }
    }
}

/// The table of one command. Its columns only ever grow, and one without any value is not shown.
#[derive(Default)]
pub(crate) struct TextTable {
    waiting: Vec<Vec<TableCell>>,
    widths: Vec<usize>,
}

impl TextTable {
    pub(crate) fn add(&mut self, row: &impl TableRow) {
        let mut cells = row.list_cells();
        for cell in cells.iter_mut().filter(|cell| cell.is_commit_id) {
            cell.text = ShortId(&cell.text).to_string();
        }
        self.waiting.push(cells);
    }

    pub(crate) fn is_full(&self) -> bool {
        self.waiting.len() >= ALIGNED_ROWS
    }

    /// Returns the lines of the waiting rows. Headings come before them if they have a new column.
    pub(crate) fn take_lines(&mut self) -> String {
        let rows = std::mem::take(&mut self.waiting);
        let Some(first) = rows.first() else { return String::new() };
        let has_new_column = self.widen(&rows);
        let headings = has_new_column.then(|| self.align(first, |cell| cell.heading));
        headings.into_iter().chain(rows.iter().map(|row| self.align(row, |cell| &cell.text))).collect()
    }

    /// Returns whether a column has got its first value.
    fn widen(&mut self, rows: &[Vec<TableCell>]) -> bool {
        let mut has_new_column = false;
        for row in rows {
            self.widths.resize(row.len(), 0);
            for (width, cell) in self.widths.iter_mut().zip(row).filter(|(_, cell)| !cell.text.is_empty()) {
                has_new_column |= *width == 0;
                *width = (*width).max(cell.heading.len()).max(cell.text.chars().count());
            }
        }
        has_new_column
    }

    fn align(&self, row: &[TableCell], text_of: fn(&TableCell) -> &str) -> String {
        let shown = row.iter().zip(&self.widths).filter(|(_, width)| **width > 0);
        let texts: Vec<_> = shown.map(|(cell, width)| cell.pad(text_of(cell), *width)).collect();
        format!("{}\n", texts.join(GAP).trim_end_matches(' '))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Sample(&'static str, u64, Option<&'static str>);

    impl TableRow for Sample {
        fn list_cells(&self) -> Vec<TableCell> {
            vec![
                TableCell::new("NAME", self.0).padded(3),
                TableCell::new("SIZE", self.1).right_aligned(2),
                TableCell::optional("ZONE", self.2).labelled("zone"),
            ]
        }
    }

    fn print(table: &mut TextTable, rows: &[Sample]) -> String {
        for row in rows {
            table.add(row);
        }
        table.take_lines()
    }

    #[test]
    fn a_table_aligns_its_rows_below_headings() {
        let rows = [Sample("a", 123_456, None), Sample("é\tb c", 7, Some("north"))];
        let expected = "NAME      SIZE  ZONE\na       123456\né\\tb c       7  north\n";
        assert_eq!(print(&mut TextTable::default(), &rows), expected);
    }

    #[test]
    fn headings_are_repeated_only_for_a_new_column() {
        let mut table = TextTable::default();
        assert_eq!(print(&mut table, &[]), "");
        assert_eq!(print(&mut table, &[Sample("longer", 1, None)]), "NAME    SIZE\nlonger     1\n");
        assert_eq!(print(&mut table, &[Sample("b", 2, None)]), "b          2\n");
        assert_eq!(print(&mut table, &[Sample("c", 3, Some("z"))]), "NAME    SIZE  ZONE\nc          3  z\n");
    }

    #[test]
    fn a_long_list_is_printed_in_parts() {
        let mut table = TextTable::default();
        for count in 1..=ALIGNED_ROWS {
            table.add(&Sample("a", 1, None));
            assert_eq!(table.is_full(), count == ALIGNED_ROWS);
        }
        assert_eq!(table.take_lines().lines().count(), ALIGNED_ROWS + 1);
        assert!(!table.is_full());
    }

    #[test]
    fn a_line_has_labels_in_place_of_headings() {
        assert_eq!(Sample("a", 1, Some("north")).format_line(), "a     1  zone north");
        assert_eq!(Sample("a\n", 10, None).format_line(), "a\\n  10");
    }
}
