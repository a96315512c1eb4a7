//! `policy`: policies in lakeFS's JSON.

mod update;

use std::path::PathBuf;

use braid_client::{AttachPolicy, CreatePolicy, DeletePolicy, DetachPolicy, GetPolicy, ListPolicies};
use clap::{Args, Subcommand};

use super::grant::Who;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{AttachedView, DeletedView, PolicyLine, PolicyView};

/// Arguments of `policy`.
#[derive(Debug, Args)]
pub struct Policy {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a policy
    #[command(after_help = "Example:
  braid policy create no-salaries no-salaries.json")]
    Create {
        /// Name of the policy
        policy: String,
        /// File with its statements in lakeFS's JSON; '-' for standard input
        file: PathBuf,
    },
    /// Replace the statements of a policy
    #[command(after_help = "Example:
  braid policy update no-salaries no-salaries.json

Before a statement goes or changes, the command asks, or needs --yes. To give and take a statement on its own, make it a
policy and attach that.")]
    Update {
        /// Name of the policy
        policy: String,
        /// File with its statements in lakeFS's JSON; '-' for standard input
        file: PathBuf,
        /// Remove or change statements without asking; without a terminal, that needs this option
        #[arg(long, short)]
        yes: bool,
    },
    /// List policies
    #[command(after_help = "Example:
  braid policy list")]
    List,
    /// Print a policy as JSON
    #[command(after_help = "Example:
  braid policy show FSReadAll")]
    Show {
        /// Name of the policy
        policy: String,
    },
    /// Delete a policy, and so detach it everywhere
    #[command(after_help = "Example:
  braid policy delete no-salaries --yes")]
    Delete {
        /// Name of the policy
        policy: String,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Attach a policy to a user or a group
    #[command(after_help = "Example:
  braid policy attach no-salaries --group ml")]
    Attach {
        /// Name of the policy
        policy: String,
        #[command(flatten)]
        who: Who,
    },
    /// Detach a policy
    #[command(after_help = "Example:
  braid policy detach no-salaries --group ml")]
    Detach {
        /// Name of the policy
        policy: String,
        #[command(flatten)]
        who: Who,
    },
}

impl Policy {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { policy, file } => {
                let request = CreatePolicy::new(policy, session.read_text(&file).await?);
                session
                    .console
                    .report(&PolicyLine::from(session.client.create_policy(request).await?))
                    .await?;
            }
            Action::Update { policy, file, yes } => update::run(policy, &file, yes, &mut session).await?,
            Action::List => return list(session).await,
            Action::Show { policy } => {
                session
                    .console
                    .show(&PolicyView::from(session.client.get_policy(GetPolicy::new(policy)).await?))
                    .await?;
            }
            Action::Delete { policy, yes } => {
                confirm(&mut session, yes, format_args!("delete policy '{policy}'")).await?;
                session.client.delete_policy(DeletePolicy::new(&policy)).await?;
                session.console.report(&DeletedView { deleted: format!("policy {policy}") }).await?;
            }
            Action::Attach { policy, who } => {
                let subject = who.subject();
                session.client.attach_policy(AttachPolicy::new(subject.clone(), &policy)).await?;
                session
                    .console
                    .report(&AttachedView { policy, subject: subject.into(), attached: true })
                    .await?;
            }
            Action::Detach { policy, who } => {
                let subject = who.subject();
                session.client.detach_policy(DetachPolicy::new(subject.clone(), &policy)).await?;
                session
                    .console
                    .report(&AttachedView { policy, subject: subject.into(), attached: false })
                    .await?;
            }
        }
        Ok(Exit::Done)
    }
}

async fn list(session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListPolicies::default();
    loop {
        let page = session.client.list_policies(request.clone()).await?;
        let last = page.policies.last().map(|policy| policy.name.clone()).filter(|_| page.more);
        for policy in page.policies {
            session.console.show(&PolicyLine::from(policy)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}
