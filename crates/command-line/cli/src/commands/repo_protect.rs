//! `repo protect`: the patterns of protected branches.

use braid_client::{BranchProtection, Client, SetBranchProtection};
use braid_types::{Error, RepositoryName};
use clap::Args;

use crate::address::{Named, RepositoryAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::rule_set::{Changed, Manner, Plan, RuleSet, WithRemoved};
use crate::session::Session;
use crate::view::ProtectionView;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid repo protect lake --add 'release-*'
  braid repo protect lake --remove 'release-*'
  braid repo protect lake main 'release-*'    # only these
  braid repo protect lake                     # removes the protection

Without --add or --remove, the patterns replace all others. Before any goes, the command asks, or needs --yes.")]
pub(super) struct Protect {
    /// braid://name, or just its name
    repository: RepositoryAddress,
    /// Patterns of branch names; `*` matches any characters, `?` a single one
    patterns: Vec<Named<String>>,
    /// Remove this pattern, and keep the others (repeatable)
    #[arg(long, value_name = "PATTERN")]
    remove: Vec<Named<String>>,
    #[command(flatten)]
    manner: Manner,
}

impl Protect {
    pub(super) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let repository = self.repository.0;
        let change = self
            .manner
            .change(Named::all(self.patterns, &repository)?, Named::all(self.remove, &repository)?);
        let plan = Plan::new(Protected(repository), change, self.manner.yes, &mut session).await?;
        let Changed { stored, removed } = plan.apply(&mut session).await?;
        session.console.report(&WithRemoved { view: ProtectionView::from(stored), removed }).await?;
        Ok(Exit::Done)
    }
}

struct Protected(RepositoryName);

impl RuleSet for Protected {
    type Rule = String;
    type Stored = BranchProtection;

    fn title(&self) -> String {
        format!("the protected branches of '{}'", self.0)
    }

    fn rules(stored: &BranchProtection) -> Vec<String> {
        stored.patterns.clone()
    }

    async fn read(&self, client: &Client) -> Result<BranchProtection, Error> {
        client.get_branch_protection(&self.0).await
    }

    async fn write(
        &self,
        client: &Client,
        patterns: Vec<String>,
        seen: Option<&BranchProtection>,
    ) -> Result<BranchProtection, Error> {
        let if_revision = seen.map(|seen| seen.revision.clone());
        client
            .set_branch_protection(SetBranchProtection { repository: self.0.clone(), patterns, if_revision })
            .await
    }
}
