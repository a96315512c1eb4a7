//! Client telemetry. It is accepted and discarded, so there is no usage to report.

use http::StatusCode;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::Reading;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(take)).routes(routes!(usage))
}

/// Accept and discard client telemetry.
#[utoipa::path(
    post, path = "/statistics", operation_id = "postStatsEvents",
    responses((status = 204), Reading),
)]
async fn take() -> StatusCode {
    StatusCode::NO_CONTENT
}

/// Get the usage report; usage is not recorded.
#[utoipa::path(
    get, path = "/usage-report/summary", operation_id = "getUsageReportSummary",
    responses((status = 404)),
)]
async fn usage() -> ApiError {
    ApiError::new(StatusCode::NOT_FOUND, "usage reports are not available: usage is not recorded")
}
