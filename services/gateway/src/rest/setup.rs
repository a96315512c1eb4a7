//! lakeFS's routes for the initial setup. They create nothing, because anyone can reach them.

use axum::Json;
use axum::extract::State;
use braid_types::Error;
use http::StatusCode;
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::endpoints::Endpoints;
use super::error::ApiError;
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

/// Refuse to create the first user and key.
///
/// The operator creates them with `braid key create`.
#[utoipa::path(post, path = "/setup_lakefs", operation_id = "setup", responses((status = 403), (status = 409)))]
async fn set_up(State(app): State<App>) -> Result<StatusCode, ApiError> {
    if is_set_up(&app).await? {
        return Err(ApiError::new(StatusCode::CONFLICT, "lakeFS already initialized"));
    }
    let message = "this route creates no key: run `braid key create`, or start the server with BRAID_FIRST_ACCESS_KEY_ID and \
                   BRAID_FIRST_SECRET_ACCESS_KEY";
    Err(ApiError::new(StatusCode::FORBIDDEN, message))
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
