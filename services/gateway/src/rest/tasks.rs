//! Tasks, which lakeFS runs in the background while clients poll their status.
//!
//! Here the work finishes before the first response, and the task id encodes the result. Any gateway can
//! report it without storing it.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::StatusCode;
use serde::Serialize;
use serde::de::DeserializeOwned;
use utoipa::ToSchema;

use super::error::ApiError;

#[derive(Serialize, ToSchema)]
#[schema(as = TaskCreation)]
pub(super) struct Task {
    pub(super) id: String,
}

/// The content of a task's id.
pub(super) trait TaskResult: Serialize + DeserializeOwned {
    fn id(&self) -> String {
        URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).expect("a struct of texts is JSON"))
    }

    fn parse(id: &str) -> Result<Self, ApiError> {
        let not_found = || ApiError::new(StatusCode::NOT_FOUND, format!("task '{id}' not found"));
        let bytes = URL_SAFE_NO_PAD.decode(id).map_err(|_| not_found())?;
        serde_json::from_slice(&bytes).map_err(|_| not_found())
    }
}
