//! Requests about the secrets of repositories, and about the bindings of the server's variables and allowed hosts.

use std::collections::BTreeMap;

use braid_auth::{Bindable, BindingChange, Principal, Scope, Secret, SecretOwner, ServerBindings};
use braid_catalog::extend::get_writable_repository;
use braid_catalog::{RepositoryRecord, get_repository};
use braid_checks::VARIABLE_PREFIX;
use braid_service::{Caller, Reply, Service, call};
use braid_types::{Code, Error, RepositoryId, Result};
use braid_wire as wire;

/// Maximum size of the name of a variable or a host.
const NAME_BYTES: usize = 300;

pub(crate) fn owner(repository: &RepositoryRecord) -> SecretOwner<'_> {
    SecretOwner { name: &repository.name, id: repository.id }
}

/// Lists what a repository's hooks and checks can use.
pub(crate) async fn list_secrets(
    service: &Service,
    _: &Caller,
    request: wire::ListSecrets,
) -> Result<wire::Secrets> {
    show_secrets(service, &get_repository(&service.catalog, &request.repository).await?).await
}

/// Stores a secret.
pub(crate) async fn set_secret(
    service: &Service,
    _: &Caller,
    request: wire::SetSecret,
    by: Principal,
) -> Result<wire::Secrets> {
    let repository = get_writable_repository(&service.catalog, &request.repository).await?;
    let value = Secret::new(request.value.expose().to_owned());
    service.keys.set_secret(owner(&repository), &request.name, &value, &by.user).await?;
    show_secrets(service, &repository).await.map_err(Error::that_may_have_happened)
}

/// Deletes a secret.
pub(crate) async fn delete_secret(
    service: &Service,
    _: &Caller,
    request: wire::DeleteSecret,
    _: Principal,
) -> Result<wire::Secrets> {
    let repository = get_writable_repository(&service.catalog, &request.repository).await?;
    service.keys.delete_secret(owner(&repository), &request.name).await?;
    show_secrets(service, &repository).await.map_err(Error::that_may_have_happened)
}

/// Lists the server's variables and allowed hosts.
pub(crate) async fn list_server_bindings(
    service: &Service,
    _: &Caller,
    _: wire::ListServerBindings,
) -> Result<wire::ServerBindings> {
    Ok(show_bindings(service, &service.keys.server_bindings().await?))
}

/// Changes which repositories get a variable or a host.
pub(crate) fn change_server_binding<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ChangeServerBinding,
) -> Reply<'a, wire::ServerBindings> {
    let name = request.name.split('=').next().unwrap_or_default();
    let about = format!("{} {} '{name}'", request.action, request.kind);
    let call = call!(CHANGE_SERVER_BINDING).about(about).concerning(request.repository.clone());
    service
        .manage(caller, call, request, move |request, _| Box::pin(change_binding(service, caller, request)))
}

async fn change_binding(
    service: &Service,
    caller: &Caller,
    request: wire::ChangeServerBinding,
) -> Result<wire::ServerBindings> {
    let (kind, name) = bindable(&request.kind, &request.name)?;
    let repository;
    let change = match (request.action.as_str(), &request.repository) {
        ("bind", Some(name)) => {
            repository = get_repository(&service.catalog, name).await?;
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
    let bindings = service.keys.change_server_binding(kind, &name, change).await?;
    if !list_configured(service, kind).contains(&name) {
        let place = if kind == Bindable::Host { "--webhook-hosts" } else { "its environment" };
        caller
            .warnings
            .add(&format!("this server has no {} '{name}' in {place}, so no hook gets it yet", kind.noun()));
    }
    Ok(show_bindings(service, &bindings))
}

fn list_configured(service: &Service, kind: Bindable) -> Vec<String> {
    match kind {
        Bindable::Variable => service.settings.variable_names(),
        Bindable::Host => service.settings.webhook_hosts.iter().map(|host| host.to_lowercase()).collect(),
    }
}

async fn show_secrets(service: &Service, repository: &RepositoryRecord) -> Result<wire::Secrets> {
    let bindings = service.keys.server_bindings().await?;
    let mut secrets = list_bound_values(service, &bindings, Bindable::Variable, repository.id);
    for stored in service.keys.secrets(owner(repository)).await? {
        let mut secret = wire::SecretInfo::new(&stored.name, "stored");
        secret.user = Some(stored.user);
        secret.set_at = Some(stored.time);
        secret.revision = stored.revision;
        secrets.insert(stored.name, secret);
    }
    let hosts = list_bound_values(service, &bindings, Bindable::Host, repository.id);
    Ok(wire::Secrets::new(Vec::from_iter(secrets.into_values()), Vec::from_iter(hosts.into_values())))
}

/// Returns the server's variables or hosts that a repository gets.
fn list_bound_values(
    service: &Service,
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
    list_configured(service, kind).into_iter().filter_map(shown).collect()
}

fn show_bindings(service: &Service, bindings: &ServerBindings) -> wire::ServerBindings {
    let shown = |kind| {
        let configured = list_configured(service, kind);
        let shared = if kind == Bindable::Variable { bindings.shared_variables() } else { &configured[..] };
        let mut all = BTreeMap::new();
        for name in configured.iter().chain(shared) {
            let is_shared = shared.contains(name);
            let mut binding =
                wire::ServerBinding::new(name, is_shared, Vec::new(), configured.contains(name));
            binding.unbound = !is_shared;
            all.insert(name.clone(), binding);
        }
        for (name, repositories) in bindings.list(kind) {
            let binding = wire::ServerBinding::new(&name, false, repositories, configured.contains(&name));
            all.insert(name, binding);
        }
        Vec::from_iter(all.into_values())
    };
    wire::ServerBindings::new(shown(Bindable::Variable), shown(Bindable::Host))
}

/// Leaves out what follows `=`, which would be a value in the wrong place.
pub(crate) fn about_secret(name: &str) -> String {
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
