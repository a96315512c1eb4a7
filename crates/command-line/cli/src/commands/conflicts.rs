//! Conflict handling of the commands that merge.

use braid_client::{CompareRefs, ConflictChoice, ListConflicts, MergeSide, MergeStrategy};
use braid_types::{BranchName, Code, Error, PathPattern, RefExpression, RepositoryName};
use clap::ValueEnum;
use futures::StreamExt;

use crate::failure::Failure;
use crate::hint::is_hidden_conflict;
use crate::remedies::Remedies;
use crate::session::Session;
use crate::text::{Count, ShortId};
use crate::view::ConflictView;

/// Explains the options below the help of a command.
macro_rules! conflict_help {
    () => {
        "Paths that both sides changed are conflicts. Without --strategy or --take they are listed,
nothing is changed, and the exit code is 1. --take affects only conflicts. It takes precedence
over --strategy, and the last pattern that matches a path counts. A table that both sides changed
is taken whole from one side, which drops the other side's new rows. So is a directory that
`repo options --unit` names.

For tables of Delta Lake and of the Iceberg catalog, --tables combine keeps the changes of both
sides. It combines appends, compactions, deletes and updates in different partitions, and compatible
changes of the schema, such as a new nullable column. Changes that contradict each other stay
conflicts: for example, two updates in one partition.

With --key, the rows of a CSV, TSV or JSON Lines file are combined. Its conflicts are then listed by
key and column, each with the --take-row that resolves it. --strategy resolves the others, and
only --take takes such a file whole, even if no key matches it. --tables combine uses the keys of
`repo options --key`.

In a pattern, `*` matches any characters except `/`, `**` any characters, and `?` one character
except `/`. `models/` matches everything in that directory."
    };
}
pub(super) use conflict_help;

/// Values of `--strategy`.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Strategy {
    /// Take the incoming version ("theirs")
    #[value(alias = "theirs")]
    SourceWins,
    /// Keep the branch's version ("ours")
    #[value(alias = "ours")]
    DestWins,
}

impl From<Strategy> for MergeStrategy {
    fn from(strategy: Strategy) -> Self {
        match strategy {
            Strategy::SourceWins => Self::SourceWins,
            Strategy::DestWins => Self::DestinationWins,
        }
    }
}

/// Parses `SIDE:PATTERN`. Strategy names are accepted as sides too.
pub(crate) fn choice(text: &str) -> Result<ConflictChoice, String> {
    let (side, pattern) = match text.split_once(':') {
        Some(("ours" | "dest" | "dest-wins", pattern)) => (MergeSide::Destination, pattern),
        Some(("theirs" | "source" | "source-wins", pattern)) => (MergeSide::Source, pattern),
        _ => return Err("it must be ours:PATTERN or theirs:PATTERN".into()),
    };
    let pattern = PathPattern::new(pattern).map_err(|error| error.to_string())?;
    Ok(ConflictChoice::new(pattern, side))
}

/// Returns the repository of a request, its incoming ref and the branch that it changes.
pub(super) fn refs_of(request: &ListConflicts) -> (&RepositoryName, &RefExpression, &BranchName) {
    match request {
        ListConflicts::Merge(asked) => (&asked.repository, &asked.source, &asked.destination),
        ListConflicts::CherryPick(asked) => (&asked.repository, &asked.reference, &asked.branch),
        ListConflicts::Revert(asked) => (&asked.repository, &asked.reference, &asked.branch),
    }
}

/// Converts a request's error into a failure. For a conflict, lists all conflicts first.
pub(super) async fn failed(error: Error, request: ListConflicts, mut session: Session<'_>) -> Failure {
    if error.code() != Code::MergeConflict || is_hidden_conflict(&error) {
        return error.into();
    }
    let mut remedies = Remedies::of_failure(&request, &error);
    match show_conflicts(request, &mut remedies, &mut session).await {
        // The conflict error is still the one to report.
        Err(Failure::Service(unlisted)) => {
            session.console.note(format_args!("the conflicts cannot be listed: {unlisted}"));
        }
        Err(unlisted) => return unlisted,
        Ok(()) => {}
    }
    Failure::Conflicts { error: Box::new(error), remedies }
}

async fn show_conflicts(
    request: ListConflicts,
    remedies: &mut Remedies,
    session: &mut Session<'_>,
) -> Result<(), Failure> {
    let incoming = match &request {
        ListConflicts::Merge(_) => "in the source",
        ListConflicts::CherryPick(_) => "in the commit",
        ListConflicts::Revert(_) => "by the revert",
    };
    // Asked first: if a ref moves before the listing, the options are refused.
    let options = Box::pin(expecting_options(&request, session)).await;
    let mut conflicts = session.client.list_conflicts(request);
    let mut count = 0;
    while let Some(conflict) = conflicts.next().await {
        let conflict = conflict?;
        if let Some(rows) = &conflict.rows {
            remedies.add_rows(rows);
        }
        session.console.show(&ConflictView::new(conflict, incoming)).await?;
        count += 1;
    }
    session.console.note(Count(count, "conflict"));
    if let Some(options) = options {
        session.console.note(format_args!("to choose sides for this state only, add {options}"));
    }
    Ok(())
}

/// Returns the options that expect a request's refs as they are now, unless the server cannot tell.
async fn expecting_options(request: &ListConflicts, session: &Session<'_>) -> Option<String> {
    let (repository, source, branch) = refs_of(request);
    let destination = RefExpression::parse(branch.as_str()).ok()?;
    let mut refs = CompareRefs::new(repository.clone(), source.clone(), destination);
    refs.two_dot = true;
    let found = session.client.compare_refs(refs).await.ok()?;
    let (head, source) = (ShortId(found.destination_commit_id), ShortId(found.source_commit_id));
    Some(format!("--expect-head {head} --expect-source {source}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_choice_names_a_side_and_a_pattern() {
        for (text, side, pattern) in [
            ("ours:a/", MergeSide::Destination, "a/"),
            ("theirs:a:b/*", MergeSide::Source, "a:b/*"),
            ("dest-wins:a", MergeSide::Destination, "a"),
            ("source:a", MergeSide::Source, "a"),
        ] {
            let read = choice(text).unwrap();
            assert_eq!((read.side, read.pattern.as_str()), (side, pattern));
        }
        for wrong in ["a/b", "mine:a", "ours", "ours:"] {
            assert!(choice(wrong).is_err(), "{wrong}");
        }
    }
}
