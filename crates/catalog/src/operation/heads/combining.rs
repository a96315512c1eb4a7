//! Combining the appends that both sides of a merge made to a table.
//!
//! The [`TableStore`] decides whether that is safe, and writes the result. The merge then keeps the destination's entry or log,
//! and puts the result on top.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::{Change, Side};
use braid_types::integrity::StorageHistory;
use braid_types::{COMBINED_KEY, Code, Entry, Error, PathPattern, Result, TABLES_KEY};

use crate::choices::Choices;
use crate::commit_text::CommitText;
use crate::context::Context;
use crate::load::load_metadata;
use crate::path_set::PathSet;
use crate::record::RepositoryRecord;
use crate::storage::Folder;
use crate::table::{Table, literal_pattern};
use crate::table_store::{Combination, MergedTree, TABLE_ENTRIES, TableMerge, TableStore};
use crate::view::Reads;

/// Maximum size of the paths that a commit names as combined.
const NAMED_BYTES: usize = 32 << 10;
/// Maximum number of reasons in an error.
const NAMED_REASONS: usize = 5;

const NOT_ASKED: &str =
    "appends are combined only if the merge or the repository asks for it (--tables combine)";

/// What a merge needs to combine tables.
pub(crate) struct Combining<'a> {
    pub(crate) context: &'a Context,
    pub(crate) reads: &'a dyn Reads,
    pub(crate) repository: &'a RepositoryRecord,
    /// Whether the request asks for it; `None` leaves that to the repository.
    pub(crate) asked: Option<bool>,
    pub(crate) is_trial: bool,
}

/// The tables of a merge that were combined, and those that could not be.
#[derive(Debug, Default)]
pub(crate) struct Combined {
    /// The paths of entries, and the directories of Delta tables.
    tables: Vec<String>,
    /// The entries and logs that are taken from the destination.
    kept: Vec<String>,
    puts: BTreeMap<String, Entry>,
    /// Tables with the reasons.
    refused: Vec<(String, String)>,
}

/// Returns whether metadata asks for appends to be combined; `None` if it does not say.
pub(crate) fn asks_to_combine(metadata: &BTreeMap<String, String>) -> Result<Option<bool>> {
    match metadata.get(TABLES_KEY).map(String::as_str) {
        None => Ok(None),
        Some("combine") => Ok(Some(true)),
        Some("refuse") => Ok(Some(false)),
        Some(other) => {
            let message = format!("'{TABLES_KEY}' must be 'combine' or 'refuse', not '{other:.64}'");
            Err(Error::new(Code::InvalidArgument, TABLES_KEY, message))
        }
    }
}

impl<'a> Combining<'a> {
    /// Returns the store if tables are to be combined.
    async fn store(&mut self) -> Result<Option<&'a dyn TableStore>> {
        if self.asked.is_none() {
            let metadata = load_metadata(self.reads, self.repository).await?;
            self.asked = Some(asks_to_combine(&metadata)?.unwrap_or(false));
        }
        Ok(self.context.parts.tables.as_deref().filter(|_| self.asked == Some(true)))
    }

    /// Combines the catalog's tables that both sides changed, unless a choice names them.
    pub(crate) async fn entries(
        &mut self,
        merge: &TableMerge<'_>,
        choices: &Choices,
        into: &mut Combined,
    ) -> Result<()> {
        let mut disputed = Vec::new();
        for (path, [base, source]) in merge.changes(MergedTree::Source, TABLE_ENTRIES, usize::MAX).await? {
            let is_table = |entry: &Entry| entry.address.starts_with(Folder::Tables.key());
            if choices.side(&path).is_some() || !base.iter().chain(&source).any(is_table) {
                continue;
            }
            let destination = merge.entry(MergedTree::Destination, &path).await?;
            let identity = |entry: &Option<Entry>| entry.as_ref().map(Entry::identity);
            if ![identity(&base), identity(&source)].contains(&identity(&destination)) {
                disputed.push((path, [base, destination, source]));
            }
        }
        let store = if disputed.is_empty() { None } else { self.store().await? };
        for (path, entries) in disputed {
            let outcome = match store {
                Some(store) => store.combine_entries(merge, entries).await?,
                None => Combination::Refused(NOT_ASKED.to_owned()),
            };
            into.add(&path, &path, outcome);
        }
        Ok(())
    }

    /// Combines a Delta table. Returns whether that was done.
    pub(crate) async fn log(
        &mut self,
        merge: &TableMerge<'_>,
        table: &Table,
        into: &mut Combined,
    ) -> Result<bool> {
        let outcome = match self.store().await? {
            Some(store) => store.combine_logs(merge, &table.directory).await?,
            None => Combination::Refused(NOT_ASKED.to_owned()),
        };
        if let Combination::Extended(_, entry) = &outcome {
            self.context.register_upload(self.repository, &entry.address).await?;
        }
        let name = if table.directory.is_empty() { "/" } else { &table.directory };
        Ok(into.add(name, &table.log, outcome))
    }
}

impl TableMerge<'_> {
    /// Returns what the repository knows about copies of its storage.
    #[boxed]
    pub async fn storage_history(&self) -> Result<StorageHistory> {
        Ok(StorageHistory::new(self.repository.created, &load_metadata(self.reads, self.repository).await?))
    }
}

impl Combined {
    /// Notes the outcome for a table with its entry or log. Returns whether it was combined.
    fn add(&mut self, table: &str, path: &str, outcome: Combination) -> bool {
        match outcome {
            Combination::Refused(reason) => {
                self.refused.push((table.to_owned(), reason));
                return false;
            }
            Combination::Kept => {}
            Combination::Replaced(entry) => drop(self.puts.insert(path.to_owned(), entry)),
            Combination::Extended(name, entry) => drop(self.puts.insert(format!("{path}{name}"), entry)),
        }
        self.tables.push(table.to_owned());
        self.kept.push(path.to_owned());
        true
    }

    /// Returns `choices`, and the destination for the conflicts of combined tables.
    pub(crate) fn choices(&self, choices: &Choices) -> Result<Choices> {
        let mut all = choices.as_slice().to_vec();
        for path in &self.kept {
            all.push((PathPattern::new(literal_pattern(path))?, Side::Dest));
        }
        Ok(Choices::new(all))
    }

    /// Returns the logs that get nothing from the source's, not even what does not conflict.
    pub(crate) fn kept_logs(&self) -> PathSet {
        PathSet::new(self.kept.iter().map(String::as_str).filter(|path| path.ends_with('/')))
    }

    /// Returns the entries to put into the merged tree, in order.
    pub(crate) fn changes(&self) -> Vec<Change> {
        self.puts.iter().map(|(path, entry)| Change::put(path.clone(), entry)).collect()
    }

    /// Names the combined tables in the text of the commit.
    pub(crate) fn note(&self, text: &mut CommitText) {
        let mut bytes = 0;
        let fits = |table: &&String| {
            bytes += table.len();
            bytes <= NAMED_BYTES
        };
        let named: Vec<_> = self.tables.iter().take_while(fits).collect();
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
