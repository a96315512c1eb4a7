//! Which repositories get the server's variables and allowed hosts. Each is for all repositories until it is bound.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_kv::{Kv, Mode, Transaction};
use braid_types::{Code, Error, RepositoryId, RepositoryName};
use bytes::Bytes;

use crate::change::{Change, carry_out};
use crate::record::secrets::{BoundRepository, SERVER_BINDINGS, StoredServerBinding, StoredServerBindings};
use crate::{AuthError, Keys, SecretOwner, record};

/// What can be bound.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bindable {
    /// A `LAKEFSACTION_` variable.
    Variable,
    /// An entry of `--webhook-hosts`, in lower case.
    Host,
}

impl Bindable {
    /// Returns the command that binds one.
    pub fn command(self) -> &'static str {
        match self {
            Self::Variable => "braid secret bind",
            Self::Host => "braid host bind",
        }
    }

    /// Returns what messages call it.
    pub fn noun(self) -> &'static str {
        match self {
            Self::Variable => "variable",
            Self::Host => "host",
        }
    }
}

/// What a variable or a host is to one repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// It is not bound, so all repositories get it.
    ServerWide,
    /// It is bound to this one.
    Bound,
    /// It is bound, but not to this one.
    Elsewhere,
}

/// A change of one binding.
#[derive(Debug, Clone, Copy)]
pub enum BindingChange<'a> {
    /// Adds a repository.
    Bind(SecretOwner<'a>),
    /// Removes a repository. The others do not get it back, even if that was the last.
    Unbind(&'a RepositoryName),
    /// Gives it to all repositories again.
    Share,
}

/// All bindings of an installation.
#[derive(Debug, Clone, Default)]
pub struct ServerBindings(StoredServerBindings);

impl ServerBindings {
    /// Returns the bindings if roles are required. It needs no master key.
    #[boxed]
    pub async fn if_roles_are_required(kv: &dyn Kv) -> Result<Option<Self>, AuthError> {
        let txn = kv.begin(Mode::Optimistic).await?;
        match txn.get(record::ROLES_REQUIRED).await? {
            Some(_) => load_bindings(&*txn).await.map(Some),
            None => Ok(None),
        }
    }

    /// Returns the scope of what `is_meant` selects by name. A host can have two names, with and without its port.
    pub fn scope(&self, kind: Bindable, is_meant: impl Fn(&str) -> bool, repository: RepositoryId) -> Scope {
        let mut meant = self.of(kind).iter().filter(|binding| is_meant(&binding.name)).peekable();
        if meant.peek().is_none() {
            Scope::ServerWide
        } else if meant.flat_map(|binding| &binding.repositories).any(|one| one.id == repository.as_bytes()) {
            Scope::Bound
        } else {
            Scope::Elsewhere
        }
    }

    /// Returns the names that are bound, each with those of its repositories.
    pub fn list(&self, kind: Bindable) -> Vec<(String, Vec<String>)> {
        let names =
            |binding: &StoredServerBinding| binding.repositories.iter().map(|one| one.name.clone()).collect();
        self.of(kind).iter().map(|binding| (binding.name.clone(), names(binding))).collect()
    }

    /// Returns a warning for each of a server's variables and hosts that all repositories get.
    pub fn warnings(&self, variables: &[String], hosts: &[String]) -> Vec<String> {
        let variables = variables.iter().map(|name| (Bindable::Variable, name.clone()));
        let all = variables.chain(hosts.iter().map(|name| (Bindable::Host, name.to_lowercase())));
        let unbound = all.filter(|(kind, name)| self.of(*kind).iter().all(|binding| binding.name != *name));
        let warning = |(kind, name): (Bindable, String)| {
            let command = kind.command();
            format!(
                "the hooks of every repository can use the {} {name}: `{command} REPOSITORY {name}` ends that",
                kind.noun()
            )
        };
        unbound.map(warning).collect()
    }

    fn of(&self, kind: Bindable) -> &[StoredServerBinding] {
        match kind {
            Bindable::Variable => &self.0.variables,
            Bindable::Host => &self.0.hosts,
        }
    }

    pub(crate) fn ids_of(&self, name: &RepositoryName) -> BTreeSet<RepositoryId> {
        let all = self.0.variables.iter().chain(&self.0.hosts).flat_map(|binding| &binding.repositories);
        all.filter(|one| one.name == name.as_str())
            .filter_map(|one| RepositoryId::from_slice(&one.id))
            .collect()
    }

    pub(crate) fn remove_repository(&mut self, id: RepositoryId) {
        for binding in self.0.variables.iter_mut().chain(&mut self.0.hosts) {
            binding.repositories.retain(|one| one.id != id.as_bytes());
        }
    }

    /// Returns `false` if there was nothing to unbind.
    fn apply(&mut self, kind: Bindable, name: &str, change: BindingChange<'_>) -> bool {
        let all = match kind {
            Bindable::Variable => &mut self.0.variables,
            Bindable::Host => &mut self.0.hosts,
        };
        let mut repositories = all.iter().find(|one| one.name == name).map(|one| one.repositories.clone());
        match change {
            BindingChange::Bind(owner) => {
                let bound = repositories.get_or_insert_default();
                bound.retain(|one| one.name != owner.name.as_str());
                bound
                    .push(BoundRepository { name: owner.name.to_string(), id: owner.id.as_bytes().to_vec() });
                bound.sort_by(|one, other| one.name.cmp(&other.name));
            }
            BindingChange::Unbind(repository) => {
                let Some(bound) = &mut repositories else { return false };
                let Some(at) = bound.iter().position(|one| one.name == repository.as_str()) else {
                    return false;
                };
                bound.remove(at);
            }
            BindingChange::Share => repositories = None,
        }
        all.retain(|one| one.name != name);
        all.extend(
            repositories.map(|repositories| StoredServerBinding { name: name.to_owned(), repositories }),
        );
        all.sort_by(|one, other| one.name.cmp(&other.name));
        true
    }
}

impl Keys {
    /// Returns the present bindings.
    #[boxed]
    pub async fn server_bindings(&self) -> Result<ServerBindings, AuthError> {
        load_bindings(&*self.reads().await?).await
    }

    /// Returns the bindings if roles are required.
    #[boxed]
    pub async fn server_bindings_under_required_roles(&self) -> Result<Option<ServerBindings>, AuthError> {
        ServerBindings::if_roles_are_required(&*self.kv).await
    }

    /// Changes the binding of a variable or a host, and returns all bindings.
    ///
    /// # Errors
    /// One with [`Code::SettingNotFound`] if it is not bound to the repository to unbind.
    #[boxed]
    pub async fn change_server_binding(
        &self,
        kind: Bindable,
        name: &str,
        change: BindingChange<'_>,
    ) -> Result<ServerBindings, AuthError> {
        carry_out(&self.kv, "bindings", &Rebind { kind, name, change }).await
    }
}

pub(crate) async fn load_bindings(txn: &dyn Transaction) -> Result<ServerBindings, AuthError> {
    let row = txn.get(SERVER_BINDINGS).await?;
    Ok(ServerBindings(
        row.map(|row| record::decode("bindings of the server", &row)).transpose()?.unwrap_or_default(),
    ))
}

pub(crate) fn save_bindings(txn: &mut dyn Transaction, bindings: &ServerBindings) {
    txn.put(Bytes::from_static(SERVER_BINDINGS), record::encode(&bindings.0));
}

struct Rebind<'a> {
    kind: Bindable,
    name: &'a str,
    change: BindingChange<'a>,
}

#[boxed]
impl Change for Rebind<'_> {
    type Answer = ServerBindings;

    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<ServerBindings, AuthError> {
        let mut bindings = load_bindings(txn).await?;
        if !bindings.apply(self.kind, self.name, self.change) && !again {
            let message = format!("the {} '{}' is not bound to that repository", self.kind.noun(), self.name);
            return Err(Error::new(Code::SettingNotFound, self.name, message).into());
        }
        save_bindings(txn, &bindings);
        Ok(bindings)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_bound_once_stays_closed_until_it_is_shared() {
        let lake: RepositoryName = "lake".parse().unwrap();
        let [first, second] = [1, 2].map(|byte| RepositoryId::from_bytes([byte; 16]));
        let mut bindings = ServerBindings::default();
        let scopes = |bindings: &ServerBindings| {
            [first, second].map(|id| bindings.scope(Bindable::Host, |name| name == "ci.test", id))
        };
        let warnings =
            |bindings: &ServerBindings| bindings.warnings(&["KEY".into()], &["CI.test".into()]).len();
        assert_eq!((scopes(&bindings), warnings(&bindings)), ([Scope::ServerWide; 2], 2));

        bindings.apply(
            Bindable::Host,
            "ci.test",
            BindingChange::Bind(SecretOwner { name: &lake, id: first }),
        );
        assert_eq!((scopes(&bindings), warnings(&bindings)), ([Scope::Bound, Scope::Elsewhere], 1));
        assert!(bindings.apply(Bindable::Host, "ci.test", BindingChange::Unbind(&lake)));
        assert!(!bindings.apply(Bindable::Host, "ci.test", BindingChange::Unbind(&lake)));
        assert_eq!(scopes(&bindings), [Scope::Elsewhere; 2]);

        bindings.apply(Bindable::Host, "ci.test", BindingChange::Share);
        assert_eq!(scopes(&bindings), [Scope::ServerWide; 2]);
    }
}
