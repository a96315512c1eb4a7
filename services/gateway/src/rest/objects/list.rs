//! Listing objects.

use axum::extract::{Extension, Request};
use axum::response::{IntoResponse, Response};
use braid_metadata::{ListDownloads, ListedDownload, Service};
use braid_wire::{Download, ListObjects, gather_pages};

use crate::bound_service::BoundService;
use crate::origin::Origin;
use crate::rest::error::ApiError;
use crate::rest::names::{PathsQuery, ref_at};
use crate::rest::openapi::Reading;
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{Listed, ObjectList, ObjectStats, Shown, object_list};

/// List objects by path.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/objects/ls", operation_id = "listObjects",
    params(PathsQuery, ("presign" = Option<bool>, Query), ("user_metadata" = Option<bool>, Query)),
    responses((status = 200, body = ObjectList), Reading),
)]
pub(crate) async fn list(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    asked: Request,
) -> Result<Response, ApiError> {
    let (repository, reference) = ref_at(segments)?;
    let PathsQuery { prefix, after, amount, delimiter } = query.paths()?;
    let shown = Shown { metadata: query.flag_or("user_metadata", true)? };
    let presign = query.flag("presign")?;
    let request =
        ListObjects { repository, reference, prefix, delimiter, after, page_size: None, page_token: None };
    let service = &service.for_listing();
    let page = |size, page_token| ListObjects { page_size: Some(size), page_token, ..request.clone() };
    if !presign {
        return Ok(object_list(
            &service.call(Service::list_objects_in_place, page(amount, None)).await?,
            shown,
        )?);
    }
    let origin = Origin::of(&asked);
    let list = |size, token| service.call(Service::list_downloads, ListDownloads(page(size, token)));
    let (items, more) = gather_pages(amount, list).await?;
    let stats = |item| match item {
        ListedDownload::CommonPrefix(prefix) => ObjectStats::common_prefix(prefix),
        ListedDownload::Object(Download { object, url, expires_at, .. }) => {
            ObjectStats::of(object, shown).presigned(origin.presigned(url), expires_at)
        }
    };
    let results = items.into_iter().map(stats).collect();
    Ok(Listed::new(results, more, |item: &ObjectStats| item.path.clone()).into_response())
}
