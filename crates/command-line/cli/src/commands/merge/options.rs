//! The options that `merge`, `pr merge`, `revert` and `cherry-pick` share.

use std::collections::BTreeMap;

use braid_client::{ConflictChoice, MergeStrategy};
use braid_types::MOVES_KEY;
use clap::Args;

use super::landing::Landing;
use crate::arguments::{Pair, map, pair};
use crate::commands::combining::{Tables, with_tables};
use crate::commands::conflicts::{Strategy, choice};

/// How conflicts are resolved, how the result lands, and the text of its commit.
#[derive(Debug, Args)]
pub(crate) struct MergeOptions {
    /// Resolve conflicts by taking one side; a table loses the other side's new rows
    #[arg(long, value_enum)]
    strategy: Option<Strategy>,

    /// Resolve conflicts of paths that match a pattern: ours:PATTERN keeps the branch's version, theirs:PATTERN takes the incoming one
    /// (repeatable)
    #[arg(long, value_name = "SIDE:PATTERN", value_parser = choice)]
    take: Vec<ConflictChoice>,

    /// What to do if both sides appended to an Iceberg or Delta table [default: the repository's option]
    #[arg(long, value_enum)]
    tables: Option<Tables>,

    /// If one side changed a file and the other only moved it, put the changed file at the new path
    #[arg(long)]
    follow_moves: bool,

    #[command(flatten)]
    landing: Landing,

    /// Commit message [default: written by the server]
    #[arg(long, short, allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,
}

/// Those options, as the fields of a request.
pub(crate) struct MergeFields {
    pub(crate) strategy: MergeStrategy,
    pub(crate) choices: Vec<ConflictChoice>,
    pub(crate) message: Option<String>,
    /// It also carries `--tables` and `--follow-moves`.
    pub(crate) metadata: BTreeMap<String, String>,
}

impl MergeOptions {
    pub(crate) fn split(self) -> (MergeFields, Landing) {
        let mut metadata = with_tables(map(self.metadata), self.tables);
        metadata.extend(self.follow_moves.then(|| (MOVES_KEY.to_owned(), "follow".to_owned())));
        let fields = MergeFields {
            strategy: self.strategy.map(Into::into).unwrap_or_default(),
            choices: self.take,
            message: self.message,
            metadata,
        };
        (fields, self.landing)
    }
}
