//! Repositories.

use axum::Json;
use axum::extract::{Extension, State};
use braid_metadata::Service;
use braid_types::{BranchName, RepositoryName};
use braid_wire::{
    CreateRepository, DeleteRepository, GetRepository, ListRepositories, Repository, SetReadOnly,
};
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::{Reading, Writing};
use super::query::{PageQuery, Query};
use super::route::Segments;
use super::view::{Listed, RepositoryList, RepositoryView};
use crate::bound_service::BoundService;

/// lakeFS's scheme for namespaces in the local store.
const LOCAL_SCHEME: &str = "local://";

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(list, create)).routes(routes!(one, delete))
}

/// List repositories by name.
#[utoipa::path(
    get, path = "/repositories", operation_id = "listRepositories",
    params(PageQuery, ("search" = Option<String>, Query)),
    responses((status = 200, body = RepositoryList), Reading),
)]
async fn list(
    Extension(service): Extension<BoundService>,
    query: Query,
) -> Result<Json<RepositoryList>, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let search = query.text("search")?.unwrap_or_default();
    let mut found: Vec<Repository> = Vec::new();
    let mut request = ListRepositories {
        prefix,
        page_size: if search.is_empty() { Some(amount + 1) } else { None },
        page_token: None,
        after,
    };
    let wanted = amount as usize + 1;
    loop {
        let page = service.call(Service::list_repositories, request.clone()).await?;
        found.extend(page.items.into_iter().filter(|item| item.name.as_str().contains(search)));
        request.page_token = page.next_page_token;
        if found.len() >= wanted || request.page_token.is_none() {
            break;
        }
    }
    let more = found.len() >= wanted;
    found.truncate(amount as usize);
    let found = found.into_iter().map(RepositoryView::from).collect();
    Ok(Json(Listed::new(found, more, |repository: &RepositoryView| repository.id.clone())))
}

#[derive(Deserialize, ToSchema)]
struct RepositoryCreation {
    #[schema(pattern = "^[a-z0-9][a-z0-9-]{2,62}$")]
    name: String,
    #[schema(min_length = 1)]
    storage_namespace: String,
    default_branch: Option<String>,
    storage_id: Option<String>,
    #[serde(default)]
    sample_data: bool,
    #[serde(default)]
    read_only: bool,
}

/// Create a repository.
#[utoipa::path(
    post, path = "/repositories", operation_id = "createRepository",
    params(("bare" = Option<bool>, Query)), request_body = RepositoryCreation,
    responses((status = 201, body = RepositoryView), (status = 400), (status = 409), (status = 501)),
)]
async fn create(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    JsonBody(asked): JsonBody<RepositoryCreation>,
) -> Result<(StatusCode, Json<RepositoryView>), ApiError> {
    if let Some(id) = asked.storage_id.filter(|id| !id.is_empty()) {
        let message = format!("unknown storage_id '{id}': this server has one storage, whose id is empty");
        return Err(ApiError::bad_request(message));
    }
    let default_branch = asked.default_branch.filter(|name| !name.is_empty());
    let create = CreateRepository {
        name: RepositoryName::new(asked.name)?,
        storage_namespace: Some(app.settings.storage_namespace(&asked.storage_namespace)?),
        default_branch: default_branch.map(BranchName::new).transpose()?,
    };
    let mut made = service.call(Service::create_repository, create).await?;
    if asked.sample_data {
        crate::add_samples(&service, &made).await?;
    }
    if asked.read_only {
        made = service
            .call(Service::set_read_only, SetReadOnly { repository: made.name, read_only: true })
            .await?;
    }
    Ok((StatusCode::CREATED, Json(made.into())))
}

impl crate::shared::Settings {
    /// Resolves a requested namespace. With the local store, lakeFS's `local://` form is also accepted.
    fn storage_namespace(&self, asked: &str) -> Result<String, ApiError> {
        if asked.is_empty() {
            return Err(ApiError::bad_request("the field 'storage_namespace' is required"));
        }
        Ok(self.address(asked))
    }

    /// Resolves a requested address. With the local store, lakeFS's `local://` form is also accepted.
    pub(crate) fn address(&self, asked: &str) -> String {
        match asked.strip_prefix(LOCAL_SCHEME) {
            Some(rest) if self.is_local() => format!("{}{rest}", self.default_storage_prefix),
            _ => asked.to_owned(),
        }
    }
}

/// Get a repository.
#[utoipa::path(
    get, path = "/repositories/{repository}", operation_id = "getRepository",
    responses((status = 200, body = RepositoryView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
    headers: HeaderMap,
) -> Result<Json<RepositoryView>, ApiError> {
    super::gc::refuse_job(&headers)?;
    let repository = RepositoryName::new(repository)?;
    Ok(Json(service.call(Service::get_repository, GetRepository { repository }).await?.into()))
}

/// Delete a repository; its data stays.
#[utoipa::path(
    delete, path = "/repositories/{repository}", operation_id = "deleteRepository",
    params(("force" = Option<bool>, Query)), responses((status = 204), Writing),
)]
async fn delete(
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
    query: Query,
) -> Result<StatusCode, ApiError> {
    let repository = RepositoryName::new(repository)?;
    let request = DeleteRepository { force: query.flag("force")?, ..DeleteRepository::new(repository) };
    service.call(Service::delete_repository, request).await?;
    Ok(StatusCode::NO_CONTENT)
}
