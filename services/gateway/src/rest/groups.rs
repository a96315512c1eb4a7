//! Groups and their members.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{AccessRequests, Service};
use braid_wire::{
    AddGroupMember, CreateGroup, DeleteGroup, GetAccess, GetGroup, Group, ListGroupMembers, ListGroups,
    RemoveGroupMember, Subject,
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
use super::users::{UserList, UserView};
use super::view::Listed;
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(list, create))
        .routes(routes!(one, delete))
        .routes(routes!(members))
        .routes(routes!(add, remove))
        .routes(routes!(of_user))
}

#[derive(Serialize, ToSchema)]
#[schema(as = Group)]
struct GroupView {
    id: String,
    name: String,
    description: String,
    creation_date: i64,
}

impl From<Group> for GroupView {
    fn from(group: Group) -> Self {
        Self {
            id: group.name.clone(),
            name: group.name,
            description: group.description,
            creation_date: group.created_at.seconds,
        }
    }
}

type GroupList = Listed<GroupView>;

#[derive(Deserialize, ToSchema)]
struct GroupCreation {
    id: String,
    description: Option<String>,
}

/// List groups by name.
#[utoipa::path(
    get, path = "/auth/groups", operation_id = "listGroups",
    params(PageQuery), responses((status = 200, body = GroupList), Reading),
)]
async fn list(Extension(service): Extension<BoundService>, query: Query) -> Result<GroupList, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let mut request = ListGroups::default();
    (request.prefix, request.after, request.page_size) = (prefix, after.unwrap_or_default(), Some(amount));
    let found = service.call(Service::list_groups, request).await?;
    Ok(Listed::new(found.groups.into_iter().map(GroupView::from).collect(), found.more, |group| {
        group.id.clone()
    }))
}

/// Create a group.
#[utoipa::path(
    post, path = "/auth/groups", operation_id = "createGroup",
    request_body = GroupCreation, responses((status = 201, body = GroupView), (status = 400), (status = 409)),
)]
async fn create(
    Extension(service): Extension<BoundService>,
    JsonBody(asked): JsonBody<GroupCreation>,
) -> Result<(StatusCode, Json<GroupView>), ApiError> {
    let request = CreateGroup::new(asked.id, asked.description.unwrap_or_default());
    Ok((StatusCode::CREATED, Json(service.call(Service::create_group, request).await?.into())))
}

/// Get a group.
#[utoipa::path(
    get, path = "/auth/groups/{group}", operation_id = "getGroup",
    responses((status = 200, body = GroupView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Segments(group): Segments<String>,
) -> Result<Json<GroupView>, ApiError> {
    Ok(Json(service.call(Service::get_group, GetGroup::new(group)).await?.into()))
}

/// Delete a group.
#[utoipa::path(
    delete, path = "/auth/groups/{group}", operation_id = "deleteGroup",
    responses((status = 204), Reading),
)]
async fn delete(
    Extension(service): Extension<BoundService>,
    Segments(group): Segments<String>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::delete_group, DeleteGroup::new(group)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List a group's members by name.
#[utoipa::path(
    get, path = "/auth/groups/{group}/members", operation_id = "listGroupMembers",
    params(PageQuery), responses((status = 200, body = UserList), Reading),
)]
async fn members(
    Extension(service): Extension<BoundService>,
    Segments(group): Segments<String>,
    query: Query,
) -> Result<UserList, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let mut request = ListGroupMembers::default();
    (request.prefix, request.after, request.page_size) = (prefix, after.unwrap_or_default(), Some(amount));
    request.group = group;
    let found = service.call(Service::list_group_members, request).await?;
    Ok(Listed::new(found.users.into_iter().map(UserView::from).collect(), found.more, |user| user.id.clone()))
}

/// Add a user to a group.
#[utoipa::path(
    put, path = "/auth/groups/{group}/members/{user}", operation_id = "addGroupMembership",
    responses((status = 201), Reading),
)]
async fn add(
    Extension(service): Extension<BoundService>,
    Segments((group, user)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::add_group_member, AddGroupMember::new(group, user)).await?;
    Ok(StatusCode::CREATED)
}

/// Remove a user from a group.
#[utoipa::path(
    delete, path = "/auth/groups/{group}/members/{user}", operation_id = "deleteGroupMembership",
    responses((status = 204), Reading),
)]
async fn remove(
    Extension(service): Extension<BoundService>,
    Segments((group, user)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::remove_group_member, RemoveGroupMember::new(group, user)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List a user's groups by name.
#[utoipa::path(
    get, path = "/auth/users/{user}/groups", operation_id = "listUserGroups",
    params(PageQuery), responses((status = 200, body = GroupList), Reading),
)]
async fn of_user(
    Extension(service): Extension<BoundService>,
    Segments(user): Segments<String>,
    query: Query,
) -> Result<GroupList, ApiError> {
    let page = query.page()?;
    let groups = service.call(Service::get_access, GetAccess::new(Subject::User(user), false)).await?.groups;
    Ok(Listed::of_all(groups.into_iter().map(GroupView::from).collect(), &page, |group| &group.id))
}
