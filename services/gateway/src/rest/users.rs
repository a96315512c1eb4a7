//! Users and their access keys.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{AccessRequests, GetOwnUser, Service};
use braid_wire::{
    CreateAccessKey, CreateUser, DeleteAccessKey, DeleteUser, GetAccessKey, GetUser, ListAccessKeys,
    ListUsers, User,
};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::Reading;
use super::query::{PageQuery, Query};
use super::route::Segments;
use super::view::{KeyList, KeyView, Listed, NewKeyView};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(current))
        .routes(routes!(list, create))
        .routes(routes!(one, delete))
        .routes(routes!(list_keys, create_key))
        .routes(routes!(one_key, delete_key))
}

#[derive(Serialize, ToSchema)]
#[schema(as = User)]
pub(super) struct UserView {
    pub(super) id: String,
    creation_date: i64,
    friendly_name: String,
}

impl From<User> for UserView {
    fn from(user: User) -> Self {
        Self { friendly_name: user.name.clone(), id: user.name, creation_date: user.created_at.seconds }
    }
}

pub(super) type UserList = Listed<UserView>;

#[derive(Serialize, ToSchema)]
struct CurrentUser {
    user: UserView,
}

/// Get the current user.
///
/// Fails if the user was deleted while their key is still accepted.
#[utoipa::path(
    get, path = "/user", operation_id = "getCurrentUser",
    responses((status = 200, body = CurrentUser), Reading),
)]
async fn current(Extension(service): Extension<BoundService>) -> Result<Json<CurrentUser>, ApiError> {
    let user = service.call(Service::get_own_user, GetOwnUser).await?.into();
    Ok(Json(CurrentUser { user }))
}

/// List users by name.
#[utoipa::path(
    get, path = "/auth/users", operation_id = "listUsers",
    params(PageQuery), responses((status = 200, body = UserList), Reading),
)]
async fn list(Extension(service): Extension<BoundService>, query: Query) -> Result<Json<UserList>, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let request = ListUsers { prefix, after: after.unwrap_or_default(), page_size: Some(amount) };
    let found = service.call(Service::list_users, request).await?;
    let users = found.users.into_iter().map(UserView::from).collect();
    Ok(Json(Listed::new(users, found.more, |user: &UserView| user.id.clone())))
}

#[derive(Deserialize, ToSchema)]
struct UserCreation {
    id: String,
    /// It is refused, because the server sends no email.
    invite_user: Option<bool>,
}

/// Create a user.
#[utoipa::path(
    post, path = "/auth/users", operation_id = "createUser",
    request_body = UserCreation,
    responses((status = 201, body = UserView), (status = 400), (status = 409), (status = 501)),
)]
async fn create(
    Extension(service): Extension<BoundService>,
    JsonBody(asked): JsonBody<UserCreation>,
) -> Result<(StatusCode, Json<UserView>), ApiError> {
    if asked.invite_user == Some(true) {
        let message =
            "this server sends no invitations: leave out 'invite_user', and create a key for the user";
        return Err(ApiError::new(StatusCode::NOT_IMPLEMENTED, message));
    }
    Ok((
        StatusCode::CREATED,
        Json(service.call(Service::create_user, CreateUser { name: asked.id }).await?.into()),
    ))
}

/// Get a user.
#[utoipa::path(
    get, path = "/auth/users/{user}", operation_id = "getUser",
    responses((status = 200, body = UserView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Segments(user): Segments<String>,
) -> Result<Json<UserView>, ApiError> {
    Ok(Json(service.call(Service::get_user, GetUser { name: user }).await?.into()))
}

/// Delete a user and their keys.
#[utoipa::path(
    delete, path = "/auth/users/{user}", operation_id = "deleteUser",
    responses((status = 204), Reading),
)]
async fn delete(
    Extension(service): Extension<BoundService>,
    Segments(user): Segments<String>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::delete_user, DeleteUser { name: user }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List a user's keys by id.
#[utoipa::path(
    get, path = "/auth/users/{user}/credentials", operation_id = "listUserCredentials",
    params(PageQuery), responses((status = 200, body = KeyList), Reading),
)]
async fn list_keys(
    Extension(service): Extension<BoundService>,
    Segments(user): Segments<String>,
    query: Query,
) -> Result<Json<KeyList>, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let request = ListAccessKeys { user, prefix, after: after.unwrap_or_default(), page_size: Some(amount) };
    let found = service.call(Service::list_access_keys, request).await?;
    let keys = found.keys.into_iter().map(KeyView::from).collect();
    Ok(Json(Listed::new(keys, found.more, |key: &KeyView| key.access_key_id.clone())))
}

/// Create a key; its secret is returned only once.
#[utoipa::path(
    post, path = "/auth/users/{user}/credentials", operation_id = "createCredentials",
    responses((status = 201, body = NewKeyView), Reading),
)]
async fn create_key(
    Extension(service): Extension<BoundService>,
    Segments(user): Segments<String>,
) -> Result<(StatusCode, Json<NewKeyView>), ApiError> {
    Ok((
        StatusCode::CREATED,
        Json(service.call(Service::create_access_key, CreateAccessKey { user }).await?.into()),
    ))
}

/// Get a key.
#[utoipa::path(
    get, path = "/auth/users/{user}/credentials/{key}", operation_id = "getCredentials",
    responses((status = 200, body = KeyView), Reading),
)]
async fn one_key(
    Extension(service): Extension<BoundService>,
    Segments((user, key)): Segments<(String, String)>,
) -> Result<Json<KeyView>, ApiError> {
    Ok(Json(service.call(Service::get_access_key, GetAccessKey { user, id: key }).await?.into()))
}

/// Delete a key.
#[utoipa::path(
    delete, path = "/auth/users/{user}/credentials/{key}", operation_id = "deleteCredentials",
    responses((status = 204), Reading),
)]
async fn delete_key(
    Extension(service): Extension<BoundService>,
    Segments((user, key)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::delete_access_key, DeleteAccessKey { user, id: key }).await?;
    Ok(StatusCode::NO_CONTENT)
}
