//! The options by which `pull`, `commit` and `status --remote` decide about files that both sides have changed.

use std::path::Path;

use braid_client::ConflictChoice;
use braid_types::RowKey;
use clap::Args;

use crate::commands::combining::Tables;
use crate::commands::conflicts::choice;
use crate::failure::Failure;
use crate::row_merges::RowMergeOptions;
use crate::shorthand::rebase_pattern;
use crate::working_copy::{Decisions, WorkingCopy};

/// The options of every command that pulls.
#[derive(Debug, Args)]
pub(crate) struct PullOptions {
    /// What to do if both you and the branch changed a file whose key the repository names [default: the repository's option]
    #[arg(long, value_enum)]
    pub(super) tables: Option<Tables>,

    #[command(flatten)]
    rows: RowMergeOptions,

    /// Resolve conflicts of whole files: ours:PATTERN keeps your version, theirs:PATTERN takes the branch's (repeatable)
    #[arg(long, value_name = "SIDE:PATTERN", value_parser = choice)]
    take: Vec<ConflictChoice>,
}

impl PullOptions {
    /// Returns the name of an option that was given.
    pub(super) fn find_given(&self) -> Option<&'static str> {
        let given = [
            ("--tables", self.tables.is_some()),
            ("--key", !self.rows.keys.is_empty()),
            ("--take-row", !self.rows.choices.is_empty()),
            ("--take", !self.take.is_empty()),
        ];
        given.into_iter().find_map(|(option, is_given)| is_given.then_some(option))
    }

    /// Returns what the options say. The patterns of `--key` and `--take` start at the folder `start`.
    ///
    /// # Errors
    /// [`Failure::Usage`] if they contradict each other, or a pattern is outside of the working copy.
    pub(super) fn to_decisions(&self, copy: &WorkingCopy, start: &Path) -> Result<Decisions, Failure> {
        let combines = self.tables.map(|tables| matches!(tables, Tables::Combine));
        if combines == Some(false) && !self.rows.keys.is_empty() {
            let message = "--key asks for rows to be merged, and --tables refuse forbids it: leave one out";
            return Err(Failure::Usage(message.to_owned()));
        }
        let rebase = |option: &str, pattern| {
            let rebased = rebase_pattern(pattern, copy, start);
            rebased.map_err(|failure| Failure::Usage(format!("{option}: {failure}")))
        };
        let (mut keys, mut file_choices) = (Vec::new(), Vec::new());
        for RowKey { paths, columns } in &self.rows.keys {
            keys.push(RowKey { paths: rebase("--key", paths)?, columns: columns.clone() });
        }
        for ConflictChoice { pattern, side, .. } in &self.take {
            file_choices.push(ConflictChoice::new(rebase("--take", pattern)?, *side));
        }
        let keys = keys.into_iter().collect();
        Ok(Decisions { keys, combines, file_choices, row_choices: self.rows.choices.clone() })
    }
}
