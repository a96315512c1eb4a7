//! Repositories.

use braid_auth::SecretOwner;
use braid_catalog::{CreateRepository, DeleteIf, RequestContext};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, Code, Error, IdentityHasher, RepositoryName};
use braid_wire as wire;
use futures::FutureExt;
use futures::TryStreamExt;

use crate::access::grants::RepositoryGrants;
use crate::call::stream::Batches;
use crate::call::visible_page::visible_page;
use crate::call::{Reply, call};
use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::{canonical, parse};

/// The first branch of a repository if none is specified.
const DEFAULT_BRANCH: &str = "main";

impl Service {
    /// Creates a repository.
    pub fn create_repository<'a>(
        &'a self,
        caller: &'a Caller,
        mut request: wire::CreateRepository,
    ) -> Reply<'a, wire::Repository> {
        request.storage_namespace.iter_mut().for_each(|namespace| self.respell(namespace));
        let call = call!(CREATE_REPOSITORY, request.name);
        let handle = move |request: wire::CreateRepository, by: RequestContext| async move {
            let create = CreateRepository {
                storage_namespace: self.storage_namespace(&request, &by)?,
                name: request.name,
                default_branch: request.default_branch.map_or_else(|| BranchName::new(DEFAULT_BRANCH), Ok)?,
            };
            Ok(convert::repository(self.catalog.create_repository(create, &by).await?))
        };
        self.write(caller, call, request, handle)
    }

    /// Returns a repository.
    pub fn get_repository<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetRepository,
    ) -> Reply<'a, wire::Repository> {
        let call = call!(GET_REPOSITORY, request.repository);
        let handle = move |request: wire::GetRepository| async move {
            Ok(convert::repository(self.catalog.repository(&request.repository).await?))
        };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of repositories.
    pub fn list_repositories<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListRepositories,
    ) -> Reply<'a, wire::Page<wire::Repository>> {
        let handle = move |request: wire::ListRepositories| async move {
            let page = convert::page_request(request.page_size, request.page_token);
            let names = convert::names(&request.prefix, request.after.as_deref());
            let read = |page| async move { self.catalog.list_repositories(names, &page).await }.boxed();
            let listing = Action::ListRepositories.on(Resource::SomeRepository);
            let page =
                visible_page(page, &read, |item| item.name.as_str(), &caller.principal.rights, listing)
                    .await?;
            convert::page(page, |record| Ok(convert::repository(record)))
        };
        self.read(caller, call!(LIST_REPOSITORIES), request, handle)
    }

    /// Deletes a repository with the roles on it, or only one whose data is deleted. It deletes nothing in the bucket.
    pub fn delete_repository<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteRepository,
    ) -> Reply<'a, ()> {
        let call = call!(DELETE_REPOSITORY, request.repository);
        let handle = move |request: wire::DeleteRepository, by: RequestContext| async move {
            let grants = RepositoryGrants(&self.keys);
            let condition = DeleteIf { only_emptied: request.only_if_data_deleted, force: request.force };
            self.catalog.delete_repository_if(&request.repository, condition, Some(&grants), &by).await?;
            if let Err(error) = self.keys.reload_revision().await {
                tracing::warn!(%error, "the roles on a deleted repository end here within 10 seconds, as on other nodes");
            }
            if let Err(error) = Box::pin(self.forget_secrets(&request.repository)).await {
                tracing::warn!(%error, "the sealed secrets of a deleted repository stay, but no hook can use them");
            }
            Ok(())
        };
        self.write(caller, call, request, handle)
    }

    /// Counts the data that would be deleted with a repository.
    pub fn measure_repository_data<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::MeasureRepositoryData,
    ) -> Reply<'a, Batches<wire::RepositoryDataProgress>> {
        let call = call!(MEASURE_REPOSITORY_DATA, request.repository);
        let open = move |request: wire::MeasureRepositoryData| async move {
            let progress = self.catalog.measure_data(request.repository, self.namespaces.clone());
            Ok(progress.map_ok(convert::data_progress))
        };
        self.stream(caller, call, request, open)
    }

    /// Deletes a repository with its data.
    pub fn delete_repository_data<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteRepositoryData,
    ) -> Reply<'a, Batches<wire::RepositoryDataProgress>> {
        let call = call!(DELETE_REPOSITORY_DATA, request.repository);
        let open = move |request: wire::DeleteRepositoryData, by: RequestContext| async move {
            self.warn_of_versions(caller, &request.repository).await;
            let progress = self.catalog_for_jobs_of(caller).delete_data(
                request.repository,
                request.force,
                self.namespaces.clone(),
                by,
            );
            Ok(progress.map_ok(convert::data_progress))
        };
        self.write_with_progress(caller, call, request, open)
    }
}

impl Service {
    /// Deletes the secrets of all former repositories with this name. Their ids are read first, so those of a new one stay.
    async fn forget_secrets(&self, name: &RepositoryName) -> Result<(), Error> {
        for id in self.keys.secret_owners(name).await? {
            match self.catalog.repository(name).await {
                Ok(present) if present.id == id => {}
                Err(error) if error.code() != Code::RepositoryNotFound => return Err(error),
                _ => self.keys.forget_secret_owner(SecretOwner { name, id }).await?,
            }
        }
        Ok(())
    }

    /// Returns the requested namespace, or generates one for the repository.
    fn storage_namespace(
        &self,
        asked: &wire::CreateRepository,
        by: &RequestContext,
    ) -> Result<String, Error> {
        match &asked.storage_namespace {
            Some(namespace) => Ok(canonical(&parse(namespace)?)),
            None => Ok(format!("{}{}-{}", self.default_prefix, asked.name, suffix(&asked.name, by))),
        }
    }
}

/// Returns a suffix that distinguishes the namespaces of successive repositories with the same name. It is
/// the same for every attempt of a request, because a retry must ask for the same namespace.
fn suffix(name: &RepositoryName, by: &RequestContext) -> String {
    let parts = [name.as_str(), &by.principal, by.request.as_str()];
    hex::encode(&IdentityHasher::new().string("default namespace").strings(&parts).finish()[..4])
}
