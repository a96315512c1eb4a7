//! `diff`: the changes of a merge, the differences between two refs, or uncommitted changes.

use braid_client::{Diff as DiffRequest, DiffBranch, DiffEntry, DiffItem, DiffMode, Entries};
use braid_tables::{TableChange, TableName};
use braid_types::{BranchName, Code, PathPrefix, RefExpression};
use clap::Args;
use futures::StreamExt;

use crate::address::RefAddress;
use crate::arguments::reference;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{ChangeView, SummaryView};

/// Arguments of `diff`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid diff braid://lake/main                  uncommitted changes on main
  braid diff braid://lake/main experiment       what merging experiment into main would change
  braid diff braid://lake/main v1.0 --two-dot   main compared directly with v1.0
  braid diff braid://lake/main --prefix data/ --summary
  braid diff braid://lake/main v1.0 --prefix data/ --directories

`+` means added, `-` removed and `~` changed, seen from left to right. `!` means that a merge
would conflict. With --directories, changes are counted per directory. The exit code is 0
whether or not there are differences. A table of the Iceberg catalog is one path, with the change
in its rows, files and columns.")]
pub struct Diff {
    /// Left side: braid://repository/ref; without a right side, a branch whose uncommitted changes are shown
    left: RefAddress,

    /// Right side: a ref of the same repository; `main$` includes uncommitted changes
    #[arg(value_parser = reference)]
    right: Option<RefExpression>,

    /// Compare both sides directly instead of showing what a merge would change
    #[arg(long, requires = "right")]
    two_dot: bool,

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
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut changes = self.changes(&session)?;
        if self.summary {
            return show_summary(changes, session).await;
        }
        while let Some(change) = changes.next().await.transpose()? {
            let table = match &change {
                DiffItem::Entry(entry)
                    if entry.conflict && TableName::of_path(entry.path.as_str()).is_some() =>
                {
                    Some(self.since_merge_base(entry, &session).await)
                }
                _ => None,
            };
            let mut view = ChangeView::from(change);
            if let Some(table) = table {
                view.set_table(table);
            }
            session.console.show(&view).await?;
        }
        Ok(Exit::Done)
    }

    /// Returns what the right side did to a table that both sides changed; `None` if the merge base cannot be read.
    async fn since_merge_base(&self, entry: &DiffEntry, session: &Session<'_>) -> Option<TableChange> {
        let (client, repository) = (&session.client, &self.left.repository);
        let found =
            client.find_merge_base(repository, &self.left.reference, self.right.as_ref()?).await.ok()?;
        let base = RefExpression::parse(&found.base_commit_id.to_hex()).ok()?;
        let old = match client.stat_object(repository, &base, &entry.path).await {
            Err(error) if error.code() == Code::ObjectNotFound => None,
            old => Some(old.ok()?.entry),
        };
        TableChange::between(
            entry.path.as_str(),
            old.as_ref(),
            entry.right.as_ref().map(|object| &object.entry),
        )
    }

    fn changes(&self, session: &Session<'_>) -> Result<Entries<DiffItem>, Failure> {
        let (repository, left, prefix) =
            (self.left.repository.clone(), self.left.reference.clone(), self.prefix.clone());
        let (delimiter, after) = (self.directories.then(|| "/".to_owned()), None);
        let Some(right) = self.right.clone() else {
            let branch = BranchName::new(left.text()).map_err(|_| no_branch(&left))?;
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

fn no_branch(left: &RefExpression) -> Failure {
    Failure::Usage(format!("'{left}' is not a branch and has no uncommitted changes: give a second ref"))
}

/// Shows each change.
pub(crate) async fn show_all(mut changes: Entries<DiffItem>, session: Session<'_>) -> Result<Exit, Failure> {
    while let Some(change) = changes.next().await {
        session.console.show(&ChangeView::from(change?)).await?;
    }
    Ok(Exit::Done)
}

async fn show_summary(mut changes: Entries<DiffItem>, session: Session<'_>) -> Result<Exit, Failure> {
    let mut summary = SummaryView::default();
    while let Some(change) = changes.next().await {
        if let DiffItem::Entry(entry) = change? {
            summary.count(&entry);
        }
    }
    session.console.show(&summary).await?;
    Ok(Exit::Done)
}
