//! The options that would resolve the conflicts of a merge. Those that keep the changes of both sides are named first.

use std::collections::BTreeSet;
use std::fmt;

use braid_client::{DiffEntry, ListConflicts, MergeStrategy, RowConflicts};
use braid_preview::api::find_row_format;
use braid_tables::TableName;
use braid_tables::delta::LogFile;
use braid_types::{Error, RowKeys};

/// The advice for conflicts of which nothing more is known.
pub(crate) const CHOOSE_SIDES: &str = "use --strategy source-wins or dest-wins for all conflicts, or --take for some paths; for a table, that drops the other side's new rows: see --help";
const TAKE_WHOLE: &str = "use --take ours:PATTERN or --take theirs:PATTERN to take a file or a table whole, which drops the other side's changes: see --help";

/// An option that keeps the changes of both sides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    Key,
    Combine,
    TakeRow,
}

/// What would resolve the conflicts that have been added.
#[derive(Debug, Default)]
pub(crate) struct Remedies {
    keeping: BTreeSet<Remedy>,
    has_keys: bool,
    /// Whether a strategy was given, or would leave a conflict.
    is_strategy_futile: bool,
}

impl Remedies {
    /// Begins with what a failed request and its error show.
    pub(crate) fn of_failure(request: &ListConflicts, error: &Error) -> Self {
        let (strategy, metadata) = match request {
            ListConflicts::Merge(asked) => (&asked.strategy, &asked.metadata),
            ListConflicts::CherryPick(asked) => (&asked.strategy, &asked.metadata),
            ListConflicts::Revert(asked) => (&asked.strategy, &asked.metadata),
        };
        // Only the error tells whether a table was left uncombined because nobody asked.
        let may_combine = error.message().contains("--tables combine");
        Self {
            keeping: may_combine.then_some(Remedy::Combine).into_iter().collect(),
            has_keys: RowKeys::from_metadata(metadata).is_ok_and(|keys| !keys.is_empty()),
            is_strategy_futile: !matches!(strategy, MergeStrategy::Refuse),
        }
    }

    /// Adds a listed conflict of a file of rows.
    pub(crate) fn add_rows(&mut self, rows: &RowConflicts) {
        if rows.reason.is_empty() {
            self.keeping.insert(Remedy::TakeRow);
            return;
        }
        let options = [("`--key ", Remedy::Key), ("`--tables combine`", Remedy::Combine)];
        let named = options.into_iter().find(|(option, _)| rows.reason.contains(option));
        self.is_strategy_futile |= self.has_keys || named.is_none();
        self.keeping.extend(named.map(|(_, remedy)| remedy));
    }

    /// Adds a path that a diff marks as a conflict. `may_combine` is false if the diff has combined tables already.
    pub(crate) fn add_marked(&mut self, entry: &DiffEntry, may_combine: bool) {
        let (path, Some(object)) = (entry.path.as_str(), &entry.right) else { return };
        if TableName::of_path(path).is_some() || LogFile::at(path).is_some() {
            self.keeping.extend(may_combine.then_some(Remedy::Combine));
        } else if find_row_format(path, &object.entry.content_type).is_some() {
            self.keeping.insert(Remedy::Key);
        }
    }
}

impl fmt::Display for Remedies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for remedy in &self.keeping {
            f.write_str(match remedy {
                Remedy::Key => "add --key PATTERN=COLUMNS to merge the rows of a file; ",
                Remedy::Combine => "add --tables combine to keep the changes of both sides; ",
                Remedy::TakeRow => "add --take-row to decide each conflict of rows; ",
            })?;
        }
        if !self.keeping.is_empty() {
            f.write_str("otherwise, ")?;
        }
        f.write_str(if self.is_strategy_futile { TAKE_WHOLE } else { CHOOSE_SIDES })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_strategy_comes_last_and_only_if_it_would_help() {
        let unkeyed = "no key matches this file: merge its rows with `--key a.csv=COLUMN`";
        for (reason, has_keys, first, last) in [
            ("", true, "add --take-row", CHOOSE_SIDES),
            (unkeyed, false, "add --key", CHOOSE_SIDES),
            (unkeyed, true, "add --key", TAKE_WHOLE),
            ("merge its rows with `--tables combine`", false, "add --tables combine", CHOOSE_SIDES),
            ("one of its versions was erased", false, TAKE_WHOLE, TAKE_WHOLE),
        ] {
            let mut remedies = Remedies { has_keys, ..Remedies::default() };
            remedies.add_rows(&RowConflicts { reason: reason.to_owned(), ..RowConflicts::default() });
            let text = remedies.to_string();
            assert!(text.starts_with(first) && text.ends_with(last), "{reason}: {text}");
        }
    }
}
