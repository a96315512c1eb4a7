//! Repositories.

use braid_auth::{Keys, SecretOwner};
use braid_boxed::boxed;
use braid_catalog::{CreateRepository, DeleteIf, RepositoryAccess, RequestContext, delete_repository_if};
use braid_kv::Transaction;
use braid_policy::{Action, Resource};
use braid_types::{BranchName, Code, Error, IdentityHasher, RepositoryName};
use braid_wire as wire;
use futures::FutureExt;

use crate::call::visible_page::visible_page;
use crate::call::{Reply, call};
use crate::convert;
use crate::operation::spelling::respell_location;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::{format_canonical, parse_storage_uri};

/// The first branch of a repository if none is specified.
const DEFAULT_BRANCH: &str = "main";

/// Creates a repository.
pub(crate) fn create_repository<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::CreateRepository,
) -> Reply<'a, wire::Repository> {
    request.storage_namespace.iter_mut().for_each(|namespace| respell_location(service, namespace));
    let call = call!(CREATE_REPOSITORY, request.name);
    let handle = move |request: wire::CreateRepository, by: RequestContext| async move {
        let create = CreateRepository {
            storage_namespace: choose_storage_namespace(service, &request, &by)?,
            name: request.name,
            default_branch: request.default_branch.map_or_else(|| BranchName::new(DEFAULT_BRANCH), Ok)?,
        };
        Ok(convert::repository(braid_catalog::create_repository(&service.catalog, create, &by).await?))
    };
    service.write(caller, call, request, handle)
}

/// Returns a repository.
pub(crate) async fn get_repository(
    service: &Service,
    _: &Caller,
    request: wire::GetRepository,
) -> Result<wire::Repository, Error> {
    Ok(convert::repository(braid_catalog::get_repository(&service.catalog, &request.repository).await?))
}

/// Lists a page of repositories.
pub(crate) async fn list_repositories(
    service: &Service,
    caller: &Caller,
    request: wire::ListRepositories,
) -> Result<wire::Page<wire::Repository>, Error> {
    let page = convert::page_request(request.page_size, request.page_token);
    let names = convert::names(&request.prefix, request.after.as_deref());
    let read =
        |page| async move { braid_catalog::list_repositories(&service.catalog, names, &page).await }.boxed();
    let listing = Action::ListRepositories.on(Resource::SomeRepository);
    let page =
        visible_page(page, &read, |item| item.name.as_str(), &caller.principal.rights, listing).await?;
    convert::page(page, |record| Ok(convert::repository(record)))
}

/// Deletes a repository with the roles on it, or only one whose data is deleted. It deletes nothing in the bucket.
pub(crate) async fn delete_repository(
    service: &Service,
    _: &Caller,
    request: wire::DeleteRepository,
    by: RequestContext,
) -> Result<(), Error> {
    let grants = RepositoryGrants(&service.keys);
    let condition = DeleteIf { only_emptied: request.only_if_data_deleted, force: request.force };
    delete_repository_if(&service.catalog, &request.repository, condition, Some(&grants), &by).await?;
    if let Err(error) = service.keys.reload_revision().await {
        tracing::warn!(%error, "the roles on a deleted repository end here within 10 seconds, as on other nodes");
    }
    if let Err(error) = Box::pin(forget_secrets(service, &request.repository)).await {
        tracing::warn!(%error, "the sealed secrets of a deleted repository stay, but no hook can use them");
    }
    Ok(())
}

/// Deletes the secrets of all former repositories with this name. Their ids are read first, so those of a new one stay.
async fn forget_secrets(service: &Service, name: &RepositoryName) -> Result<(), Error> {
    for id in service.keys.secret_owners(name).await? {
        match braid_catalog::get_repository(&service.catalog, name).await {
            Ok(present) if present.id == id => {}
            Err(error) if error.code() != Code::RepositoryNotFound => return Err(error),
            _ => service.keys.forget_secret_owner(SecretOwner { name, id }).await?,
        }
    }
    Ok(())
}

/// Returns the requested namespace, or generates one for the repository.
fn choose_storage_namespace(
    service: &Service,
    asked: &wire::CreateRepository,
    by: &RequestContext,
) -> Result<String, Error> {
    match &asked.storage_namespace {
        Some(namespace) => Ok(format_canonical(&parse_storage_uri(namespace)?)),
        None => Ok(format!("{}{}-{}", service.default_prefix, asked.name, suffix(&asked.name, by))),
    }
}

/// Returns a suffix that distinguishes the namespaces of successive repositories with the same name. It is
/// the same for every attempt of a request, because a retry must ask for the same namespace.
fn suffix(name: &RepositoryName, by: &RequestContext) -> String {
    let parts = [name.as_str(), &by.principal, by.request.as_str()];
    hex::encode(&IdentityHasher::new().string("default namespace").strings(&parts).finish()[..4])
}

/// With the name of a repository, it names the group whose permissions its scripts have elsewhere.
pub const HOOKS_GROUP_PREFIX: &str = braid_types::system_users::HOOKS_PREFIX;

/// The grants on single repositories.
pub(crate) struct RepositoryGrants<'a>(pub(crate) &'a Keys);

#[boxed]
impl RepositoryAccess for RepositoryGrants<'_> {
    async fn end(&self, txn: &mut dyn Transaction, repository: &RepositoryName) -> Result<(), Error> {
        Ok(self.0.end_access_of(txn, repository, &format!("{HOOKS_GROUP_PREFIX}{repository}")).await?)
    }
}
