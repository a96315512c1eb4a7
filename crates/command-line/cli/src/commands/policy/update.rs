//! `policy update`: replacing the statements of a policy.

use std::path::Path;

use braid_client::{Client, GetPolicy, Policy, UpdatePolicy};
use braid_types::Error;
use serde_json::Value;

use crate::failure::Failure;
use crate::rule_set::{Change, Changed, Plan, RuleSet, WithRemoved};
use crate::session::Session;
use crate::view::PolicyLine;

pub(super) async fn run(
    name: String,
    file: &Path,
    yes: bool,
    session: &mut Session<'_>,
) -> Result<(), Failure> {
    let document = session.read_text(file).await?;
    let given = statements(&document);
    // The server refuses a document without statements, so there is nothing to ask.
    let yes = yes || given.is_empty();
    let plan = Plan::new(Statements { name, document }, Change::Replace(given), yes, session).await?;
    let Changed { stored, removed } = plan.apply(session).await?;
    session.console.report(&WithRemoved { view: PolicyLine::from(stored), removed }).await
}

/// Returns each statement on one line, in a form that does not depend on its layout.
fn statements(document: &str) -> Vec<String> {
    let mut document: Value = serde_json::from_str(document).unwrap_or_default();
    document.sort_all_objects();
    document["statement"].as_array().into_iter().flatten().map(Value::to_string).collect()
}

struct Statements {
    name: String,
    /// The new document. It is sent as it was written, so that the server sees its mistakes.
    document: String,
}

impl RuleSet for Statements {
    type Rule = String;
    type Stored = Policy;
    const CAN_ADD: bool = false;

    fn title(&self) -> String {
        format!("the statements of policy '{}'", self.name)
    }

    fn rules(stored: &Policy) -> Vec<String> {
        statements(&stored.document)
    }

    async fn read(&self, client: &Client) -> Result<Policy, Error> {
        client.get_policy(GetPolicy::new(&self.name)).await
    }

    async fn write(&self, client: &Client, _: Vec<String>, seen: Option<&Policy>) -> Result<Policy, Error> {
        let if_revision = seen.map(|seen| seen.revision.clone());
        client
            .update_policy(UpdatePolicy { if_revision, ..UpdatePolicy::new(&self.name, &self.document) })
            .await
    }
}
