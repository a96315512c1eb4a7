//! `diff`: the changes of a merge, the differences between two refs, or uncommitted changes.

mod rows;
mod states;
mod tables;

use std::fmt;

use braid_client::{
    CompareRefs, Comparison, Diff as DiffRequest, DiffBranch, DiffItem, DiffMode, Entries, GetChangesDigest,
};
use braid_types::{BranchName, PathPrefix, RefExpression, View};
use clap::Args;
use futures::StreamExt;
use serde::Serialize;

pub(super) use self::rows::RowOptions;
use self::states::States;
use self::tables::TableFacts;
use super::combining::Tables;
use super::unmatched::{Shown, note_prefix};
use crate::address::{NamedRef, RefAddress, TreeAddress, split_range};
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::OutputFormat;
use crate::remedies::Remedies;
use crate::session::Session;
use crate::text::ShortId;
use crate::view::{ChangeView, SummaryView};

/// The arguments that have no meaning for a digest.
const OF_LISTINGS: [&str; 5] = ["right", "two_dot", "prefix", "summary", "directories"];

/// The arguments that have no meaning for rows.
const OF_PATHS: [&str; 6] = ["tables", "prefix", "summary", "directories", "digest", "paths"];

/// Arguments of `diff`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid diff braid://lake/main                  uncommitted changes on main
  braid diff braid://lake/main experiment       what merging experiment into main would change
  braid diff braid://lake/main v1.0 --two-dot   main compared directly with v1.0
  braid diff braid://lake/main --prefix data/ --summary
  braid diff braid://lake/main v1.0 --prefix data/ --directories
  braid diff braid://lake/main --digest         for the option --expect-changes of a commit
  braid diff braid://lake/main/prices.parquet experiment --rows --key id
  braid diff                                    in a working copy: its local changes
  braid diff labels.csv --key id                those of one file
  braid diff v1.0 labels.csv                    from v1.0 to the last commit of its branch

`+` means added, `-` removed and `~` changed, seen from left to right. `!` means that a merge
would conflict. With --directories, changes are counted per directory. The exit code is 0
whether or not there are differences. A table of the Iceberg catalog is one path, with the change
in its rows, files and columns. For a Delta table, that stands beside the first version that
differs. A table that the merge would combine has no `!`.

With --rows, the address has a path: a file of CSV, JSON Lines or Parquet, a folder of such
files, a Delta table, or an Iceberg table as _tables/NAMESPACE/NAME. The exit
code is then 0 for the same rows and columns, 4 if they differ, 3 if not all was compared, and 1
for an error.

In a working copy, modified files of CSV, JSON Lines and Parquet are shown by rows without --rows.
For that, their committed versions are downloaded; nothing is uploaded.")]
pub struct Diff {
    /// Left side: braid://repository/ref; without a right side, a branch whose uncommitted changes are shown
    left: TreeAddress,

    /// Right side: a ref of the same repository; `main$` includes uncommitted changes
    #[arg(id = "right", value_name = "RIGHT")]
    named_right: Option<NamedRef>,

    /// The right side, once it is known to be in the repository of the left one.
    #[arg(skip)]
    right: Option<RefExpression>,

    /// Compare both sides directly instead of showing what a merge would change
    #[arg(long, requires = "right")]
    two_dot: bool,

    /// Mark the conflicts of a merge with this option [default: the repository's option]
    #[arg(long, value_enum, requires = "right", conflicts_with_all = ["two_dot", "digest"])]
    tables: Option<Tables>,

    #[command(flatten)]
    listing: Listing,

    /// Show only a digest of the uncommitted changes, which a commit can expect
    #[arg(long, conflicts_with_all = OF_LISTINGS)]
    digest: bool,

    /// With --digest: only the changes at or below this path, as for a commit of paths (repeatable)
    #[arg(long = "path", value_name = "PATH", value_parser = prefix, allow_hyphen_values = true)]
    #[arg(requires = "digest", conflicts_with_all = OF_LISTINGS)]
    paths: Vec<PathPrefix>,

    /// Compare the rows and cells of the file, folder or table at braid://repository/ref/path
    #[arg(long, conflicts_with_all = OF_PATHS)]
    rows: bool,

    #[command(flatten)]
    row_options: RowOptions,
}

/// Options for how changes are listed.
#[derive(Debug, Args)]
pub(crate) struct Listing {
    /// Only paths that begin with this
    #[arg(long, default_value = "", hide_default_value = true, value_parser = prefix, allow_hyphen_values = true)]
    prefix: PathPrefix,

    /// Show only the number of changes
    #[arg(long)]
    summary: bool,

    /// Show the number of changes in each directory instead of every path
    #[arg(long, short, conflicts_with = "summary")]
    directories: bool,
}

fn prefix(text: &str) -> Result<PathPrefix, braid_types::Error> {
    PathPrefix::new(text)
}

impl Diff {
    /// Returns the command that shows what a merge of `right` into `left` would change.
    pub(super) fn of_merge(left: RefAddress, right: RefExpression, listing: Listing) -> Self {
        Self {
            left: TreeAddress {
                repository: left.repository,
                reference: left.reference,
                path: PathPrefix::default(),
            },
            named_right: None,
            right: Some(right),
            two_dot: false,
            tables: None,
            listing,
            digest: false,
            paths: Vec::new(),
            rows: false,
            row_options: RowOptions::default(),
        }
    }

    pub(crate) async fn run(mut self, mut session: Session<'_>) -> Result<Exit, Failure> {
        // `pr diff` gives commit ids, and names its states itself.
        let is_of_pull = self.right.is_some();
        if let Some(named) = self.named_right.take() {
            self.right = Some(named.beside(&self.left.repository, &self.left.path)?);
        }
        if self.rows {
            return Box::pin(self.show_rows(session)).await;
        }
        if !self.left.path.is_empty() {
            let path = &self.left.path;
            return Err(Failure::Usage(format!(
                "no path is allowed here without --rows, but '{path}' was given: see also --prefix"
            )));
        }
        if self.digest {
            return Box::pin(self.show_digest(session)).await;
        }
        if self.tables.is_some() && self.merged_ref().is_none() {
            return Err(Failure::Usage(
                "--tables is about a merge, which takes no uncommitted changes".to_owned(),
            ));
        }
        // Asked first: if the right side moves before the listing, what expects this commit is refused.
        let comparison = Box::pin(self.compare(&session)).await?;
        let states = self.states()?;
        if !is_of_pull {
            note_states(&states, session.console);
        }
        if let (Some(right), Some(found)) = (&self.right, &comparison)
            && right.text() != found.source_commit_id.to_hex()
        {
            session.console.note(format_args!("'{right}' is at commit {}", ShortId(found.source_commit_id)));
        }
        let changes = self.changes(&session)?;
        let (summary, remedies) =
            Box::pin(self.show_changes(changes, comparison.as_ref(), &mut session)).await?;
        if self.listing.summary {
            session.console.show(&states.with(&summary)).await?;
        }
        note_conflicts(&summary, &remedies, session.console);
        Box::pin(self.note_prefix(&summary, &mut session)).await;
        if comparison.is_some_and(|found| found.has_hidden_changes) {
            warn_of_hidden_changes(session.console);
        }
        Ok(Exit::Done)
    }

    /// Returns the right side, if the diff shows a merge of it.
    fn merged_ref(&self) -> Option<&RefExpression> {
        self.right.as_ref().filter(|right| !self.two_dot && right.view() != View::Staged)
    }

    /// Compares the refs of a merge. Returns `None` for other diffs, and for output that has no place for it.
    async fn compare(&self, session: &Session<'_>) -> Result<Option<Comparison>, Failure> {
        let is_shown = self.listing.summary || session.console.format == OutputFormat::Text;
        let Some(right) = self.merged_ref().filter(|_| is_shown) else { return Ok(None) };
        let refs = CompareRefs::new(self.left.repository.clone(), right.clone(), self.left.reference.clone());
        Ok(Some(session.client.compare_refs(refs).await?))
    }

    async fn show_digest(self, session: Session<'_>) -> Result<Exit, Failure> {
        let left = &self.left.reference;
        let branch = BranchName::new(left.text())
            .map_err(|_| Failure::Usage(format!("--digest needs a branch, and '{left}' is none")))?;
        let mut request = GetChangesDigest::new(self.left.repository, branch);
        request.paths = self.paths;
        let found = session.client.get_changes_digest(request).await?;
        session
            .console
            .show(&DigestView { digest: found.digest.unwrap_or_default(), count: found.count })
            .await?;
        Ok(Exit::Done)
    }

    /// Shows each change, unless only the totals are wanted, and returns those with what would resolve the conflicts.
    async fn show_changes(
        &self,
        mut changes: Entries<DiffItem>,
        comparison: Option<&Comparison>,
        session: &mut Session<'_>,
    ) -> Result<(SummaryView, Remedies), Failure> {
        let mut remedies = Remedies::default();
        let (mut tables, mut summary) = (TableFacts::new(self), SummaryView::of(comparison));
        while let Some(mut change) = changes.next().await.transpose()? {
            tables.settle_conflicts(&mut change, &session.client).await?;
            summary.count(&change);
            if let DiffItem::Entry(entry) = &change
                && entry.conflict
            {
                remedies.add_marked(entry, !matches!(self.tables, Some(Tables::Combine)));
            }
            if !self.listing.summary {
                let view = tables.describe(change, session).await?;
                session.console.show(&view).await?;
            }
        }
        Ok((summary, remedies))
    }

    async fn note_prefix(&self, summary: &SummaryView, session: &mut Session<'_>) {
        let prefix = self.listing.prefix.clone();
        if summary.is_empty() && !prefix.is_empty() {
            return session.console.note(format_args!("no changed path begins with '{prefix}'"));
        }
        let reference = self.right.as_ref().unwrap_or(&self.left.reference).clone();
        note_prefix(
            &TreeAddress { repository: self.left.repository.clone(), reference, path: prefix },
            Shown::Contents,
            session,
        )
        .await;
    }

    fn states(&self) -> Result<States, Failure> {
        let left = self.left.reference.clone();
        let right = match &self.right {
            Some(right) => right.clone(),
            None => RefExpression::parse(&format!("{}$", self.branch()?))?,
        };
        Ok(States { left, right, from_merge_base: self.right.is_some() && !self.two_dot })
    }

    /// Returns the branch of a diff without a right side.
    fn branch(&self) -> Result<BranchName, Failure> {
        let TreeAddress { repository, reference: left, .. } = &self.left;
        BranchName::new(left.text()).map_err(|_| {
            Failure::Usage(match split_range(left.text()) {
                Some((from, to)) => format!("'{left}' is a range, and a diff takes two refs: `braid diff braid://{repository}/{from} {to} --two-dot`"),
                None => format!("'{left}' is not a branch and has no uncommitted changes: give a second ref"),
            })
        })
    }

    fn changes(&self, session: &Session<'_>) -> Result<Entries<DiffItem>, Failure> {
        let (repository, left, prefix) =
            (self.left.repository.clone(), self.left.reference.clone(), self.listing.prefix.clone());
        let (delimiter, after) = (self.listing.directories.then(|| "/".to_owned()), None);
        let Some(right) = self.right.clone() else {
            let branch = self.branch()?;
            return Ok(session.client.diff_branch(DiffBranch {
                repository,
                branch,
                prefix,
                delimiter,
                after,
            }));
        };
        let mode = if self.two_dot { DiffMode::TwoDot } else { DiffMode::ThreeDot };
        Ok(session.client.diff(DiffRequest { repository, left, right, mode, prefix, delimiter, after }))
    }
}

fn note_conflicts(summary: &SummaryView, remedies: &Remedies, console: &mut Console) {
    if summary.has_conflicts() {
        console.note(format_args!("to resolve conflicts in `braid merge`, {remedies}"));
    }
}

fn note_states(states: &States, console: &mut Console) {
    let advice = if states.from_merge_base { "; --two-dot compares directly" } else { "" };
    console.note(format_args!("{states}{advice}"));
}

/// Shows each change.
pub(crate) async fn show_all(mut changes: Entries<DiffItem>, session: Session<'_>) -> Result<Exit, Failure> {
    while let Some(change) = changes.next().await {
        session.console.show(&ChangeView::from(change?)).await?;
    }
    Ok(Exit::Done)
}

/// Tells a human reader that a list of changes is incomplete, also in quiet mode.
pub(super) fn warn_of_hidden_changes(console: &mut Console) {
    if console.format == OutputFormat::Text {
        console.say(&"warning: this also changes paths that you may not read");
    }
}

/// The digest of a branch's uncommitted changes.
#[derive(Serialize)]
struct DigestView {
    digest: String,
    count: u64,
}

impl fmt::Display for DigestView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.digest)
    }
}
