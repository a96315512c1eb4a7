//! Search, which lakeFS does not have.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::Service;
use braid_wire::{Search, SearchHit};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::names::{PathsQuery, ref_at};
use super::query::Query;
use super::route::Segments;
use super::view::{ObjectStats, Shown};
use crate::bound_service::BoundService;
use crate::origin::Origin;
use crate::rest::openapi::Reading;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(search))
}

#[derive(Serialize, ToSchema)]
struct SearchResults {
    results: Vec<ObjectStats>,
    /// The number of results on all pages.
    total: u64,
    /// Empty on the last page.
    next_page_token: String,
}

/// Search objects by path, attributes, size, time and content type.
#[utoipa::path(
    get,
    path = "/repositories/{repository}/refs/{ref}/objects/search",
    operation_id = "searchObjects",
    params(
        ("q" = Option<String>, Query, description = "The query, such as `label:cat size>1MB`."),
        ("prefix" = Option<String>, Query),
        ("sort" = Option<String>, Query, pattern = "^(path|smallest|largest|oldest|newest)?$"),
        ("presign" = Option<bool>, Query),
        ("amount" = Option<i32>, Query, minimum = -1, maximum = 1000),
        ("page_token" = Option<String>, Query),
    ),
    responses((status = 200, body = SearchResults), Reading, (status = 410)),
)]
async fn search(
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<Json<SearchResults>, ApiError> {
    let ((repository, reference), PathsQuery { prefix, amount, .. }) = (ref_at(segments)?, query.paths()?);
    let request = Search {
        repository,
        reference,
        prefix,
        query: query.parsed("q")?.unwrap_or_default(),
        order: query.parsed("sort")?.unwrap_or_default(),
        presign: query.flag("presign")?,
        page_size: Some(amount),
        page_token: query.parsed("page_token")?,
        omit_total: false,
    };
    let page = service.call(Service::search, request).await?;
    Ok(Json(SearchResults {
        results: page.hits.into_iter().map(|hit| stats(hit, &origin)).collect(),
        total: page.total,
        next_page_token: page.next_page_token.unwrap_or_default(),
    }))
}

fn stats(hit: SearchHit, origin: &Origin) -> ObjectStats {
    let stats = ObjectStats::of(hit.object, Shown { metadata: true });
    match hit.url.zip(hit.expires_at) {
        Some((url, expires)) => stats.presigned(origin.presigned(url), expires),
        None => stats,
    }
}
