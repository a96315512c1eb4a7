//! Deleting objects, and changing their metadata.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Extension;
use braid_metadata::Service;
use braid_types::ObjectPath;
use braid_wire::{DeleteObject, DeleteObjects, GetBranch, SetObjectMetadata};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::bound_service::BoundService;
use crate::rest::body::JsonBody;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectOn, PathQuery, branch_on};
use crate::rest::openapi::Writing;
use crate::rest::query::Query;
use crate::rest::route::Segments;

/// Maximum number of paths that one request may delete.
const MAX_PATHS: usize = 1000;

/// Delete an object.
///
/// Deleting a missing object succeeds.
#[utoipa::path(
    delete, path = "/repositories/{repository}/branches/{branch}/objects", operation_id = "deleteObject",
    params(PathQuery), responses((status = 204), Writing),
)]
pub(crate) async fn delete(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<StatusCode, ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    service
        .call(
            Service::delete_object,
            DeleteObject {
                repository: on.repository,
                branch: on.branch,
                path: on.path,
                if_etag: None,
                if_generation: None,
            },
        )
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Deserialize, ToSchema)]
pub(crate) struct PathList {
    paths: Vec<String>,
}

/// Objects that could not be deleted.
#[derive(Serialize, ToSchema)]
pub(crate) struct ObjectErrorList {
    errors: Vec<ObjectError>,
}

#[derive(Serialize, ToSchema)]
struct ObjectError {
    status_code: u16,
    message: String,
    path: String,
}

/// Delete up to 1,000 objects.
///
/// All valid paths are deleted in one transaction.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/objects/delete",
    operation_id = "deleteObjects",
    request_body = PathList, responses((status = 200, body = ObjectErrorList), Writing),
)]
pub(crate) async fn delete_many(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    JsonBody(asked): JsonBody<PathList>,
) -> Result<Json<ObjectErrorList>, ApiError> {
    let (repository, branch) = branch_on(segments)?;
    if asked.paths.len() > MAX_PATHS {
        let count = asked.paths.len();
        return Err(ApiError::bad_request(format!("too many paths ({count}): the limit is {MAX_PATHS}")));
    }
    let (mut paths, mut errors) = (Vec::new(), Vec::new());
    // The empty path holds nothing, so it counts as deleted. Hadoop's clients send it for the root of a
    // branch.
    for path in asked.paths.into_iter().filter(|path| !path.is_empty()) {
        match ObjectPath::existing(path.clone()) {
            Ok(path) => paths.push(path),
            Err(error) => errors.push(ObjectError { status_code: 400, message: error.to_string(), path }),
        }
    }
    if paths.is_empty() {
        service
            .call(Service::get_branch, GetBranch { repository: repository.clone(), branch: branch.clone() })
            .await?;
    } else {
        let mut request = DeleteObjects { repository, branch, paths };
        for (path, error) in service.service.take_refused_deletes(&service.caller, &mut request) {
            let error = ApiError::from(error);
            errors.push(ObjectError {
                status_code: error.status().as_u16(),
                message: error.message().to_owned(),
                path: path.into(),
            });
        }
        if !request.paths.is_empty() {
            service.call(Service::delete_objects, request).await?;
        }
    }
    Ok(Json(ObjectErrorList { errors }))
}

#[derive(Deserialize, ToSchema)]
pub(crate) struct UpdateObjectUserMetadata {
    set: BTreeMap<String, String>,
}

/// Replace an object's metadata.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/objects/stat/user_metadata",
    operation_id = "updateObjectUserMetadata",
    params(PathQuery), request_body = UpdateObjectUserMetadata,
    responses((status = 204), Writing, (status = 409)),
)]
pub(crate) async fn update_metadata(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    JsonBody(asked): JsonBody<UpdateObjectUserMetadata>,
) -> Result<StatusCode, ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    service
        .call(
            Service::set_object_metadata,
            SetObjectMetadata {
                repository: on.repository,
                branch: on.branch,
                path: on.path,
                metadata: asked.set,
            },
        )
        .await?;
    Ok(StatusCode::NO_CONTENT)
}
