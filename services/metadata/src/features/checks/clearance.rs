//! Which secrets, variables and hosts a hook or a required check gets.
//!
//! | its authors | what is server-wide | what is stored in its repository, or bound to it |
//! |---|---|---|
//! | all have `braid:UseSecrets` there | yes | yes |
//! | one lacks that, or is not known exactly | yes | no |
//! | one is deleted or suspended, or has lost access to the repository | no | no |
//!
//! A required check gets nothing while hooks are off. The user who triggers a run does not matter.

use std::collections::{BTreeMap, BTreeSet};

use braid_auth::{Bindable, Principal, Scope, ServerBindings};
use braid_catalog::{HookMode, ScriptAuthor};
use braid_checks::VARIABLE_PREFIX;
use braid_policy::{Action, Resource};
use braid_types::{Code, Error, Result};
use reqwest::Url;

use super::identity::{Authors, ScriptFile};
use super::run::Run;
use crate::features::secrets::owner;

/// Maximum number of names in one hook.
const VARIABLES: usize = 1_000;

/// What one hook may use.
pub(super) struct Clearance {
    bindings: ServerBindings,
    /// Why it gets nothing.
    denial: Option<String>,
    /// Why it gets only what is server-wide.
    restriction: Option<String>,
}

impl Clearance {
    fn check(&self, scope: Scope, what: &str) -> Result<()> {
        let restriction = self.restriction.as_ref().filter(|_| scope != Scope::ServerWide);
        match self.denial.as_ref().or(restriction) {
            Some(reason) => Err(denied(format!("it may not use {what}, because {reason}"))),
            None => Ok(()),
        }
    }

    /// Narrows it to what these authors may use. `remedy` says how something else becomes the author.
    fn limit_to(&mut self, authors: &Authors, repository: &str, what: &str, remedy: &str) {
        let may = |user: &Principal, action: Action| {
            user.rights.allows(&action.on(Resource::Repository(repository)))
        };
        if !authors.are_active {
            self.denial = Some(format!("the author of {what} is deleted or suspended: {remedy}"));
        }
        for author in &authors.users {
            let user = &author.user;
            if author.id().is_none() {
                self.restriction =
                    Some(format!("Braid has no record of a user as the author of {what}: {remedy}"));
            } else if !may(author, Action::ReadRepository) && !may(author, Action::UseSecrets) {
                self.denial =
                    Some(format!("'{user}', who wrote {what}, has no access to the repository: {remedy}"));
            } else if !may(author, Action::UseSecrets) {
                let action = Action::UseSecrets.name();
                self.restriction =
                    Some(format!("'{user}', who wrote {what}, lacks {action}, which maintainers have"));
            }
        }
    }
}

impl Run<'_> {
    /// Returns what a hook with these files may use.
    pub(super) async fn clearance_of_hook(&self, files: &[ScriptFile]) -> Result<Clearance> {
        let mut clearance = self.full_clearance().await?;
        for file in files {
            let remedy = "change that file and upload it again, without a scoped token";
            let authors = self.authors_of(file).await?;
            clearance.limit_to(
                &authors,
                self.change.repository.name.as_str(),
                &format!("'{}'", file.path),
                remedy,
            );
        }
        Ok(clearance)
    }

    /// Returns what the required check with this name may use.
    pub(super) async fn clearance_of_check(&self, check: &str) -> Result<Clearance> {
        let repository = self.change.repository.name.as_str();
        let mut clearance = self.full_clearance().await?;
        let remedy = "set all checks again with `braid check set`, without a scoped token";
        clearance.limit_to(&self.author_of_check(check).await?, repository, "the check", remedy);
        if self.change.repository.checks.hooks == HookMode::Off {
            clearance.denial =
                Some(format!("hooks are off: `braid check hooks {repository} on` turns them on"));
        }
        Ok(clearance)
    }

    async fn full_clearance(&self) -> Result<Clearance> {
        Ok(Clearance {
            bindings: self.service.keys.server_bindings().await?,
            denial: None,
            restriction: None,
        })
    }

    async fn author_of_check(&self, check: &str) -> Result<Authors> {
        let Some(ScriptAuthor { user, user_id, .. }) = self.change.settings.required.author_of(check) else {
            return Ok(Authors::unknown(true, String::new()));
        };
        let Some(id) = user_id else {
            return Ok(Authors::unknown(self.service.keys.active_user(user).await?.is_some(), String::new()));
        };
        Ok(match self.service.present_user(user, *id).await? {
            Some(author) => Authors::known(vec![author], String::new()),
            None => Authors::unknown(false, String::new()),
        })
    }

    /// Returns the values of secrets and variables. A secret hides a variable of the same name.
    pub(super) async fn variables(
        &self,
        clearance: &Clearance,
        names: &BTreeSet<String>,
    ) -> Result<BTreeMap<String, String>> {
        if names.len() > VARIABLES {
            return Err(Error::new(
                Code::LimitExceeded,
                "hook",
                format!("it names more than {VARIABLES} variables"),
            ));
        }
        let repository = &self.change.repository;
        let secrets = self.service.keys.open_secrets(owner(repository), names).await?;
        let mut values = BTreeMap::new();
        for name in names {
            let scope = clearance.bindings.scope(Bindable::Variable, |bound| bound == name, repository.id);
            let variable = self.service.settings.hooks.as_ref().and_then(|hooks| hooks.variables.get(name));
            if let Some(secret) = secrets.get(name) {
                clearance.check(Scope::Bound, &format!("the secret {name}"))?;
                values.insert(name.clone(), secret.expose().to_owned());
            } else if let Some(value) = variable.filter(|_| scope != Scope::Elsewhere) {
                clearance.check(scope, &format!("the variable {name}"))?;
                values.insert(name.clone(), value.clone());
            } else if name.starts_with(VARIABLE_PREFIX) {
                let repository = &repository.name;
                return Err(denied(format!(
                    "the server has no variable {name} for this repository: `braid secret set {repository} {name}` stores a secret"
                )));
            }
        }
        Ok(values)
    }

    /// Parses a URL that a hook may reach.
    pub(super) fn reachable_url(&self, clearance: &Clearance, text: &str) -> Result<Url> {
        let (url, scope) =
            self.service.webhooks().check_for(&clearance.bindings, &self.change.repository, text)?;
        clearance.check(scope, &format!("the host '{}'", url.authority()))?;
        Ok(url)
    }
}

fn denied(message: String) -> Error {
    Error::new(Code::PermissionDenied, "hook", message)
}
