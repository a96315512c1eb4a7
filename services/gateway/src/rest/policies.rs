//! Policies, and who has them.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{AccessRequests, Service};
use braid_types::text_file::text_of;
use braid_wire::{
    AttachPolicy, CreatePolicy, DeletePolicy, DetachPolicy, GetAccess, GetPolicy, ListPolicies, Policy,
    Subject, UpdatePolicy,
};
use bytes::Bytes;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::Reading;
use super::query::{PageQuery, Query};
use super::route::Segments;
use super::view::Listed;
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(list, create))
        .routes(routes!(one, update, delete))
        .routes(routes!(of_user))
        .routes(routes!(attach_to_user, detach_from_user))
        .routes(routes!(of_group))
        .routes(routes!(attach_to_group, detach_from_group))
}

#[derive(Serialize, ToSchema)]
#[schema(as = Policy)]
struct PolicyView {
    id: String,
    #[schema(required = false)]
    creation_date: i64,
    #[schema(value_type = Vec<Object>)]
    statement: Value,
}

impl From<Policy> for PolicyView {
    fn from(policy: Policy) -> Self {
        let mut document: Value = serde_json::from_str(&policy.document).unwrap_or_default();
        Self {
            id: policy.name,
            creation_date: policy.created_at.seconds,
            statement: document["statement"].take(),
        }
    }
}

type PolicyList = Listed<PolicyView>;

/// Returns the id and the text of a policy. The service judges the rest, so that no field is lost here.
fn posted(body: &[u8]) -> Result<(Option<String>, String), ApiError> {
    #[derive(Deserialize)]
    struct Named {
        id: Option<String>,
    }
    let text =
        text_of(body).map_err(|reason| ApiError::bad_request(format!("invalid policy: it {reason}")))?;
    let named = serde_json::from_str::<Named>(&text);
    Ok((
        named.map_err(|error| ApiError::bad_request(format!("invalid policy: {error}")))?.id,
        text.into_owned(),
    ))
}

async fn attached(service: &BoundService, subject: Subject, query: &Query) -> Result<PolicyList, ApiError> {
    let page = query.page()?;
    let policies =
        service.call(Service::get_access, GetAccess::new(subject, query.flag("effective")?)).await?.policies;
    Ok(Listed::of_all(policies.into_iter().map(PolicyView::from).collect(), &page, |policy| &policy.id))
}

/// List policies by name.
#[utoipa::path(
    get, path = "/auth/policies", operation_id = "listPolicies",
    params(PageQuery), responses((status = 200, body = PolicyList), Reading),
)]
async fn list(Extension(service): Extension<BoundService>, query: Query) -> Result<PolicyList, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let mut request = ListPolicies::default();
    (request.prefix, request.after, request.page_size) = (prefix, after.unwrap_or_default(), Some(amount));
    let found = service.call(Service::list_policies, request).await?;
    Ok(Listed::new(found.policies.into_iter().map(PolicyView::from).collect(), found.more, |policy| {
        policy.id.clone()
    }))
}

/// Create a policy.
#[utoipa::path(
    post, path = "/auth/policies", operation_id = "createPolicy",
    request_body = PolicyView, responses((status = 201, body = PolicyView), (status = 400), (status = 409)),
)]
async fn create(
    Extension(service): Extension<BoundService>,
    body: Bytes,
) -> Result<(StatusCode, Json<PolicyView>), ApiError> {
    let (id, document) = posted(&body)?;
    let request =
        CreatePolicy::new(id.ok_or_else(|| ApiError::bad_request("invalid policy: it has no id"))?, document);
    Ok((StatusCode::CREATED, Json(service.call(Service::create_policy, request).await?.into())))
}

/// Get a policy.
#[utoipa::path(
    get, path = "/auth/policies/{policy}", operation_id = "getPolicy",
    responses((status = 200, body = PolicyView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Segments(policy): Segments<String>,
) -> Result<Json<PolicyView>, ApiError> {
    Ok(Json(service.call(Service::get_policy, GetPolicy::new(policy)).await?.into()))
}

/// Replace the statements of a policy.
#[utoipa::path(
    put, path = "/auth/policies/{policy}", operation_id = "updatePolicy",
    request_body = PolicyView, responses((status = 200, body = PolicyView), Reading),
)]
async fn update(
    Extension(service): Extension<BoundService>,
    Segments(policy): Segments<String>,
    body: Bytes,
) -> Result<Json<PolicyView>, ApiError> {
    let (id, document) = posted(&body)?;
    if let Some(id) = id.filter(|id| *id != policy) {
        return Err(ApiError::bad_request(format!("the policy '{policy}' cannot get the id '{id}'")));
    }
    Ok(Json(service.call(Service::update_policy, UpdatePolicy::new(policy, document)).await?.into()))
}

/// Delete a policy.
#[utoipa::path(
    delete, path = "/auth/policies/{policy}", operation_id = "deletePolicy",
    responses((status = 204), Reading),
)]
async fn delete(
    Extension(service): Extension<BoundService>,
    Segments(policy): Segments<String>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::delete_policy, DeletePolicy::new(policy)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the policies of a user by name.
#[utoipa::path(
    get, path = "/auth/users/{user}/policies", operation_id = "listUserPolicies",
    params(PageQuery, ("effective" = Option<bool>, Query)),
    responses((status = 200, body = PolicyList), Reading),
)]
async fn of_user(
    Extension(service): Extension<BoundService>,
    Segments(user): Segments<String>,
    query: Query,
) -> Result<PolicyList, ApiError> {
    attached(&service, Subject::User(user), &query).await
}

/// Attach a policy to a user.
#[utoipa::path(
    put, path = "/auth/users/{user}/policies/{policy}", operation_id = "attachPolicyToUser",
    responses((status = 201), Reading),
)]
async fn attach_to_user(
    Extension(service): Extension<BoundService>,
    Segments((user, policy)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::attach_policy, AttachPolicy::new(Subject::User(user), policy)).await?;
    Ok(StatusCode::CREATED)
}

/// Detach a policy from a user.
#[utoipa::path(
    delete, path = "/auth/users/{user}/policies/{policy}", operation_id = "detachPolicyFromUser",
    responses((status = 204), Reading),
)]
async fn detach_from_user(
    Extension(service): Extension<BoundService>,
    Segments((user, policy)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::detach_policy, DetachPolicy::new(Subject::User(user), policy)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the policies of a group by name.
#[utoipa::path(
    get, path = "/auth/groups/{group}/policies", operation_id = "listGroupPolicies",
    params(PageQuery),
    responses((status = 200, body = PolicyList), Reading),
)]
async fn of_group(
    Extension(service): Extension<BoundService>,
    Segments(group): Segments<String>,
    query: Query,
) -> Result<PolicyList, ApiError> {
    attached(&service, Subject::Group(group), &query).await
}

/// Attach a policy to a group.
#[utoipa::path(
    put, path = "/auth/groups/{group}/policies/{policy}", operation_id = "attachPolicyToGroup",
    responses((status = 201), Reading),
)]
async fn attach_to_group(
    Extension(service): Extension<BoundService>,
    Segments((group, policy)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::attach_policy, AttachPolicy::new(Subject::Group(group), policy)).await?;
    Ok(StatusCode::CREATED)
}

/// Detach a policy from a group.
#[utoipa::path(
    delete, path = "/auth/groups/{group}/policies/{policy}", operation_id = "detachPolicyFromGroup",
    responses((status = 204), Reading),
)]
async fn detach_from_group(
    Extension(service): Extension<BoundService>,
    Segments((group, policy)): Segments<(String, String)>,
) -> Result<StatusCode, ApiError> {
    service.call(Service::detach_policy, DetachPolicy::new(Subject::Group(group), policy)).await?;
    Ok(StatusCode::NO_CONTENT)
}
