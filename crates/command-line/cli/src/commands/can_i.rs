//! `can-i`: whether an action is allowed, and why.

use braid_client::CheckAccess;
use clap::Args;

use crate::arguments::not_blank;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::DecisionView;

/// Arguments of `can-i`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid can-i WriteObject lake/main/images/a.png
  braid can-i MergeBranch lake/main --user ada

The exit code is 0 if the answer is yes, else 1.")]
pub struct CanI {
    /// An action, such as ReadObject, WriteObject, CommitBranch or auth:CreateUser
    action: String,
    /// REPOSITORY/REF/PATH or a beginning of that; the name of a user, a group or a policy; or a storage URI
    resource: Option<String>,
    /// Ask for another user
    #[arg(long, value_name = "NAME", value_parser = not_blank)]
    user: Option<String>,
}

impl CanI {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let resource = self.resource.unwrap_or_default();
        let resource = ["braid://", "lakefs://"]
            .iter()
            .find_map(|scheme| resource.strip_prefix(scheme))
            .unwrap_or(&resource);
        let decision = session
            .client
            .check_access(CheckAccess::new(self.user.unwrap_or_default(), self.action, resource))
            .await?;
        let exit = if decision.allowed { Exit::Done } else { Exit::Refused };
        session.console.show(&DecisionView::from(decision)).await?;
        Ok(exit)
    }
}
