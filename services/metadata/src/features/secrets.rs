//! Requests about the secrets of repositories, and about the bindings of the server's variables and allowed hosts.

use std::collections::BTreeMap;

use braid_auth::{Bindable, BindingChange, Principal, Scope, Secret, SecretOwner, ServerBindings};
use braid_catalog::RepositoryRecord;
use braid_checks::VARIABLE_PREFIX;
use braid_types::{Code, Error, RepositoryId, Result};
use braid_wire as wire;

use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;

/// Maximum size of the name of a variable or a host.
const NAME_BYTES: usize = 300;

pub(crate) fn owner(repository: &RepositoryRecord) -> SecretOwner<'_> {
    SecretOwner { name: &repository.name, id: repository.id }
}

impl Service {
    /// Lists what a repository's hooks and checks can use.
    pub fn list_secrets<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListSecrets,
    ) -> Reply<'a, wire::Secrets> {
        let call = call!(LIST_SECRETS, request.repository);
        self.read(caller, call, request, move |request: wire::ListSecrets| async move {
            self.shown_secrets(&self.catalog.repository(&request.repository).await?).await
        })
    }

    /// Stores a secret.
    pub fn set_secret<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetSecret,
    ) -> Reply<'a, wire::Secrets> {
        let call = call!(SET_SECRET, request.repository).about(about_secret(&request.name));
        let handle = move |request: wire::SetSecret, by: Principal| async move {
            let repository = self.catalog.writable_repository(&request.repository).await?;
            let value = Secret::new(request.value.expose().to_owned());
            self.keys.set_secret(owner(&repository), &request.name, &value, &by.user).await?;
            self.shown_secrets(&repository).await.map_err(Error::that_may_have_happened)
        };
        self.manage(caller, call, request, handle)
    }

    /// Deletes a secret.
    pub fn delete_secret<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteSecret,
    ) -> Reply<'a, wire::Secrets> {
        let call = call!(DELETE_SECRET, request.repository).about(about_secret(&request.name));
        let handle = move |request: wire::DeleteSecret, _| async move {
            let repository = self.catalog.writable_repository(&request.repository).await?;
            self.keys.delete_secret(owner(&repository), &request.name).await?;
            self.shown_secrets(&repository).await.map_err(Error::that_may_have_happened)
        };
        self.manage(caller, call, request, handle)
    }

    /// Lists the server's variables and allowed hosts.
    pub fn list_server_bindings<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListServerBindings,
    ) -> Reply<'a, wire::ServerBindings> {
        self.read(caller, call!(LIST_SERVER_BINDINGS), request, move |_| async move {
            Ok(self.shown_bindings(&self.keys.server_bindings().await?))
        })
    }

    /// Changes which repositories get a variable or a host.
    pub fn change_server_binding<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ChangeServerBinding,
    ) -> Reply<'a, wire::ServerBindings> {
        let name = request.name.split('=').next().unwrap_or_default();
        let about = format!("{} {} '{name}'", request.action, request.kind);
        let call = call!(CHANGE_SERVER_BINDING).about(about).concerning(request.repository.clone());
        self.manage(caller, call, request, move |request, _| Box::pin(self.rebind(caller, request)))
    }

    async fn rebind(
        &self,
        caller: &Caller,
        request: wire::ChangeServerBinding,
    ) -> Result<wire::ServerBindings> {
        let (kind, name) = bindable(&request.kind, &request.name)?;
        let repository;
        let change = match (request.action.as_str(), &request.repository) {
            ("bind", Some(name)) => {
                repository = self.catalog.repository(name).await?;
                BindingChange::Bind(owner(&repository))
            }
            ("unbind", Some(name)) => BindingChange::Unbind(name),
            ("share", None) => BindingChange::Share,
            _ => {
                return Err(invalid(
                    "action",
                    "the action is bind or unbind with a repository, or share without one",
                ));
            }
        };
        let bindings = self.keys.change_server_binding(kind, &name, change).await?;
        if !self.configured(kind).contains(&name) {
            let place = if kind == Bindable::Host { "--webhook-hosts" } else { "its environment" };
            caller.warnings.add(&format!(
                "this server has no {} '{name}' in {place}, so no hook gets it yet",
                kind.noun()
            ));
        }
        Ok(self.shown_bindings(&bindings))
    }

    fn configured(&self, kind: Bindable) -> Vec<String> {
        match kind {
            Bindable::Variable => self.settings.variable_names(),
            Bindable::Host => self.settings.webhook_hosts.iter().map(|host| host.to_lowercase()).collect(),
        }
    }

    async fn shown_secrets(&self, repository: &RepositoryRecord) -> Result<wire::Secrets> {
        let bindings = self.keys.server_bindings().await?;
        let mut secrets = self.of_server(&bindings, Bindable::Variable, repository.id);
        for stored in self.keys.secrets(owner(repository)).await? {
            let mut secret = wire::SecretInfo::new(&stored.name, "stored");
            secret.user = Some(stored.user);
            secret.set_at = Some(stored.time);
            secret.revision = stored.revision;
            secrets.insert(stored.name, secret);
        }
        let hosts = self.of_server(&bindings, Bindable::Host, repository.id);
        Ok(wire::Secrets::new(Vec::from_iter(secrets.into_values()), Vec::from_iter(hosts.into_values())))
    }

    /// Returns the server's variables or hosts that a repository gets.
    fn of_server(
        &self,
        bindings: &ServerBindings,
        kind: Bindable,
        repository: RepositoryId,
    ) -> BTreeMap<String, wire::SecretInfo> {
        let shown = |name: String| {
            let source = match bindings.scope(kind, |bound| bound == name, repository) {
                Scope::ServerWide => "server-wide",
                Scope::Unbound => "unbound",
                Scope::Bound => "bound",
                Scope::Elsewhere => return None,
            };
            Some((name.clone(), wire::SecretInfo::new(name, source)))
        };
        self.configured(kind).into_iter().filter_map(shown).collect()
    }

    fn shown_bindings(&self, bindings: &ServerBindings) -> wire::ServerBindings {
        let shown = |kind| {
            let configured = self.configured(kind);
            let shared =
                if kind == Bindable::Variable { bindings.shared_variables() } else { &configured[..] };
            let mut all = BTreeMap::new();
            for name in configured.iter().chain(shared) {
                let is_shared = shared.contains(name);
                let mut binding =
                    wire::ServerBinding::new(name, is_shared, Vec::new(), configured.contains(name));
                binding.unbound = !is_shared;
                all.insert(name.clone(), binding);
            }
            for (name, repositories) in bindings.list(kind) {
                let binding =
                    wire::ServerBinding::new(&name, false, repositories, configured.contains(&name));
                all.insert(name, binding);
            }
            Vec::from_iter(all.into_values())
        };
        wire::ServerBindings::new(shown(Bindable::Variable), shown(Bindable::Host))
    }
}

/// Leaves out what follows `=`, which would be a value in the wrong place.
fn about_secret(name: &str) -> String {
    format!("secret '{}'", name.split('=').next().unwrap_or_default())
}

/// Returns the kind and the stored form of a name.
fn bindable(kind: &str, name: &str) -> Result<(Bindable, String)> {
    let is_made_of = |others: &str| {
        (1..=NAME_BYTES).contains(&name.len())
            && name.chars().all(|one| one.is_alphanumeric() || others.contains(one))
    };
    match kind {
        "variable" if name.starts_with(VARIABLE_PREFIX) && is_made_of("_-.") => {
            Ok((Bindable::Variable, name.to_owned()))
        }
        "variable" => Err(invalid(
            "name",
            &format!("name one of the server's variables, which begin with {VARIABLE_PREFIX}"),
        )),
        "host" if is_made_of("_-.:[]") => Ok((Bindable::Host, name.to_lowercase())),
        "host" => Err(invalid(
            "name",
            "name a host as --webhook-hosts does, such as ci.example.com or ci.example.com:8443",
        )),
        _ => Err(invalid("kind", "the kind is variable or host")),
    }
}

fn invalid(field: &str, message: &str) -> Error {
    Error::new(Code::InvalidArgument, field, message)
}
