//! Uploads that bypass the gateway: get an upload address, then link it. Data already in a bucket needs only
//! the link.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Extension, State};
use braid_metadata::{FindIntent, LinkDatedUpload, Service, UploadAddress};
use braid_types::{Code, Time};
use braid_wire::{CreateUpload, Link, LinkObject, LinkUpload, Object, Upload};
use http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::upload::{if_absent, target};
use crate::bound_service::BoundService;
use crate::origin::Origin;
use crate::rest::App;
use crate::rest::body::JsonBody;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectOn, PathQuery};
use crate::rest::openapi::Writing;
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{ObjectStats, Shown};

/// Separator between an address and the proof that it was issued. Neither contains it.
const PROOF: char = ',';

/// Upload location for an object's data.
#[derive(Serialize, ToSchema)]
#[schema(as = StagingLocation)]
pub(crate) struct Location {
    physical_address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    presigned_url: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    presigned_url_expiry: Option<i64>,
}

/// Get an upload location.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches/{branch}/staging/backing",
    operation_id = "getPhysicalAddress",
    params(PathQuery, ("presign" = Option<bool>, Query)),
    responses((status = 200, body = Location), Writing),
)]
pub(crate) async fn place(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<Json<Location>, ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    let presign = query.flag("presign")?;
    if presign && app.settings.uploads_need_headers {
        return Err(ApiError::bad_request(
            "a presigned upload cannot name the encryption of this server's --s3-encryption: upload without presigning",
        ));
    }
    let request = CreateUpload {
        repository: on.repository,
        branch: on.branch,
        target: target(on.path),
        without_headers: presign,
    };
    if !presign {
        // The client writes to this very address.
        let Upload { physical_address, .. } = service.call(Service::create_direct_upload, request).await?;
        return Ok(Json(Location { physical_address, presigned_url: None, presigned_url_expiry: None }));
    }
    let upload = service.call(Service::create_upload, request).await?;
    Ok(Json(Location {
        physical_address: format!("{}{PROOF}{}", upload.physical_address, upload.intent),
        presigned_url: Some(origin.presigned(upload.url)),
        presigned_url_expiry: Some(upload.expires_at.seconds),
    }))
}

/// The content to link, common to both kinds of link request.
#[derive(Deserialize, ToSchema)]
#[schema(as = StagedContent)]
pub(crate) struct Content {
    checksum: String,
    size_bytes: u64,
    #[serde(default)]
    content_type: Option<String>,
    #[serde(default)]
    mtime: Option<i64>,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = StagingMetadata)]
pub(crate) struct Staged {
    staging: Address,
    #[serde(default, alias = "metadata")]
    user_metadata: Option<BTreeMap<String, String>>,
    #[serde(flatten)]
    content: Content,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = StagingAddress)]
struct Address {
    physical_address: String,
}

/// Link uploaded data.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/staging/backing",
    operation_id = "linkPhysicalAddress",
    params(PathQuery, ("If-None-Match" = Option<String>, Header, nullable = false, pattern = r"^\*$")),
    request_body = Staged,
    responses((status = 200, body = ObjectStats), Writing, (status = 412), (status = 501)),
)]
pub(crate) async fn link(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    headers: HeaderMap,
    JsonBody(asked): JsonBody<Staged>,
) -> Result<Json<ObjectStats>, ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    let Staged { staging, user_metadata, content } = asked;
    let metadata = user_metadata.unwrap_or_default();
    let linking = Linking { on, if_absent: if_absent(&headers)?, metadata, content };
    let object = linking.link(&app, &service, &staging.physical_address).await?;
    Ok(Json(ObjectStats::of(object, Shown { metadata: true })))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = ObjectStageCreation)]
pub(crate) struct StagedObject {
    physical_address: String,
    #[serde(default, alias = "user_metadata")]
    metadata: Option<BTreeMap<String, String>>,
    #[serde(flatten)]
    content: Content,
}

/// Link data that is in a bucket already.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/objects", operation_id = "stageObject",
    params(PathQuery), request_body = StagedObject, responses((status = 201, body = ObjectStats), Writing),
)]
pub(crate) async fn stage(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    JsonBody(asked): JsonBody<StagedObject>,
) -> Result<(StatusCode, Json<ObjectStats>), ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    let StagedObject { physical_address, metadata, content } = asked;
    let metadata = metadata.unwrap_or_default();
    let linking = Linking { on, if_absent: false, metadata, content };
    let object = linking.link(&app, &service, &physical_address).await?;
    Ok((StatusCode::CREATED, Json(ObjectStats::of(object, Shown { metadata: true }))))
}

/// A link in progress.
struct Linking {
    on: ObjectOn,
    if_absent: bool,
    metadata: BTreeMap<String, String>,
    content: Content,
}

impl Linking {
    /// Returns the proof that an address was issued: the one attached to it, or the one that the service has kept.
    async fn intent(&self, service: &BoundService, address: &str) -> Result<Option<String>, ApiError> {
        if !has_issued_form(address) {
            return Ok(proof(address).map(str::to_owned));
        }
        let ObjectOn { repository, branch, path } = &self.on;
        let (repository, branch, path) = (repository.clone(), branch.clone(), path.clone());
        let request = FindIntent { repository, branch, path, address: address.to_owned() };
        Ok(service.call(Service::find_intent, request).await?)
    }

    /// Links an issued address by its proof, or an external address.
    async fn link(self, app: &App, service: &BoundService, address: &str) -> Result<Object, ApiError> {
        let intent = self.intent(service, address).await?;
        let ObjectOn { repository, branch, path } = self.on;
        let Content { checksum, size_bytes, content_type, mtime } = self.content;
        let checksum = checksum.trim().trim_matches('"').to_owned();
        if checksum.is_empty() {
            return Err(ApiError::bad_request("the field 'checksum' is empty"));
        }
        let (content_type, metadata) = (content_type.unwrap_or_default(), self.metadata);
        let (size, if_absent, if_etag) = (size_bytes, self.if_absent, None);
        let mtime = mtime.map(Time::from_seconds);
        let Some(intent) = intent else {
            let physical_address = app.settings.address(address);
            let request = LinkObject {
                repository,
                branch,
                path,
                physical_address,
                checksum,
                size,
                content_type,
                metadata,
                mtime,
                if_absent,
                if_etag,
            };
            let linked = service.call(Service::link_object, request).await;
            // For example, an address in the repository's own storage namespace that was not issued for an
            // upload.
            return linked.map_err(|error| match error.code() {
                Code::InvalidArgument => {
                    ApiError::bad_request(format!("link address invalid: {}", error.message()))
                }
                _ => ApiError::of_write(error, if_absent),
            });
        };
        let (if_etag, if_generation) = (None, None);
        let link =
            Link { path, intent, checksum, size, content_type, metadata, if_absent, if_etag, if_generation };
        let upload = LinkUpload { repository, branch, link };
        let linked = match mtime {
            Some(mtime) => service.call(Service::link_dated_upload, LinkDatedUpload { upload, mtime }).await,
            None => service.call(Service::link_upload, upload).await,
        };
        linked.map_err(|error| ApiError::of_write(error, if_absent))
    }
}

/// Returns the proof attached to an address in the issued form. Other addresses may contain commas of their
/// own.
fn proof(address: &str) -> Option<&str> {
    let (place, proof) = address.rsplit_once(PROOF)?;
    has_issued_form(place).then_some(proof)
}

fn has_issued_form(address: &str) -> bool {
    UploadAddress::parse(address).is_some_and(|(place, _)| place.is_empty() || place.ends_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_that_are_given_out_come_with_a_proof() {
        let (id, other) = ("9m4e2mr0ui3e8a215n4g", "9m4e2mr0ui3e8a215n50");
        assert_eq!(proof(&format!("s3://b/lake/data/{id}/{other},a.b_c-d")), Some("a.b_c-d"));
        for foreign in [
            format!("s3://b/lake/data/{id}/{other}"),
            format!("s3://b/lake/{id}/{other},proof"),
            format!("s3://b/lake/data/{id}/x,proof"),
            format!("s3://b/lake/data/x/{id},proof"),
            format!("s3://b/metadata/{id}/{other},proof"),
            "s3://b/a,b".to_owned(),
            ",".to_owned(),
        ] {
            assert_eq!(proof(&foreign), None, "{foreign}");
        }
    }
}
