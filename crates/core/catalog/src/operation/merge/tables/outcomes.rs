//! What the store of tables made of the tables of a merge. The trees are merged by path, and these results are put on top.

use std::collections::BTreeMap;

use braid_tree::{Change, Side};
use braid_types::{COMBINED_KEY, Entry, Error, PathPattern, Result};

use crate::model::choices::Choices;
use crate::model::commit_text::CommitText;
use crate::model::table::literal_pattern;
use crate::ports::table_store::TableOutcome;

/// Maximum size of the paths that a commit names as combined.
const NAMED_BYTES: usize = 32 << 10;
/// Maximum number of reasons in an error.
const NAMED_REASONS: usize = 5;

/// The tables of a merge that were merged, and those that could not be.
#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    /// The tables with changes of both sides: paths of entries and of files of rows, and directories of Delta tables.
    combined: Vec<String>,
    /// The entries and logs whose conflicts the destination wins.
    kept: Vec<String>,
    changes: BTreeMap<String, Option<Entry>>,
    /// The reasons by table.
    refused: BTreeMap<String, String>,
}

impl Outcomes {
    /// Notes the outcome for a table, whose entry or log may have conflicts. Returns whether it was merged.
    pub(super) fn add(&mut self, table: &str, disputed: Option<&str>, outcome: TableOutcome) -> bool {
        let name = if table.is_empty() { "/" } else { table }.to_owned();
        match outcome {
            TableOutcome::Refused(reason) => {
                self.refused.insert(name, reason);
                false
            }
            TableOutcome::Merged { is_combined, changes } => {
                self.combined.extend(is_combined.then_some(name));
                self.kept.extend(disputed.map(str::to_owned));
                self.changes.extend(changes);
                true
            }
        }
    }

    /// Notes the entry of a file whose rows were merged. A trial may have none.
    pub(crate) fn add_file(&mut self, path: &str, entry: Option<Entry>) {
        let changes = Vec::from_iter(entry.map(|entry| (path.to_owned(), Some(entry))));
        self.add(path, Some(path), TableOutcome::Merged { is_combined: true, changes });
    }

    /// Forgets the tables in a directory.
    pub(super) fn forget(&mut self, directory: &str) {
        self.combined.retain(|table| !table.starts_with(directory));
        self.kept.retain(|path| !path.starts_with(directory));
        self.changes.retain(|path, _| !path.starts_with(directory));
        self.refused.retain(|table, _| !table.starts_with(directory));
    }

    /// Returns `choices`, and the destination for the conflicts of merged tables.
    pub(crate) fn choices(&self, choices: &Choices) -> Result<Choices> {
        let mut all = choices.as_slice().to_vec();
        for path in &self.kept {
            all.push((PathPattern::new(literal_pattern(path))?, Side::Dest));
        }
        Ok(Choices::new(all))
    }

    /// Returns the changes to make to the merged tree, in order.
    pub(crate) fn changes(&self) -> Vec<Change> {
        let change = |(path, entry): (&String, &Option<Entry>)| match entry {
            Some(entry) => Change::put(path.clone(), entry),
            None => Change::delete(path.clone()),
        };
        self.changes.iter().map(change).collect()
    }

    /// Names the combined tables in the text of the commit.
    pub(crate) fn note(&self, text: &mut CommitText) {
        let mut bytes = 0;
        let fits = |table: &&String| {
            bytes += table.len();
            bytes <= NAMED_BYTES
        };
        let named: Vec<_> = self.combined.iter().take_while(fits).collect();
        text.metadata.remove(COMBINED_KEY);
        if !named.is_empty() {
            text.metadata.insert(COMBINED_KEY.to_owned(), serde_json::json!(named).to_string());
        }
    }

    /// Adds to a conflict why tables were not combined, for those that `is_named`.
    pub(crate) fn explain(&self, error: &Error, is_named: impl Fn(&str) -> bool) -> Error {
        let named = self.refused.iter().filter(|(table, _)| is_named(table)).take(NAMED_REASONS);
        let message = named.fold(error.to_string(), |message, (table, reason)| {
            format!("{message}; table '{table}' is not combined: {reason}")
        });
        Error::new(error.code(), error.subject(), message)
    }
}
