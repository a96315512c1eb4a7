//! The secrets and hosts of a repository's hooks and checks. No page ever has a secret's value.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::Result;
use braid_wire::{DeleteSecret, ListSecrets, Repository, SecretInfo, Secrets, SetSecret};

use super::settings::read_repository_id;
use crate::confirm::Question;
use crate::fields::invalid;
use crate::link::Link;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "secrets.html")]
pub(super) struct SecretList {
    action: Link,
    state: String,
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

async fn load(visit: &Visit) -> Result<Secrets> {
    visit.call(Service::list_secrets, ListSecrets::new(visit.repository().clone())).await
}

impl SecretList {
    pub(super) async fn of(visit: &Visit, repository: &Repository) -> Result<Self> {
        let found = load(visit).await?;
        Ok(Self {
            action: visit.link("secrets"),
            state: digest_of(&(repository.id.to_string(), &found.secrets)),
            secrets: found.secrets.into_iter().map(|secret| Row::new(visit, secret)).collect(),
            hosts: found.hosts.into_iter().map(|host| Row::new(visit, host)).collect(),
            may_manage: !repository.read_only && visit.may_in_repository(Action::ManageSecrets),
        })
    }
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (name, back) = (visit.form.text("name"), visit.link("settings"));
    let (id, secrets) = (read_repository_id(visit).await?, load(visit).await?.secrets);
    visit.check_state(&digest_of(&(id, &secrets)), "the secrets")?;
    let stored = secrets.into_iter().find(|secret| secret.name == name).map(|secret| Row::new(visit, secret));
    match visit.form.get("do") {
        "set" => {
            set(visit, name, stored.filter(|row| row.is_stored)).await?;
            done(&back, "saved")
        }
        "delete" => {
            let text = "Hooks and checks no longer get its value, which cannot be brought back.";
            let question = Question::new(format!("Delete the secret {name}?"), text, "Delete secret", &back);
            if let Some(page) = question.ask_unless_confirmed(visit) {
                return Ok(page);
            }
            visit.call(Service::delete_secret, DeleteSecret::new(visit.repository().clone(), name)).await?;
            done(&back, "removed")
        }
        other => Err(invalid(format!("a secret has no action '{other}'"))),
    }
}

/// Replacing needs a tick instead of a question, whose page would have to carry the value.
async fn set(visit: &Visit, name: String, replaced: Option<Row>) -> Result<()> {
    visit.form.required("value", "the value of the secret")?;
    if let Some(Row { source, .. }) = replaced.filter(|_| !visit.form.has("replace")) {
        return Err(invalid(format!(
            "nothing was saved, because the secret {name} exists ({source}). Its value cannot be brought back: \
             to lose it, tick “Replace an existing value”"
        )));
    }
    let value = visit.form.get("value").replace("\r\n", "\n");
    visit.call(Service::set_secret, SetSecret::new(visit.repository().clone(), name, value)).await.map(drop)
}
