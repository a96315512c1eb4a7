//! Initial setup.

use axum::Json;
use axum::extract::State;
use braid_auth::{AuthError, NewKey, Secret};
use braid_types::Error;
use http::header::ORIGIN;
use http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::view::NewKeyView;
use crate::http::Anonymous;
use crate::session::SESSION_COOKIE;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(state, set_up)).routes(routes!(preferences)).routes(routes!(capabilities))
}

async fn is_set_up(app: &App) -> Result<bool, ApiError> {
    Ok(app.parts.keys.is_set_up().await.map_err(Error::from)?)
}

#[derive(Serialize, ToSchema)]
struct SetupState {
    state: Installation,
    comm_prefs_missing: bool,
    #[schema(value_type = Object)]
    login_config: Value,
}

#[derive(Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Installation {
    Initialized,
    NotInitialized,
}

/// Check whether the installation has its first key.
#[utoipa::path(
    get, path = "/setup_lakefs", operation_id = "getSetupState",
    responses((status = 200, body = SetupState)),
)]
async fn state(State(app): State<App>) -> Result<Json<SetupState>, ApiError> {
    let state = if is_set_up(&app).await? { Installation::Initialized } else { Installation::NotInitialized };
    Ok(Json(SetupState {
        state,
        comm_prefs_missing: false,
        login_config: json!({
            // This tells lakeFS's programs that the server itself has users, groups and policies.
            "RBAC": "internal",
            "username_ui_placeholder": "Access Key ID",
            "password_ui_placeholder": "Secret Access Key",
            "login_url": "",
            "login_cookie_names": [SESSION_COOKIE],
            "logout_url": "/logout",
        }),
    }))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = Setup)]
struct SetUp {
    username: String,
    key: Option<Key>,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AccessKeyCredentials)]
pub(super) struct Key {
    pub(super) access_key_id: String,
    pub(super) secret_access_key: String,
}

/// Create the first user and key.
#[utoipa::path(
    post, path = "/setup_lakefs", operation_id = "setup",
    request_body = SetUp, responses((status = 200, body = NewKeyView), (status = 400), (status = 403), (status = 409)),
)]
async fn set_up(
    State(app): State<App>,
    Anonymous { service, .. }: Anonymous,
    headers: HeaderMap,
    JsonBody(asked): JsonBody<SetUp>,
) -> Result<Json<NewKeyView>, ApiError> {
    // No page of Braid's calls this. One that seems to be of this origin may have pointed its own host name here.
    if headers.contains_key(ORIGIN) || headers.contains_key("sec-fetch-site") {
        return Err(ApiError::new(
            StatusCode::FORBIDDEN,
            "a web page cannot create the first key: run `braid key create`",
        ));
    }
    if !app.settings.allows_setup && !is_set_up(&app).await? {
        let message = "the server has --setup-route closed: create the first key with `braid key create`";
        return Err(ApiError::new(StatusCode::FORBIDDEN, message));
    }
    let given =
        asked.key.map(|key| NewKey { id: key.access_key_id, secret: Secret::new(key.secret_access_key) });
    let made = app.parts.keys.set_up(&asked.username, given).await.map_err(|error| match error {
        AuthError::AlreadySetUp => ApiError::new(StatusCode::CONFLICT, "lakeFS already initialized"),
        other => Error::from(other).into(),
    })?;
    service.service.audit_setup(&service.caller, &asked.username, &made.id);
    Ok(Json(NewKeyView {
        access_key_id: made.id,
        secret_access_key: made.secret.expose().to_owned(),
        creation_date: app.parts.clock.now().seconds,
    }))
}

/// Communication preferences, which are not used.
///
/// None are missing and none can be set.
#[utoipa::path(
    post, path = "/setup_comm_prefs", operation_id = "setupCommPrefs",
    responses((status = 204), (status = 409), (status = 412)),
)]
async fn preferences(State(app): State<App>) -> Result<StatusCode, ApiError> {
    if is_set_up(&app).await? {
        return Err(ApiError::new(
            StatusCode::CONFLICT,
            "communication preferences cannot be set: there are none",
        ));
    }
    Err(ApiError::new(StatusCode::PRECONDITION_FAILED, "lakeFS is not initialized"))
}

#[derive(Serialize, ToSchema)]
struct AuthCapabilities {
    invite_user: bool,
    forgot_password: bool,
}

/// Get the login options.
#[utoipa::path(
    get, path = "/auth/capabilities", operation_id = "getAuthCapabilities",
    responses((status = 200, body = AuthCapabilities)),
)]
async fn capabilities() -> Json<AuthCapabilities> {
    Json(AuthCapabilities { invite_user: false, forgot_password: false })
}
