//! Which secrets, variables and hosts a hook or a required check gets.
//!
//! | its authors | what is server-wide | what is stored in its repository, or bound to it | an unbound variable |
//! |---|---|---|---|
//! | all are recorded, and may bind variables | yes | yes | yes |
//! | all have `braid:UseSecrets` there | yes | yes | no |
//! | one lacks that, or is not known exactly | yes | no | no |
//! | one is deleted or suspended, or has lost access to the repository | no | no | no |
//!
//! The authors of a file do not matter for a variable whose binding vouches for that file.
//!
//! A required check gets nothing while hooks are off. The user who triggers a run does not matter.

use std::collections::{BTreeMap, BTreeSet};

use braid_auth::{Bindable, Principal, Scope, ServerBindings};
use braid_catalog::extend::{HookMode, ScriptAuthor};
use braid_checks::VARIABLE_PREFIX;
use braid_feature_feed::get_webhook_sender;
use braid_policy::{Action, Resource};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use reqwest::Url;

use super::identity::{Authors, ScriptFile};
use super::run::RunningChecks;
use crate::secrets::owner;

/// Maximum number of names in one hook.
const VARIABLES: usize = 1_000;

/// What one hook may use.
pub(super) struct Clearance {
    bindings: ServerBindings,
    limits: Vec<Limit>,
}

/// What the authors of one file, or of a required check, may not use.
#[derive(Default)]
struct Limit {
    /// The file's content.
    content: Option<Bytes>,
    /// Why it gets nothing.
    denial: Option<String>,
    /// Why it gets only what is server-wide.
    restriction: Option<String>,
    /// Why it gets no unbound variable.
    without_unbound: Option<String>,
}

impl Clearance {
    fn check(&self, scope: Scope, what: &str) -> Result<()> {
        self.check_unless(scope, what, &|_| false)
    }

    /// Leaves out the limits of the files whose content `is_vouched_for`.
    fn check_unless(&self, scope: Scope, what: &str, is_vouched_for: &dyn Fn(&[u8]) -> bool) -> Result<()> {
        let limits =
            self.limits.iter().rev().filter(|limit| !limit.content.as_deref().is_some_and(is_vouched_for));
        let denials = limits.clone().filter_map(|limit| limit.denial.as_ref());
        let restrictions = limits.filter_map(|limit| match scope {
            Scope::ServerWide => None,
            Scope::Unbound => limit.without_unbound.as_ref(),
            Scope::Bound | Scope::Elsewhere => limit.restriction.as_ref(),
        });
        match denials.chain(restrictions).next() {
            Some(reason) => Err(denied(format!("it may not use {what}, because {reason}"))),
            None => Ok(()),
        }
    }
}

impl Limit {
    /// Returns the limit of these authors. `remedy` says how something else becomes the author.
    fn of(authors: &Authors, repository: &str, what: &str, remedy: &str) -> Self {
        let mut limit = Self::default();
        let may_bind = |user: &Principal| {
            user.id().is_some()
                && user.rights.allows(&Action::ManageServerBindings.on(Resource::Installation))
        };
        if authors.are_presumed || !authors.users.iter().all(may_bind) {
            limit.without_unbound = Some(format!(
                "it is not bound, and no administrator of the installation is on record as the author of {what}: \
                 an administrator can bind it with `braid secret bind {repository} NAME`"
            ));
        }
        let may = |user: &Principal, action: Action| {
            user.rights.allows(&action.on(Resource::Repository(repository)))
        };
        if !authors.are_active {
            limit.denial = Some(format!("the author of {what} is deleted or suspended: {remedy}"));
        }
        for author in &authors.users {
            let user = &author.user;
            if author.id().is_none() {
                limit.restriction =
                    Some(format!("Braid has no record of a user as the author of {what}: {remedy}"));
            } else if !may(author, Action::ReadRepository) && !may(author, Action::UseSecrets) {
                limit.denial =
                    Some(format!("'{user}', who wrote {what}, has no access to the repository: {remedy}"));
            } else if !may(author, Action::UseSecrets) {
                let action = Action::UseSecrets.name();
                limit.restriction =
                    Some(format!("'{user}', who wrote {what}, lacks {action}, which maintainers have"));
            }
        }
        limit
    }
}

impl RunningChecks<'_> {
    /// Returns what a hook with these files may use.
    pub(super) async fn clearance_of_hook(&self, files: &[ScriptFile]) -> Result<Clearance> {
        let mut clearance = self.full_clearance().await?;
        for file in files {
            let remedy = "change that file and upload it again, without a scoped token";
            let authors = self.authors_of(file).await?;
            let repository = self.change.repository.name.as_str();
            let limit = Limit::of(&authors, repository, &format!("'{}'", file.path), remedy);
            clearance.limits.push(Limit { content: Some(file.content.clone()), ..limit });
        }
        Ok(clearance)
    }

    /// Returns what the required check with this name may use.
    pub(super) async fn clearance_of_check(&self, check: &str) -> Result<Clearance> {
        let repository = self.change.repository.name.as_str();
        let mut clearance = self.full_clearance().await?;
        let remedy = "set all checks again with `braid check set`, without a scoped token";
        let mut limit = Limit::of(&self.author_of_check(check).await?, repository, "the check", remedy);
        if self.change.repository.checks.hooks == HookMode::Off {
            limit.denial = Some(format!("hooks are off: `braid check hooks {repository} on` turns them on"));
        }
        clearance.limits.push(limit);
        Ok(clearance)
    }

    async fn full_clearance(&self) -> Result<Clearance> {
        Ok(Clearance { bindings: self.service.keys.server_bindings().await?, limits: Vec::new() })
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
                let is_vouched_for =
                    |content: &[u8]| clearance.bindings.is_vouched_for(name, repository.id, content);
                clearance.check_unless(scope, &format!("the variable {name}"), &is_vouched_for)?;
                values.insert(name.clone(), value.clone());
            } else if name.starts_with(VARIABLE_PREFIX) {
                let repository = &repository.name;
                return Err(denied(format!(
                    "the server has no variable {name} for this repository: `braid secret set {repository} {name}` stores a secret, \
                     and `braid secret bind` gives it a variable of the server"
                )));
            }
        }
        Ok(values)
    }

    /// Parses a URL that a hook may reach.
    pub(super) fn reachable_url(&self, clearance: &Clearance, text: &str) -> Result<Url> {
        let (url, scope) =
            get_webhook_sender(self.service).check_for(&clearance.bindings, &self.change.repository, text)?;
        clearance.check(scope, &format!("the host '{}'", url.authority()))?;
        Ok(url)
    }
}

fn denied(message: String) -> Error {
    Error::new(Code::PermissionDenied, "hook", message)
}
