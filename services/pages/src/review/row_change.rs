//! The rows and cells in which two versions of a file, a folder or a table differ.

mod key;
mod sheet;

use askama::Template;
use braid_metadata::{Service, TablesRequests};
use braid_types::{Code, DiffMode, Error, RefExpression, Result};
use braid_wire::{ColumnDiff, ColumnSummary, DiffRows, RowDiff};
use futures::TryStreamExt;

use self::sheet::{Cell, Sheet};
use super::file_change::{NameChange, side};
use crate::format::{count_change, counted, number};
use crate::link::Link;
use crate::read_options;
use crate::visit::Visit;

/// Time for a comparison, in seconds. It then tells how far it has come.
const SECONDS: u32 = 20;
/// Number of rows that are shown of each kind of change: at first, and on request.
const EXAMPLES: u64 = 20;
const MORE_EXAMPLES: u64 = 500;
/// A comparison of versions of up to this size each is repeated with a guessed key.
const GUESS_BYTES: u64 = 8 << 20;
/// The most times that a comparison of that size reads a version. That stands in for the size of a folder or a table.
const READS: u64 = 6;

#[derive(Template)]
#[template(path = "row_change.html")]
pub(super) struct RowChange {
    diff: RowDiff,
    sheet: Sheet,
    is_key_guessed: bool,
    /// Where the form for the key leads, and this page without a key.
    action: Link,
    back: Link,
    /// This page with more rows.
    more: Option<Link>,
}

impl RowChange {
    /// `size` is that of the larger version of a file; `None` for a folder or a table. `is_direct` compares the two versions
    /// although the address is that of a merge.
    pub(super) async fn of(
        visit: &Visit,
        [old, new]: &[RefExpression; 2],
        size: Option<u64>,
        is_direct: bool,
    ) -> Result<Self> {
        let query = &visit.query;
        // No commit need have the base of a merge.
        let (old, mode) = match query.has("merge") && !is_direct {
            true => (side(visit, "old").await?, DiffMode::ThreeDot),
            false => (old.clone(), DiffMode::TwoDot),
        };
        let mut asked =
            DiffRows::new(visit.repository().clone(), old, new.clone(), mode, query.prefix("path")?);
        asked.key = query.all("key").map(str::to_owned).collect();
        asked.options = Some(read_options::parse(query)?);
        asked.examples = Some(if query.has("more") { MORE_EXAMPLES } else { EXAMPLES });
        asked.max_seconds = Some(SECONDS);
        let (mut diff, mut is_key_guessed) = (compare(visit, asked.clone()).await?, false);
        if !query.has("keyed")
            && size.unwrap_or(diff.bytes_read / (2 * READS)) <= GUESS_BYTES
            && covers_all_rows(&diff)
            && let Some(column) = key::guess(&diff)
        {
            asked.key = vec![column.to_owned()];
            if let Ok(keyed) = compare(visit, asked).await
                && keyed.changed > 0
                && keyed.not_compared == diff.not_compared
            {
                (diff, is_key_guessed) = (keyed, true);
            }
        }
        Ok(Self {
            sheet: Sheet::of(&diff),
            diff,
            is_key_guessed,
            action: visit.link("options"),
            back: visit.here_without(&["key", "keyed"]),
            more: (!query.has("more")).then(|| visit.here_without(&[]).with("more", 1)),
        })
    }

    fn differing(&self) -> u64 {
        self.diff.added + self.diff.changed + self.diff.removed
    }

    /// Returns the counts that are not 0, each with its word.
    fn counts(&self) -> Vec<(String, &'static str)> {
        let RowDiff { added, changed, removed, .. } = self.diff;
        let all = [(added, "added"), (changed, "changed"), (removed, "removed")];
        all.into_iter().filter(|(count, _)| *count > 0).map(|(count, word)| (number(count), word)).collect()
    }

    /// Returns the words for a comparison that counted no row as different.
    fn sameness(&self) -> &'static str {
        if self.diff.is_uncounted() {
            "Differences were not counted"
        } else if !self.diff.not_compared.is_empty() {
            "No difference in what was compared"
        } else if self.diff.columns.iter().all(|column| is_shared(&column)) {
            "Same rows"
        } else {
            "Same values in the columns that both versions have"
        }
    }

    fn totals(&self) -> String {
        let [old, new] =
            [&self.diff.before, &self.diff.after].map(|side| side.as_ref().map_or(0, |side| side.rows));
        let scope = match self.diff.skipped_files {
            _ if !self.diff.not_compared.is_empty() => "that were read",
            0 => "in all",
            _ => "in the files that differ",
        };
        format!("{} {scope}", count_change(old, new))
    }

    fn has_both_sides(&self) -> bool {
        self.diff.before.is_some() && self.diff.after.is_some()
    }

    fn column_changes(&self) -> Vec<NameChange> {
        let change = |column: &ColumnDiff| {
            let is_renamed = column.before.as_ref().is_some_and(|before| before.name != column.name());
            let describe = |side: &ColumnSummary| {
                if is_renamed { format!("{} {}", side.name, side.kind) } else { side.kind.clone() }
            };
            let [before, after] = [&column.before, &column.after].map(|side| side.as_ref().map(describe));
            (before != after).then(|| NameChange { name: column.name().to_owned(), before, after })
        };
        self.diff.columns.iter().filter_map(change).collect()
    }

    fn names(&self, is_named: fn(&&ColumnDiff) -> bool) -> String {
        self.diff.columns.iter().filter(is_named).map(ColumnDiff::name).collect::<Vec<_>>().join(", ")
    }

    fn order(&self) -> String {
        self.names(|column| column.after.is_some())
    }

    fn key(&self) -> String {
        self.names(|column| column.is_key)
    }

    fn key_choices(&self) -> impl Iterator<Item = &ColumnDiff> {
        self.diff.columns.iter().filter(is_shared).filter(|column| !column.name().is_empty())
    }

    /// Returns the counts of cells that are not 0, each with the name of its column.
    fn cells(&self, count: fn(&ColumnDiff) -> u64) -> Vec<(String, &str)> {
        let counted = self.diff.columns.iter().filter(|column| count(column) > 0);
        counted.map(|column| (number(count(column)), column.name())).collect()
    }

    fn edited_cells(&self) -> Vec<(String, &str)> {
        self.cells(|column| column.changed_cells - column.respelled_cells)
    }

    fn respelled_cells(&self) -> Vec<(String, &str)> {
        self.cells(|column| column.respelled_cells)
    }

    /// Returns sentences on the rows that differ only in spelling.
    fn respelled_rows(&self) -> Vec<String> {
        let all = [
            (self.diff.respelled, "Nothing but the spelling differs in", "changed row"),
            (self.diff.respelled_pairs, "The added rows include another spelling of", "removed row"),
        ];
        let found = all.into_iter().filter(|(count, ..)| *count > 0);
        found.map(|(count, start, noun)| format!("{start} {}.", counted(count, noun))).collect()
    }

    /// Returns a sentence if rows differ that are not shown.
    fn left_out(&self) -> Option<String> {
        let shown = self.diff.examples.len() as u64;
        (shown < self.differing()).then(|| {
            format!("This shows {} of the {} that differ.", number(shown), counted(self.differing(), "row"))
        })
    }
}

fn is_shared(column: &&ColumnDiff) -> bool {
    column.before.is_some() && column.after.is_some()
}

/// Returns whether the counts include each row that was read.
fn covers_all_rows(diff: &RowDiff) -> bool {
    let matched = diff.changed + diff.unchanged;
    let sides = [(&diff.before, diff.removed), (&diff.after, diff.added)];
    sides.into_iter().all(|(side, alone)| side.as_ref().is_none_or(|side| side.rows == matched + alone))
}

async fn compare(visit: &Visit, asked: DiffRows) -> Result<RowDiff> {
    let mut progress = visit.service.stream(Service::diff_rows, asked).await?;
    let mut result = None;
    while let Some(item) = progress.try_next().await? {
        result = item.result;
    }
    result.ok_or_else(|| Error::new(Code::Internal, "", "the comparison ended without a result"))
}
