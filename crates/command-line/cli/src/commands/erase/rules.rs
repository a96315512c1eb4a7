//! `erase hold` and `erase approval`: what a repository demands of erasures.

use braid_client::{AddLegalHold, ErasureRules, GetErasureRules, ReleaseLegalHold, SetErasureApproval};
use braid_types::{Code, RepositoryName};
use clap::{Args, Subcommand};

use super::selection::{path, repository};
use crate::address::RepositoryAddress;
use crate::arguments::not_blank;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{ErasureApprovalView, HoldLine, ReleasedHoldView};

#[derive(Debug, Subcommand)]
pub(super) enum Hold {
    /// Forbid the deletion of all data that a path has or has had
    #[command(
        after_help = "While a repository has any hold, GC does not run in it, its branches do not expire, and it cannot be deleted.

Example:
  braid erase hold add lake contracts/ --reason 'Case 114'"
    )]
    Add {
        #[command(flatten)]
        held: HoldArguments,
        /// Why it is held
        #[arg(long, value_name = "TEXT", value_parser = not_blank, allow_hyphen_values = true)]
        reason: String,
        /// Hold the path without asking, even if nothing is found there
        #[arg(long, short)]
        yes: bool,
    },
    /// Release a legal hold
    #[command(after_help = "Example:
  braid erase hold release lake contracts/")]
    Release(HoldArguments),
    /// List the legal holds, each with its time, user, path and reason
    #[command(after_help = "Example:
  braid erase hold list lake")]
    List {
        /// braid://repository, or its name
        repository: RepositoryAddress,
    },
}

#[derive(Debug, Args)]
pub(super) struct HoldArguments {
    /// braid://repository, or its name
    #[arg(value_parser = repository)]
    repository: RepositoryName,
    /// The path of an object, of a directory with a slash at the end, or the name of an Iceberg table [default: the whole repository]
    #[arg(value_parser = path)]
    path: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "One user can turn approvals on. They end only when two users have turned them off.

Examples:
  braid erase approval lake
  braid erase approval lake on")]
pub(super) struct Approval {
    /// braid://repository, or its name
    repository: RepositoryAddress,
    /// The new setting
    #[arg(value_parser = ["on", "off"])]
    setting: Option<String>,
}

impl Hold {
    pub(super) async fn run(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        match self {
            Self::Add { held: HoldArguments { repository, path }, reason, yes } => {
                let path = path.unwrap_or_default();
                let rules = add_hold(AddLegalHold::new(repository, &path, reason), yes, session).await?;
                for hold in rules.holds.into_iter().filter(|hold| hold.path == path) {
                    session.console.report(&HoldLine::from(hold)).await?;
                }
            }
            Self::Release(HoldArguments { repository, path }) => {
                let released = path.unwrap_or_default();
                session.client.release_legal_hold(ReleaseLegalHold::new(repository, &released)).await?;
                session.console.report(&ReleasedHoldView { released }).await?;
            }
            Self::List { repository } => {
                for hold in session.client.get_erasure_rules(GetErasureRules::new(repository.0)).await?.holds
                {
                    session.console.show_row(&HoldLine::from(hold)).await?;
                }
            }
        }
        Ok(Exit::Done)
    }
}

impl Approval {
    pub(super) async fn run(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        let repository = self.repository.0;
        let rules = match self.setting {
            Some(setting) => {
                session
                    .client
                    .set_erasure_approval(SetErasureApproval::new(repository, setting == "on"))
                    .await?
            }
            None => session.client.get_erasure_rules(GetErasureRules::new(repository)).await?,
        };
        session.console.show(&ErasureApprovalView::from(rules)).await?;
        Ok(Exit::Done)
    }
}

/// Sets a hold. One that covers nothing needs a confirmation.
async fn add_hold(
    mut request: AddLegalHold,
    yes: bool,
    session: &mut Session<'_>,
) -> Result<ErasureRules, Failure> {
    if !yes {
        let refusal = match session.client.add_legal_hold(request.clone()).await {
            Err(error) if error.code() == Code::ObjectNotFound => error,
            added => return Ok(added?),
        };
        // The advice that follows is for programs.
        let (finding, _) = refusal.message().rsplit_once(": ").unwrap_or((refusal.message(), ""));
        session.console.warn(finding);
    }
    confirm(session, yes, format_args!("hold '{}' (nothing was found there)", request.path)).await?;
    request.allow_unmatched = true;
    Ok(session.client.add_legal_hold(request).await?)
}
