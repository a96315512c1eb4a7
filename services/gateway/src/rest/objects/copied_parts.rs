//! Parts of uploads that are copied from other objects.

use axum::extract::Extension;
use braid_metadata::Service;
use braid_objects::ByteRange;
use braid_types::{ObjectPath, RefExpression, RepositoryName};
use braid_wire::StatObject;
use http::header::ETAG;
use http::{HeaderName, StatusCode};
use serde::Deserialize;
use utoipa::ToSchema;

use super::parts::{Believed, address, part_number};
use crate::bound_service::BoundService;
use crate::rest::body::JsonBody;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectOn, PathQuery};
use crate::rest::openapi::Writing;
use crate::rest::query::Query;
use crate::rest::route::Segments;

#[derive(Deserialize, ToSchema)]
pub(crate) struct UploadPartCopyFrom {
    copy_source: Source,
    #[serde(flatten)]
    believed: Believed,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = CopyPartSource)]
struct Source {
    repository: String,
    #[serde(rename = "ref")]
    reference: String,
    #[schema(min_length = 1)]
    path: String,
    #[serde(default)]
    range: Option<String>,
}

/// Write a part with the data of another object, or a range of it.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/staging/pmpu/{upload}/parts/{part}/copy",
    operation_id = "uploadPartCopy",
    params(PathQuery), request_body = UploadPartCopyFrom,
    responses((status = 204, headers(("ETag" = String))), Writing),
)]
pub(crate) async fn copy(
    Extension(service): Extension<BoundService>,
    Segments((repository, branch, upload, part)): Segments<(String, String, String, String)>,
    query: Query,
    JsonBody(asked): JsonBody<UploadPartCopyFrom>,
) -> Result<(StatusCode, [(HeaderName, String); 1]), ApiError> {
    let (on, number) = (ObjectOn::new((repository, branch), &query)?, part_number(&part)?);
    let path = on.path.clone();
    let upload = address(on, upload);
    asked.believed.check(&service, &upload).await?;
    let upload = service.call(Service::open_multipart_upload, upload).await?;

    let Source { repository, reference, path: from, range } = asked.copy_source;
    let (repository, reference) = (RepositoryName::new(repository)?, RefExpression::parse(&reference)?);
    let path_of_source = ObjectPath::existing(from)?;
    let source = service
        .call(Service::read_object, StatObject { repository, reference, path: path_of_source })
        .await?;
    let range = range.map(|range| within(&range, source.object.entry.size)).transpose()?;
    let etag = upload
        .copy_part(&service.service, number, &source, range)
        .await
        .map_err(|error| error.about(path.as_str()))?;
    Ok((StatusCode::NO_CONTENT, [(ETAG, format!("\"{etag}\""))]))
}

/// Parses a byte range within a source of `size` bytes.
fn within(asked: &str, size: u64) -> Result<std::ops::Range<u64>, ApiError> {
    let range = ByteRange::from_header(asked).ok_or_else(|| {
        ApiError::bad_request(format!("invalid range '{asked}': it must be one range, such as bytes=0-1023"))
    })?;
    let outside = format!("the range '{asked}' is not in the source, which has {size} bytes");
    range.within(size).ok_or_else(|| ApiError::new(StatusCode::RANGE_NOT_SATISFIABLE, outside))
}
