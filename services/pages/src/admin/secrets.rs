//! The secrets and hosts of a repository's hooks and checks. No page ever has a secret's value.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::Result;
use braid_wire::{DeleteSecret, ListSecrets, SecretInfo, SetSecret};

use crate::confirm::{Question, is_confirmed};
use crate::fields::invalid;
use crate::link::Link;
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "secrets.html")]
pub(super) struct SecretList {
    action: Link,
    secrets: Vec<Row>,
    hosts: Vec<Row>,
    may_manage: bool,
}

struct Row {
    name: String,
    /// Where it comes from.
    source: String,
    is_stored: bool,
}

impl Row {
    fn new(visit: &Visit, SecretInfo { name, source, user, set_at, .. }: SecretInfo) -> Self {
        let is_stored = source == "stored";
        let source = match (source.as_str(), user.zip(set_at)) {
            (_, Some((user, time))) => format!("set by {user}, {}", visit.when(time).rough),
            ("bound", None) => "from the server, bound to this repository".to_owned(),
            ("unbound", None) => "from the server, only for hooks that administrators wrote".to_owned(),
            ("server-wide", None) => "from the server, for all repositories".to_owned(),
            (other, None) => other.to_owned(),
        };
        Self { name, source, is_stored }
    }
}

impl SecretList {
    pub(super) async fn of(visit: &Visit) -> Result<Self> {
        let found = visit.call(Service::list_secrets, ListSecrets::new(visit.repository().clone())).await?;
        Ok(Self {
            action: visit.link("secrets"),
            secrets: found.secrets.into_iter().map(|secret| Row::new(visit, secret)).collect(),
            hosts: found.hosts.into_iter().map(|host| Row::new(visit, host)).collect(),
            may_manage: visit.may_in_repository(Action::ManageSecrets),
        })
    }
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let repository = visit.repository().clone();
    let name = visit.form.text("name");
    let back = visit.link("settings");
    match visit.form.get("do") {
        "set" => {
            visit.form.required("value", "the value of the secret")?;
            let value = visit.form.get("value").replace("\r\n", "\n");
            visit.call(Service::set_secret, SetSecret::new(repository, name, value)).await?;
            done(&back, "saved")
        }
        "delete" if is_confirmed(visit) => {
            visit.call(Service::delete_secret, DeleteSecret::new(repository, name)).await?;
            done(&back, "removed")
        }
        "delete" => {
            let text = "Hooks and checks no longer get its value, which cannot be brought back.";
            Question::new(format!("Delete the secret {name}?"), text, "Delete secret", &back).ask(visit)
        }
        other => Err(invalid(format!("a secret has no action '{other}'"))),
    }
}
