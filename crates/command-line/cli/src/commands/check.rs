//! `check`: required checks and hooks, their runs, and the statuses of commits.

use std::path::PathBuf;

use braid_client::{GetCheckRun, GetChecks, ListCheckRuns, ListStatuses, ReportStatus, SetChecks, TryChecks};
use braid_types::{Code, Error, PullId, Reason, parse_switch};
use clap::{Args, Subcommand};
use futures::{StreamExt, TryStreamExt};

use super::check_files::{address, validate};
use crate::address::{BranchAddress, NamedBranch, NamedRef, RefAddress, RepositoryAddress};
use crate::arguments::{Pair, map, pair};
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::ShortId;
use crate::view::{ChecksView, RunLine, RunView, StatusLine};

/// Arguments of `check`.
#[derive(Debug, Args)]
pub struct Check {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Replace the required checks by those of a file, or add and remove single ones
    Set(super::check_set::Set),
    /// Print the required checks, and whether hooks run
    #[command(after_help = "Example:
  braid check get lake")]
    Get {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
    },
    /// Turn the hooks in _lakefs_actions/ on or off
    #[command(after_help = "Example:
  braid check hooks lake on")]
    Hooks {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
        /// on or off
        #[arg(value_parser = switch)]
        state: &'static str,
    },
    /// List runs, newest first
    #[command(after_help = "Examples:
  braid check list lake
  braid check list lake --branch main --failed")]
    List {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
        /// Only the runs of this branch
        #[arg(long)]
        branch: Option<NamedBranch>,
        /// Only the runs that checked this commit
        #[arg(long, value_name = "REF", conflicts_with = "branch")]
        commit: Option<NamedRef>,
        /// Only the runs that failed
        #[arg(long)]
        failed: bool,
        /// Maximum number of runs
        #[arg(long, short = 'n', value_name = "N")]
        limit: Option<usize>,
    },
    /// Show a run with its logs
    #[command(after_help = "Example:
  braid check show braid://lake/vpsqbtbjrqfh2kd0f7ag")]
    Show {
        /// braid://repository/run
        run: RefAddress,
    },
    /// Check files of actions, of required checks or of Lua
    #[command(after_help = "Examples:
  braid check validate _lakefs_actions/ checks.yaml
  braid check validate braid://lake/main

In a folder, each file must be an action, as in _lakefs_actions/. The exit code is 1 if a file is invalid.
A script that requires a missing module is invalid. What is valid but probably a mistake gets a warning.
Local files need no server.")]
    Validate {
        /// Files, folders, or braid://repository/ref for the actions of a ref
        #[arg(required = true)]
        paths: Vec<PathBuf>,
    },
    /// Run the checks of a commit or a merge, without making it
    #[command(after_help = "Examples:
  braid check run braid://lake/main
  braid check run braid://lake/main --merge experiment
  braid check run braid://lake/main --merge experiment --file checks.yaml

Webhooks are called, with \"trial\": true. Scripts can change nothing. The exit code is 1 if a check fails.")]
    Run(Trial),
    /// Report a status for a commit, as a CI system does
    #[command(after_help = "Example:
  braid check report braid://lake/3ce9a815 tests success -d https://ci.example.com/runs/17")]
    Report {
        /// braid://repository/commit; name the commit by its id, since a branch may have moved
        at: RefAddress,
        /// What was tested
        name: String,
        /// The result
        #[arg(value_parser = ["pending", "success", "failure"])]
        state: String,
        /// Details, such as a link
        #[arg(long, short, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
        description: String,
    },
    /// List the statuses of a commit
    #[command(after_help = "Example:
  braid check statuses braid://lake/experiment")]
    Statuses {
        /// braid://repository/ref
        at: RefAddress,
    },
}

#[derive(Debug, Args)]
struct Trial {
    /// Branch that would change: braid://repository/branch
    branch: BranchAddress,
    /// Try a merge of this ref [default: a commit of what is uncommitted]
    #[arg(long, value_name = "REF")]
    merge: Option<NamedRef>,
    /// Try the merge of the pull request with this number or id
    #[arg(long, value_name = "NUMBER", conflicts_with = "merge")]
    pr: Option<PullId>,
    /// Commit message
    #[arg(long, short, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
    message: String,
    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,
    /// Try the required checks of this file, in place of the repository's
    #[arg(long)]
    file: Option<PathBuf>,
    /// Run hooks even if they are off
    #[arg(long)]
    hooks: bool,
}

fn switch(text: &str) -> Result<&'static str, &'static str> {
    parse_switch(text).map(|is_on| if is_on { "on" } else { "off" }).ok_or("it must be on or off")
}

impl Check {
    /// Runs a command that needs no server; `None` for the others.
    pub(crate) async fn run_without_server(&self, console: &mut Console) -> Option<Result<Exit, Failure>> {
        let Action::Validate { paths } = &self.action else { return None };
        if paths.iter().any(|path| address(path).is_some()) {
            return None;
        }
        Some(validate(paths, None, console).await)
    }

    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Set(set) => set.run(&mut session).await?,
            Action::Get { repository } => {
                session
                    .console
                    .show(&ChecksView::from(session.client.get_checks(GetChecks::new(repository.0)).await?))
                    .await?;
            }
            Action::Hooks { repository, state } => {
                let mut request = SetChecks::new(repository.0);
                request.hooks = Some(state.to_owned());
                session.console.report(&ChecksView::from(session.client.set_checks(request).await?)).await?;
            }
            Action::List { repository, branch, commit, failed, limit } => {
                let mut request = ListCheckRuns::new(repository.0);
                request.branch = NamedBranch::optional(branch, &request.repository)?;
                request.reference = NamedRef::optional(commit, &request.repository)?;
                let runs = session
                    .client
                    .check_runs(request)
                    .try_filter(|run| std::future::ready(!failed || !run.passed));
                let mut runs = runs.take(limit.unwrap_or(usize::MAX));
                while let Some(run) = runs.try_next().await? {
                    session.console.show_row(&RunLine::from(run)).await?;
                }
            }
            Action::Show { run } => {
                let run = session
                    .client
                    .get_check_run(GetCheckRun::new(run.repository, run.reference.text()))
                    .await?;
                session.console.show(&RunView::from(run)).await?;
            }
            Action::Validate { paths } => {
                return validate(&paths, Some(&session.client), session.console).await;
            }
            Action::Run(trial) => trial.run(&mut session).await?,
            Action::Report { at, name, state, description } => {
                let mut request = ReportStatus::new(at.repository, at.reference, name, state);
                request.description = description;
                let statuses = session.client.report_status(request).await?;
                session
                    .console
                    .note(format_args!("Commit {} has these statuses:", ShortId(statuses.commit_id)));
                for line in StatusLine::all(statuses) {
                    session.console.report(&line).await?;
                }
            }
            Action::Statuses { at } => {
                for line in StatusLine::all(
                    session.client.list_statuses(ListStatuses::new(at.repository, at.reference)).await?,
                ) {
                    session.console.show_row(&line).await?;
                }
            }
        }
        Ok(Exit::Done)
    }
}

/// An empty file is more likely a failed pipe than a wish to remove all checks.
pub(super) async fn read_document(
    session: &mut Session<'_>,
    file: &std::path::Path,
) -> Result<String, Failure> {
    let document = session.read_text(file).await?;
    if document.trim().is_empty() {
        return Err(Failure::Unfit(format!(
            "'{}' is empty: `braid check set --none` removes all checks",
            file.display()
        )));
    }
    Ok(document)
}

impl Trial {
    async fn run(self, session: &mut Session<'_>) -> Result<(), Failure> {
        let mut request = TryChecks::new(self.branch.repository, self.branch.reference);
        request.source = NamedRef::optional(self.merge, &request.repository)?;
        (request.pull_request_id, request.with_hooks) = (self.pr, self.hooks);
        (request.message, request.metadata) = (self.message, map(self.metadata));
        if let Some(file) = self.file {
            request.document = Some(read_document(session, &file).await?);
        }
        let run = session.client.try_checks(request).await?;
        if run.results.is_empty() {
            session.console.note("no check applies to this change");
            return Ok(());
        }
        let refusal = Error::new(Code::PreconditionFailed, &run.id, "the change would be refused");
        let has_passed = run.passed;
        session.console.show(&RunView::from(run)).await?;
        if has_passed { Ok(()) } else { Err(refusal.with_reason(Reason::CheckFailed).into()) }
    }
}
