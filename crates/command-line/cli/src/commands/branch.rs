//! `branch`: branches.

mod list;
mod reset;
mod rollback;

use braid_client::{CreateBranch, RestoreBranch};
use braid_types::{BranchName, PathPrefix, RefExpression};
use clap::{Args, Subcommand};

use super::commit::job;
use super::uncommitted::count_for_prompt;
use crate::address::{BranchAddress, NamedRef, new_ref};
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{Count, Few};
use crate::view::{DeletedRefView, RefDetails, RefView};

/// Number of branches that a confirmation prompt names.
const NAMED: usize = 10;

/// Arguments of `branch`.
#[derive(Debug, Args)]
pub struct Branch {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a branch
    #[command(after_help = "Examples:
  braid branch create braid://lake/experiment
  braid branch create braid://lake/fix v1.2~1
  braid branch create braid://lake/fix --from v1.2~1")]
    Create {
        /// The new branch: braid://repository/name
        #[arg(value_parser = new_ref::<BranchName>)]
        branch: BranchAddress,
        /// Ref to start from [default: the default branch]
        #[arg(value_name = "REF")]
        reference: Option<NamedRef>,
        /// The same ref, as an option
        #[arg(long, value_name = "REF", conflicts_with = "reference")]
        from: Option<NamedRef>,
    },
    /// List branches with their last activity
    List(list::List),
    /// Show a branch
    #[command(after_help = "Example:
  braid branch show braid://lake/main")]
    Show {
        /// braid://repository/branch
        branch: BranchAddress,
    },
    /// Show the progress of a branch's long commit
    #[command(after_help = "Example:
  braid branch progress braid://lake/main")]
    Progress {
        /// braid://repository/branch
        branch: BranchAddress,
    },
    /// Cancel a branch's long commit; its changes stay uncommitted
    #[command(after_help = "Example:
  braid branch cancel-commit braid://lake/main")]
    CancelCommit {
        /// braid://repository/branch
        branch: BranchAddress,
    },
    /// Delete branches and their uncommitted changes
    #[command(after_help = "Examples:
  braid branch delete braid://lake/experiment --yes
  braid branch delete braid://lake/job-1 braid://lake/job-2

Branches are deleted one after the other, and the command stops at the first that cannot be deleted. `braid branch restore` brings
a branch back until garbage collection expires its head.

A protected branch can be deleted only by a user who may change the protection, such as a maintainer.")]
    Delete {
        /// braid://repository/branch
        #[arg(value_name = "BRANCH", required = true)]
        branches: Vec<BranchAddress>,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Bring back a deleted branch at its last commit
    #[command(after_help = "Example:
  braid branch restore braid://lake/experiment

Its uncommitted changes do not come back. `braid branch list --deleted` shows the deleted branches.
`braid restore` brings back a whole repository from a dump.")]
    Restore {
        /// braid://repository/branch
        branch: BranchAddress,
    },
    /// Discard uncommitted changes, or move a branch to another commit
    Reset(reset::Reset),
    /// Return a branch to a tag or another ref, by a new commit
    Rollback(rollback::Rollback),
}

impl Branch {
    pub(crate) fn is_rollback(&self) -> bool {
        matches!(self.action, Action::Rollback(_))
    }

    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { branch, reference, from } => create(branch, reference.or(from), session).await,
            Action::List(list) => list.run(session).await,
            Action::Show { branch } => show(&branch, session).await,
            Action::Progress { branch } => job::show(branch, session).await,
            Action::CancelCommit { branch } => job::cancel(branch, session).await,
            Action::Delete { branches, yes } => delete(&branches, yes, session).await,
            Action::Restore { branch } => restore(branch, session).await,
            Action::Reset(reset) => reset.run(session).await,
            Action::Rollback(rollback) => Box::pin(rollback.run(session)).await,
        }
    }
}

async fn create(
    address: BranchAddress,
    from: Option<NamedRef>,
    session: Session<'_>,
) -> Result<Exit, Failure> {
    let (repository, name) = (address.repository, address.reference);
    let source = match from {
        Some(source) => source.within(&repository)?,
        None => {
            let default = session.client.get_repository(&repository).await?.default_branch;
            RefExpression::parse(default.as_str())?
        }
    };
    let branch =
        session.client.create_branch(CreateBranch { repository, name, source, hidden: false }).await?;
    session.console.report(&RefView::from(branch)).await?;
    Ok(Exit::Done)
}

async fn show(branch: &BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let branch = session.client.get_branch(&branch.repository, &branch.reference).await?;
    session.console.show(&RefDetails(branch.into())).await?;
    Ok(Exit::Done)
}

async fn delete(branches: &[BranchAddress], yes: bool, mut session: Session<'_>) -> Result<Exit, Failure> {
    let names = Few(&branches[..branches.len().min(NAMED)], branches.len() as u64);
    let their = if branches.len() == 1 { "its" } else { "their" };
    let mut counts = Vec::with_capacity(branches.len());
    for branch in branches {
        let at = (&branch.repository, &branch.reference);
        counts.push(count_for_prompt(&session, yes, at, &PathPrefix::default()).await?);
    }
    let total: Option<u64> = counts.iter().map(|counted| counted.as_ref().map(|counted| counted.count)).sum();
    let changes = total.map_or_else(
        || format!("{their} uncommitted changes"),
        |total| Count(total, "uncommitted change").to_string(),
    );
    confirm(&mut session, yes, format_args!("delete {names} with {changes}")).await?;
    for (branch, counted) in branches.iter().zip(counts) {
        let (repository, name) = (&branch.repository, &branch.reference);
        let head = match counted {
            Some(counted) => {
                session.client.delete_branch_if_changes(repository, name, &counted.digest).await?
            }
            None => session.client.delete_branch(repository, name).await?,
        };
        session.console.report(&DeletedRefView::new(branch, head)).await?;
        session.console.note_undo(&format!("braid branch restore {branch}")).await?;
    }
    Ok(Exit::Done)
}

async fn restore(branch: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let restored =
        session.client.restore_branch(RestoreBranch::new(branch.repository, branch.reference)).await?;
    session.console.report(&RefView::from(restored)).await?;
    Ok(Exit::Done)
}
