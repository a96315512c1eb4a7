//! Grants. An administrator of the installation changes any, and the admin of a repository those on that repository.

use braid_auth::{AccessChange, Principal, Subject};
use braid_catalog::{PageRequest, get_repository, list_repositories};
use braid_policy::{Action, Coverage, Grant, Resource};
use braid_service::extend::{
    Call, ChangeGrant, Permissions, authorize, convert, explain_refusal, find_missing_permission,
};
use braid_service::{Batches, Caller, ListGrants, Reply, Service, call};
use braid_types::{Code, Error, RepositoryName};
use braid_wire as wire;
use futures::future::BoxFuture;
use futures::stream;

use crate::groups::{change_access, subject};
use crate::users::user;

/// Maximum number of a new user's grants whose repositories are looked up.
const LOOKUPS: usize = 200;
/// Number of repositories among which a pattern's match is looked for.
const REPOSITORIES: usize = 1000;

/// Creates a user with these grants and no other right.
pub(crate) async fn create_user_with_grants(
    service: &Service,
    caller: &Caller,
    request: wire::CreateUserWithGrants,
    _: Principal,
) -> Result<wire::User, Error> {
    let grants = request.grants.iter().map(new_grant).collect::<Result<Vec<_>, _>>()?;
    let made = service.keys.create_user(&request.name, &grants).await?;
    for grant in grants.iter().take(LOOKUPS) {
        warn_of_blanks(caller, grant);
        warn_of_absent_repository(service, caller, grant).await;
    }
    Ok(user(made))
}

/// Gives a user or a group a role.
pub(crate) fn add_grant<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::AddGrant,
) -> Reply<'a, ()> {
    let wire::AddGrant { subject, grant, .. } = request;
    let change = ChangeGrant { subject, grant, is_given: true, is_delegated: false };
    change_grant(service, caller, call!(ADD_GRANT), change)
}

/// Takes a role away.
pub(crate) fn remove_grant<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::RemoveGrant,
) -> Reply<'a, ()> {
    let wire::RemoveGrant { subject, grant, .. } = request;
    let change = ChangeGrant { subject, grant, is_given: false, is_delegated: false };
    change_grant(service, caller, call!(REMOVE_GRANT), change)
}

/// Streams the grants of all groups, then of all users.
pub(crate) fn list_grants<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: ListGrants,
) -> Reply<'a, Batches<wire::SubjectGrant>> {
    let open =
        move |_| async move { Ok(stream::iter(service.keys.grants().await?.into_iter().map(shown).map(Ok))) };
    Box::pin(async move {
        let call = call!(LIST_GRANTS);
        service.stream(&service.refreshed(caller, call.name).await?, call, request, open).await
    })
}

/// Streams the grants that name a repository, also by a pattern.
pub(crate) fn list_repository_grants<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ListRepositoryGrants,
) -> Reply<'a, Batches<wire::SubjectGrant>> {
    let open = move |request: wire::ListRepositoryGrants| async move {
        let grants = service.keys.grants_on(&request.repository).await?;
        Ok(stream::iter(grants.into_iter().map(shown).map(Ok)))
    };
    Box::pin(async move {
        let call = call!(LIST_REPOSITORY_GRANTS, request.repository);
        service.stream(&service.refreshed(caller, call.name).await?, call, request, open).await
    })
}

fn change_grant<'a>(
    service: &'a Service,
    caller: &'a Caller,
    call: Call,
    mut change: ChangeGrant,
) -> Reply<'a, ()> {
    Box::pin(async move {
        let current = &service.refreshed(caller, call.name).await?;
        change.is_delegated = is_delegated(&current.principal, &change);
        let mut about = role(&change.grant);
        if change.is_delegated {
            about = format!("{}: {about}", format_subject(&subject(change.subject.clone())));
        }
        let call = call.about(about).concerning(repository_of(&change.grant));
        let handle = move |change: ChangeGrant| async move {
            change_access(service, access_change(&current.principal, &change)?).await?;
            if change.is_given {
                let given = grant(&change.grant)?;
                warn_of_blanks(caller, &given);
                warn_of_absent_repository(service, caller, &given).await;
            }
            Ok(())
        };
        service.read(current, call, change, handle).await
    })
}

fn warn_of_absent_repository<'a>(
    service: &'a Service,
    caller: &'a Caller,
    grant: &'a Grant,
) -> BoxFuture<'a, ()> {
    Box::pin(async move {
        let named = &grant.repository;
        let absent = match RepositoryName::new(named) {
            Ok(name) => {
                let found = get_repository(&service.catalog, &name).await;
                let is_absent = found.is_err_and(|error| error.code() == Code::RepositoryNotFound);
                is_absent.then(|| format!("there is no repository '{named}'"))
            }
            Err(_) => matches_nothing(service, caller, grant)
                .await
                .then(|| format!("no repository matches '{named}'")),
        };
        if let Some(absent) = absent {
            caller.warnings.add(&format!("{absent}: the role gives nothing until one is created"));
        }
    })
}

/// Returns whether a grant's pattern certainly matches no repository, and the caller may know that.
async fn matches_nothing(service: &Service, caller: &Caller, grant: &Grant) -> bool {
    let listing = Action::ListRepositories.on(Resource::SomeRepository);
    if matches!(grant.repository.as_str(), "" | "*")
        || caller.principal.rights.coverage(&listing) != Coverage::All
    {
        return false;
    }
    let prefix = grant.repository.split(['*', '?']).next().unwrap_or_default();
    let page = PageRequest { token: String::new(), size: REPOSITORIES, unpinned: true };
    let found = list_repositories(&service.catalog, convert::names(prefix, None), &page).await;
    found.is_ok_and(|page| page.next_token.is_empty() && !page.items.iter().any(|one| grant.names(&one.name)))
}

/// Returns whether a caller that may not change the grants of a subject may change those on the repository. A deny on the
/// subject wins. A pattern would reach other repositories.
fn is_delegated(principal: &Principal, change: &ChangeGrant) -> bool {
    let (needed, delegated) = (change.permissions(), ChangeGrant { is_delegated: true, ..change.clone() });
    let is_not_given = find_missing_permission(principal, &needed)
        .is_some_and(|lacking| !principal.rights.explain(lacking).iter().any(|found| found.is_deny));
    is_not_given
        && repository_of(&change.grant).is_some()
        && find_missing_permission(principal, &delegated.permissions()).is_none()
}

/// Returns what is to be stored for an allowed request.
fn access_change(caller: &Principal, change: &ChangeGrant) -> Result<AccessChange, Error> {
    let subject = subject(change.subject.clone());
    if !change.is_given {
        return Ok(AccessChange::Revoke(subject, grant(&change.grant)?));
    }
    let given = new_grant(&change.grant)?;
    if !change.is_delegated {
        return Ok(AccessChange::Grant(subject, given));
    }
    // Otherwise a second user would get round a deny.
    authorize(caller, &given.permissions()).map_err(|refusal| {
        explain_refusal("the admin of a repository can give only what it has", &refusal)
    })?;
    Ok(AccessChange::DelegatedGrant(subject, given))
}

/// Returns the repository of a grant; `None` for a pattern or the installation.
fn repository_of(grant: &wire::Grant) -> Option<RepositoryName> {
    RepositoryName::new(&grant.repository).ok()
}

/// Returns the repository that all the grants are on.
pub(crate) fn only_repository(grants: &[wire::Grant]) -> Option<RepositoryName> {
    let first = grants.first()?;
    repository_of(first).filter(|_| grants.iter().all(|grant| grant.repository == first.repository))
}

pub(super) fn grant(grant: &wire::Grant) -> Result<Grant, Error> {
    Grant::new(&grant.role, &grant.repository, &grant.reference, &grant.path)
}

/// Parses a grant or a scope that is about to be given.
pub(super) fn new_grant(given: &wire::Grant) -> Result<Grant, Error> {
    let grant = grant(given)?;
    grant.check_limits()?;
    Ok(grant)
}

/// A path can begin or end with a blank, but that is rarely meant.
pub(super) fn warn_of_blanks(caller: &Caller, grant: &Grant) {
    let (path, trimmed) = (&grant.path, grant.path.trim());
    if path != trimmed {
        caller.warnings.add(&format!(
            "the path '{path}' begins or ends with a blank, which counts: the role does not cover '{trimmed}'"
        ));
    }
}

pub(crate) fn role(given: &wire::Grant) -> String {
    grant(given).map(|grant| format!("role {grant}")).unwrap_or_default()
}

pub(super) fn format_subject(subject: &Subject) -> String {
    match subject {
        Subject::User(name) => Resource::User(name).to_string(),
        Subject::Group(name) => Resource::Group(name).to_string(),
    }
}

pub(super) fn render_grant(grant: Grant) -> wire::Grant {
    wire::Grant::new(grant.role.name(), grant.repository, grant.reference, grant.path)
}

fn shown((subject, grant): (Subject, Grant)) -> wire::SubjectGrant {
    let subject = match subject {
        Subject::User(name) => wire::Subject::User(name),
        Subject::Group(name) => wire::Subject::Group(name),
    };
    wire::SubjectGrant::new(subject, render_grant(grant))
}
