//! The installation's configuration, as reported to callers.

use axum::Json;
use axum::extract::{Extension, State};
use braid_metadata::{GetServerInfo, Service};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::Reading;
use crate::bound_service::BoundService;

/// The version reported to clients: the newest lakeFS version whose behaviour is followed.
pub(crate) const API_VERSION: &str = "1.84.0";

/// Minimum retention of unreferenced objects, in seconds.
const GRACE_SECONDS: u64 = 24 * 3600;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(config))
        .routes(routes!(version_config))
        .routes(routes!(storage_config))
        .routes(routes!(collection_config))
}

/// Get the server and storage configuration.
#[utoipa::path(
    get, path = "/config", operation_id = "getConfig",
    responses((status = 200, body = Config), Reading),
)]
async fn config(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
) -> Result<Json<Config>, ApiError> {
    service.call(Service::get_server_info, GetServerInfo).await?;
    Ok(Json(Config {
        version_config: version(&app),
        storage_config: storage(&app),
        storage_config_list: [],
        ui_config: Empty {},
        capabilities_config: Empty {},
    }))
}

/// Get the server version.
#[utoipa::path(
    get, path = "/config/version", operation_id = "getVersionConfig",
    responses((status = 200, body = Version), Reading),
)]
async fn version_config(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
) -> Result<Json<Version>, ApiError> {
    service.call(Service::get_server_info, GetServerInfo).await?;
    Ok(Json(version(&app)))
}

/// Get the storage configuration.
#[utoipa::path(
    get, path = "/config/storage", operation_id = "getStorageConfig",
    responses((status = 200, body = Storage), Reading),
)]
async fn storage_config(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
) -> Result<Json<Storage>, ApiError> {
    service.call(Service::get_server_info, GetServerInfo).await?;
    Ok(Json(storage(&app)))
}

/// Get the minimum retention of unreferenced objects.
#[utoipa::path(
    get, path = "/config/garbage-collection", operation_id = "getGarbageCollectionConfig",
    responses((status = 200, body = Collection), Reading),
)]
async fn collection_config(
    Extension(service): Extension<BoundService>,
) -> Result<Json<Collection>, ApiError> {
    service.call(Service::get_server_info, GetServerInfo).await?;
    Ok(Json(Collection { grace_period: GRACE_SECONDS }))
}

#[derive(Serialize, ToSchema)]
struct Config {
    version_config: Version,
    storage_config: Storage,
    #[schema(value_type = Vec<Storage>)]
    storage_config_list: [Storage; 0],
    ui_config: Empty,
    capabilities_config: Empty,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EmptyConfig)]
struct Empty {}

#[derive(Serialize, ToSchema)]
#[schema(as = VersionConfig)]
struct Version {
    version: &'static str,
    version_context: &'static str,
    upgrade_recommended: bool,
}

#[derive(Serialize, ToSchema)]
#[schema(as = StorageConfig)]
struct Storage {
    blockstore_type: &'static str,
    blockstore_namespace_example: String,
    #[serde(rename = "blockstore_namespace_ValidityRegex")]
    blockstore_namespace_validity_regex: &'static str,
    default_namespace_prefix: String,
    pre_sign_support: bool,
    pre_sign_support_ui: bool,
    import_support: bool,
    import_validity_regex: &'static str,
    pre_sign_multipart_upload: bool,
    blockstore_description: String,
    blockstore_id: &'static str,
}

#[derive(Serialize, ToSchema)]
#[schema(as = GarbageCollectionConfig)]
struct Collection {
    grace_period: u64,
}

/// Returns the version. lakeFS's command line warns about any other `version_context`.
fn version(_: &App) -> Version {
    Version { version: API_VERSION, version_context: "lakeFS", upgrade_recommended: false }
}

fn storage(app: &App) -> Storage {
    let settings = &app.settings;
    let (blockstore_type, addresses) = match settings.storage_kind.as_str() {
        _ if settings.is_local() => ("local", "^(s3|local)://"),
        "azure" => ("azure", "^(https|az|abfss?|wasbs?)://"),
        _ => ("s3", "^s3://"),
    };
    let abilities = app.parts.service.storage_abilities();
    // lakeFS's clients send no headers with a presigned upload.
    let presigns = abilities.signs_urls
        && !app.settings.uploads_need_headers
        && !app.parts.service.uploads_need_checksums();
    Storage {
        blockstore_type,
        blockstore_namespace_example: format!("{}example", settings.default_storage_prefix),
        blockstore_namespace_validity_regex: addresses,
        default_namespace_prefix: settings.default_storage_prefix.clone(),
        pre_sign_support: presigns,
        pre_sign_support_ui: presigns,
        import_support: true,
        import_validity_regex: addresses,
        pre_sign_multipart_upload: abilities.signs_urls && abilities.takes_bare_parts,
        blockstore_description: format!("Braid {}", settings.version),
        blockstore_id: "",
    }
}
