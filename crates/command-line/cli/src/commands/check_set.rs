//! `check set`: a repository's required checks.

use std::path::PathBuf;

use braid_checks::{CheckListing, ListedCheck};
use braid_client::{Checks, Client, GetChecks, SetChecks};
use braid_types::{Code, Error, RepositoryName};
use clap::Args;

use super::check::read_document;
use crate::address::RepositoryAddress;
use crate::arguments::not_blank;
use crate::failure::Failure;
use crate::rule_set::{Change, Changed, Manner, Plan, Rule, RuleSet, WithRemoved};
use crate::session::Session;
use crate::view::ChecksView;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid check set lake checks.yaml
  braid check set lake --add one-more.yaml
  braid check set lake --remove only-parquet
  braid check set lake --none

The file is YAML:
  checks:
    - {name: only-parquet, branches: [main], type: file_endings, paths: [tables/], allow: [.parquet]}
    - {name: reviewed, branches: [main], type: approvals, count: 1}

The types are frozen, append_only, max_deleted, file_endings, attributes, commit_metadata, parquet_schema, quota, approvals,
status, webhook, airflow and lua. docs/guides/checks.md has their keys.

Without --add or --remove, the file replaces all checks. Before any goes, the command asks, or needs --yes. With --add,
a check of the file replaces only the one of its name.")]
pub(super) struct Set {
    /// braid://repository, or just its name
    repository: RepositoryAddress,
    /// File with the checks; '-' for standard input
    #[arg(required_unless_present_any = ["none", "remove"])]
    file: Option<PathBuf>,
    /// Remove the check of this name, and keep the others (repeatable)
    #[arg(long, value_name = "NAME", allow_hyphen_values = true)]
    remove: Vec<String>,
    /// Remove all required checks
    #[arg(long, conflicts_with_all = ["file", "remove", "add"])]
    none: bool,
    /// Fail unless the checks still have this revision, which `braid check get -o json` prints
    #[arg(long, value_name = "REVISION", value_parser = not_blank, allow_hyphen_values = true)]
    if_revision: Option<String>,
    #[command(flatten)]
    manner: Manner,
}

impl Set {
    pub(super) async fn run(self, session: &mut Session<'_>) -> Result<(), Failure> {
        let document = match &self.file {
            Some(file) => read_document(session, file).await?,
            None => String::new(),
        };
        let given = listing(&document);
        let change = self.manner.change(given.clone().unwrap_or_default().checks, self.remove);
        let (replacement, yes) = match change {
            // The server says what is wrong with a document, so there is nothing to ask.
            Change::Replace(_) => (Some(document), self.manner.yes || given.is_err()),
            Change::Edit { .. } => given.map(|_| (None, self.manner.yes))?,
        };
        let set =
            RequiredChecks { repository: self.repository.0, replacement, if_revision: self.if_revision };
        let Changed { stored, removed } = Plan::new(set, change, yes, session).await?.apply(session).await?;
        session.console.report(&WithRemoved { view: ChecksView::from(stored), removed }).await
    }
}

fn listing(document: &str) -> Result<CheckListing, Error> {
    CheckListing::parse(document)
        .map_err(|reason| Error::new(Code::InvalidArgument, "document", format!("invalid checks: {reason}")))
}

impl Rule for ListedCheck {
    fn key(&self) -> &str {
        &self.name
    }
}

struct RequiredChecks {
    repository: RepositoryName,
    /// The document that replaces the present one, which is stored as it was written.
    replacement: Option<String>,
    if_revision: Option<String>,
}

impl RuleSet for RequiredChecks {
    type Rule = ListedCheck;
    type Stored = Checks;

    fn title(&self) -> String {
        format!("the required checks of '{}'", self.repository)
    }

    fn rules(stored: &Checks) -> Vec<ListedCheck> {
        listing(&stored.document).unwrap_or_default().checks
    }

    async fn read(&self, client: &Client) -> Result<Checks, Error> {
        client.get_checks(GetChecks::new(self.repository.clone())).await
    }

    async fn write(
        &self,
        client: &Client,
        checks: Vec<ListedCheck>,
        seen: Option<&Checks>,
    ) -> Result<Checks, Error> {
        let mut request = SetChecks::new(self.repository.clone());
        request.replace_document = true;
        request.document = match &self.replacement {
            Some(document) => document.clone(),
            None => listing(seen.map_or("", |seen| &seen.document))?.with(&checks),
        };
        request.expected_revision =
            self.if_revision.clone().or_else(|| seen.map(|seen| seen.revision.clone()));
        client.set_checks(request).await
    }
}
