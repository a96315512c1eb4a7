//! Which repositories get the server's variables and allowed hosts. Until it is bound, a host is for all repositories, and a
//! variable only for what administrators have written.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::{Code, Error, IdentityHasher, RepositoryId, RepositoryName};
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
    /// All repositories get it: it is a shared variable, or a host that is not bound.
    ServerWide,
    /// It is a variable that is neither bound nor shared.
    Unbound,
    /// It is bound to this one.
    Bound,
    /// It is bound, but not to this one.
    Elsewhere,
}

/// Stands for the content of an action file or a script.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileDigest([u8; 32]);

impl FileDigest {
    /// Returns that of a file's content.
    pub fn of(content: &[u8]) -> Self {
        Self(IdentityHasher::new().bytes(content).finish())
    }
}

/// A change of one binding.
#[derive(Debug, Clone, Copy)]
pub enum BindingChange<'a> {
    /// Adds a repository.
    Bind(SecretOwner<'a>),
    /// Adds a repository, in which these files get the variable whoever has written them. A shared variable stays shared.
    Vouch(SecretOwner<'a>, &'a BTreeSet<FileDigest>),
    /// Removes a repository. The others do not get it back, even if that was the last.
    Unbind(&'a RepositoryName),
    /// Gives it to all repositories.
    Share,
}

/// All bindings of an installation.
#[derive(Debug, Clone, Default)]
pub struct ServerBindings(StoredServerBindings);

impl ServerBindings {
    /// Returns the scope of what `is_meant` selects by name. A host can have two names, with and without its port.
    pub fn scope(&self, kind: Bindable, is_meant: impl Fn(&str) -> bool, repository: RepositoryId) -> Scope {
        let mut meant = self.of(kind).iter().filter(|binding| is_meant(&binding.name)).peekable();
        if meant.peek().is_none() {
            let is_shared = self.0.shared_variables.iter().any(|name| is_meant(name));
            if kind == Bindable::Host || is_shared { Scope::ServerWide } else { Scope::Unbound }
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

    /// Returns the names of the shared variables.
    pub fn shared_variables(&self) -> &[String] {
        &self.0.shared_variables
    }

    /// Returns whether a file with this content gets a variable in a repository, whoever has written it.
    pub fn is_vouched_for(&self, variable: &str, repository: RepositoryId, content: &[u8]) -> bool {
        let binding = self.0.variables.iter().filter(|binding| binding.name == variable);
        let mut bound = binding.flat_map(|binding| &binding.repositories);
        let Some(bound) = bound.find(|one| one.id == repository.as_bytes()) else { return false };
        !bound.vouched_files.is_empty() && bound.vouched_files.contains(&FileDigest::of(content).0.to_vec())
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
        let is_shared = kind == Bindable::Variable && self.0.shared_variables.iter().any(|one| one == name);
        let all = match kind {
            Bindable::Variable => &mut self.0.variables,
            Bindable::Host => &mut self.0.hosts,
        };
        let mut repositories = all.iter().find(|one| one.name == name).map(|one| one.repositories.clone());
        match change {
            BindingChange::Bind(owner) => {
                add_repository(repositories.get_or_insert_default(), owner, &BTreeSet::new());
            }
            BindingChange::Vouch(..) if is_shared => return true,
            BindingChange::Vouch(owner, files) => {
                add_repository(repositories.get_or_insert_default(), owner, files);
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
        if kind == Bindable::Variable {
            let shared = &mut self.0.shared_variables;
            shared.retain(|one| one != name);
            shared.extend(matches!(change, BindingChange::Share).then(|| name.to_owned()));
            shared.sort();
        }
        true
    }
}

/// Adds a repository to a binding. It keeps the files that were vouched for, but not those of an earlier one with its name.
fn add_repository(bound: &mut Vec<BoundRepository>, owner: SecretOwner<'_>, files: &BTreeSet<FileDigest>) {
    let earlier = bound.iter().filter(|one| one.id == owner.id.as_bytes());
    let mut vouched: BTreeSet<_> = earlier.flat_map(|one| one.vouched_files.clone()).collect();
    vouched.extend(files.iter().map(|digest| digest.0.to_vec()));
    bound.retain(|one| one.name != owner.name.as_str());
    bound.push(BoundRepository {
        name: owner.name.to_string(),
        id: owner.id.as_bytes().to_vec(),
        vouched_files: vouched.into_iter().collect(),
    });
    bound.sort_by(|one, other| one.name.cmp(&other.name));
}

impl Keys {
    /// Returns the present bindings.
    #[boxed]
    pub async fn server_bindings(&self) -> Result<ServerBindings, AuthError> {
        load_bindings(&*self.reads().await?).await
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
        assert_eq!(scopes(&bindings), [Scope::ServerWide; 2]);

        bindings.apply(
            Bindable::Host,
            "ci.test",
            BindingChange::Bind(SecretOwner { name: &lake, id: first }),
        );
        assert_eq!(scopes(&bindings), [Scope::Bound, Scope::Elsewhere]);
        assert!(bindings.apply(Bindable::Host, "ci.test", BindingChange::Unbind(&lake)));
        assert!(!bindings.apply(Bindable::Host, "ci.test", BindingChange::Unbind(&lake)));
        assert_eq!(scopes(&bindings), [Scope::Elsewhere; 2]);

        bindings.apply(Bindable::Host, "ci.test", BindingChange::Share);
        assert_eq!(scopes(&bindings), [Scope::ServerWide; 2]);
    }

    #[test]
    fn a_variable_is_for_all_only_while_it_is_shared() {
        let lake: RepositoryName = "lake".parse().unwrap();
        let [id, other] = [1, 2].map(|byte| RepositoryId::from_bytes([byte; 16]));
        let (owner, files) = (SecretOwner { name: &lake, id }, BTreeSet::new());
        let mut bindings = ServerBindings::default();
        for (change, scope) in [
            (BindingChange::Unbind(&lake), Scope::Unbound),
            (BindingChange::Share, Scope::ServerWide),
            (BindingChange::Vouch(owner, &files), Scope::ServerWide),
            (BindingChange::Bind(owner), Scope::Elsewhere),
            (BindingChange::Unbind(&lake), Scope::Elsewhere),
        ] {
            bindings.apply(Bindable::Variable, "KEY", change);
            assert_eq!(bindings.scope(Bindable::Variable, |name| name == "KEY", other), scope, "{change:?}");
        }
        assert!(bindings.shared_variables().is_empty());
    }

    #[test]
    fn vouching_holds_for_one_content_variable_and_repository_until_it_is_unbound() {
        let lake: RepositoryName = "lake".parse().unwrap();
        let [id, other] = [1, 2].map(|byte| RepositoryId::from_bytes([byte; 16]));
        let (owner, files) = (SecretOwner { name: &lake, id }, BTreeSet::from([FileDigest::of(b"hook")]));
        let mut bindings = ServerBindings::default();
        for change in [BindingChange::Vouch(owner, &files), BindingChange::Bind(owner)] {
            bindings.apply(Bindable::Variable, "KEY", change);
            assert!(bindings.is_vouched_for("KEY", id, b"hook"));
        }
        assert!(!bindings.is_vouched_for("KEY", id, b"changed"));
        assert!(!bindings.is_vouched_for("OTHER", id, b"hook"));
        assert!(!bindings.is_vouched_for("KEY", other, b"hook"));
        for change in [BindingChange::Unbind(&lake), BindingChange::Bind(owner)] {
            bindings.apply(Bindable::Variable, "KEY", change);
            assert!(!bindings.is_vouched_for("KEY", id, b"hook"));
        }
    }
}
