//! JSON bodies.

use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use braid_types::json_keys;
use http::StatusCode;
use serde::de::DeserializeOwned;

use super::error::ApiError;
use crate::http::{BODY_BYTES, OPEN_BODY_BYTES};

/// A JSON body, regardless of its `Content-Type`: not all clients set it.
pub(crate) struct JsonBody<T>(pub(crate) T);

impl<T, S> FromRequest<S> for JsonBody<T>
where
    T: DeserializeOwned,
    S: Send + Sync,
{
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let bytes = Bytes::from_request(request, state).await;
        let bytes = bytes.map_err(|error| match error.status() {
            StatusCode::PAYLOAD_TOO_LARGE => {
                let message = format!(
                    "the request body is larger than {BODY_BYTES} bytes, or {OPEN_BODY_BYTES} for signing in"
                );
                ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, message)
            }
            status => ApiError::new(status, error.body_text()),
        })?;
        parse(&bytes).map(Self)
    }
}

/// Parses a JSON body that may be absent or null.
pub(crate) fn optional<T: DeserializeOwned + Default>(bytes: &[u8]) -> Result<T, ApiError> {
    if bytes.is_empty() {
        return Ok(T::default());
    }
    parse::<Option<T>>(bytes).map(Option::unwrap_or_default)
}

fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, ApiError> {
    let invalid = |reason: String| ApiError::bad_request(format!("invalid JSON body: {reason}"));
    let body = serde_json::from_slice(bytes).map_err(|error| invalid(error.to_string()))?;
    json_keys::refuse_repeated(bytes).map_err(|repeated| invalid(repeated.to_string()))?;
    Ok(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_value_is_dropped_for_a_repeated_key() {
        let body = br#"{"metadata": {"k": "a", "k": "b"}}"#;
        assert_eq!(parse::<serde_json::Value>(body).unwrap_err().status(), 400);
    }

    #[test]
    fn what_may_be_left_out_may_be_null() {
        for nothing in ["", "null"] {
            assert_eq!(optional::<u32>(nothing.as_bytes()).unwrap(), 0, "{nothing}");
        }
        assert_eq!(optional::<u32>(b"7").unwrap(), 7);
        assert_eq!(optional::<u32>(b"{").unwrap_err().status(), 400);
    }
}
