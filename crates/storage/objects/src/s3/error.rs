//! Conversion of SDK errors to the port's errors.

use std::error::Error;

use aws_credential_types::provider::error::CredentialsError;
use aws_sdk_s3::config::http::HttpResponse;
use aws_sdk_s3::error::{BoxError, DisplayErrorContext, ProvideErrorMetadata, SdkError};
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_smithy_types::error::metadata::ErrorMetadata;

use super::xml;
use crate::ObjectError;

/// Converts the error of a request for `key`.
pub(crate) fn request_error<E>(key: &str, error: SdkError<E>) -> ObjectError
where
    E: Error + ProvideErrorMetadata + Send + Sync + 'static,
{
    if let Some(no_session) = causes(&error).find_map(|cause| cause.downcast_ref::<ObjectError>()) {
        return no_session.clone().renamed(key);
    }
    if let Some(missing) = causes(&error).find_map(|cause| cause.downcast_ref()) {
        return no_credentials(key, missing);
    }
    let key = key.to_owned();
    match error {
        SdkError::ConstructionFailure(_) => {
            ObjectError::InvalidRequest { key, rule: DisplayErrorContext(&error).to_string() }
        }
        SdkError::TimeoutError(_) => ObjectError::Timeout { key },
        SdkError::ServiceError(refused) => response_error(key, refused.raw(), refused.err().meta()),
        other => no_response(&key, &other),
    }
}

/// Converts an error response that the SDK has not parsed.
pub(super) fn refusal(key: &str, response: &HttpResponse, body: &[u8]) -> ObjectError {
    let body = &String::from_utf8_lossy(body);
    let mut meta = ErrorMetadata::builder();
    if let Some(code) = xml::child_text(body, "Code") {
        meta = meta.code(code);
    }
    if let Some(message) = xml::child_text(body, "Message") {
        meta = meta.message(message);
    }
    response_error(key.to_owned(), response, &meta.build())
}

fn response_error(key: String, response: &HttpResponse, meta: &ErrorMetadata) -> ObjectError {
    let status = response.status().as_u16();
    match bucket_region(response) {
        Some(region) if is_elsewhere(status, meta) => {
            ObjectError::InvalidRequest { key, rule: format!("the bucket is in region {region}") }
        }
        _ => answer_error(key, whole_status(status), meta),
    }
}

/// The cause of a request's failure, with the host that gave no response.
#[derive(Debug, thiserror::Error)]
#[error("{host}")]
struct AtHost {
    host: String,
    source: BoxError,
}

/// Returns what adds the host of `url` to an error, for [`no_response`]. The error keeps its kind, on which retries depend.
pub(super) fn name_host(url: &str) -> impl FnOnce(ConnectorError) -> ConnectorError + use<> {
    let host = url.split(['/', '?']).nth(2).unwrap_or_default().to_owned();
    move |error| {
        let (is_timeout, is_io, is_user, kind) =
            (error.is_timeout(), error.is_io(), error.is_user(), error.as_other());
        let source = Box::new(AtHost { host, source: error.into_source() });
        match () {
            () if is_timeout => ConnectorError::timeout(source),
            () if is_io => ConnectorError::io(source),
            () if is_user => ConnectorError::user(source),
            () => ConnectorError::other(source, kind),
        }
    }
}

/// Returns the error for a request that may have reached the store.
pub(super) fn no_response(key: &str, error: &(impl Error + 'static)) -> ObjectError {
    tracing::warn!(key, error = %DisplayErrorContext(error), "an S3 request got no response");
    let reason = match causes(error).find_map(|cause| cause.downcast_ref::<AtHost>()) {
        Some(AtHost { host, .. }) => format!("{host}: {}", root(error)),
        None => root(error),
    };
    let reason = braid_trust::add_remedy(reason, "AWS_CA_BUNDLE");
    ObjectError::Unknown { key: key.to_owned(), reason }
}

/// Returns the error for a request that could not be signed and so was not sent.
pub(crate) fn no_credentials(key: &str, error: &CredentialsError) -> ObjectError {
    let reason = format!("no credentials for S3: {}", root(error));
    ObjectError::Unavailable { key: key.to_owned(), reason }
}

/// Returns the root cause of an error. The outer errors only name the libraries that it passed through.
pub(super) fn root(error: &(dyn Error + 'static)) -> String {
    causes(error).last().unwrap_or(error).to_string()
}

/// Returns an error and its chain of sources.
fn causes<'e>(error: &'e (dyn Error + 'static)) -> impl Iterator<Item = &'e (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| error.source())
}

/// Returns the bucket's region as named in a response.
pub(super) fn bucket_region(answer: &HttpResponse) -> Option<&str> {
    answer.headers().get("x-amz-bucket-region")
}

/// Returns whether a request was rejected because it was signed for the wrong region. A HEAD response has no
/// error code.
fn is_elsewhere(status: u16, meta: &ErrorMetadata) -> bool {
    match meta.code() {
        None => (300..=400).contains(&status),
        Some(code) => {
            ["PermanentRedirect", "TemporaryRedirect", "AuthorizationHeaderMalformed"].contains(&code)
        }
    }
}

/// Returns the effective status of an error. S3 sends 200 before a copy or completion has finished, and may
/// then report its own failure in the body.
fn whole_status(status: u16) -> u16 {
    if status < 300 { 500 } else { status }
}

/// Converts an error response, given its status and code. A HEAD response has no error code.
fn answer_error(key: String, status: u16, meta: &ErrorMetadata) -> ObjectError {
    let code = meta.code().unwrap_or_default();
    let reason = reason(status, meta);
    match (status, code) {
        (_, "NoSuchKey") => ObjectError::NotFound { key },
        (_, "NoSuchUpload") => ObjectError::NoSuchUpload { key },
        (_, "InvalidPart" | "InvalidPartOrder" | "EntityTooSmall") => {
            ObjectError::InvalidPart { key, rule: reason }
        }
        (_, "InvalidObjectState") => {
            let rule = "the object is archived; restore it first".to_owned();
            ObjectError::InvalidRequest { key, rule }
        }
        (404, "" | "NotFound") => ObjectError::NotFound { key },
        (412, _) => ObjectError::AlreadyExists { key },
        (416, _) => ObjectError::InvalidRange { key },
        (507, _) | (_, "XMinioStorageFull") => ObjectError::NoSpace { key },
        (_, "RequestTimeout") => ObjectError::Timeout { key },
        (409, "ConditionalRequestConflict") => ObjectError::WriteConflict { key, reason },
        (409, "OperationAborted") => ObjectError::Unavailable { key, reason },
        (429 | 503, _) | (_, "SlowDown") => ObjectError::Unavailable { key, reason },
        // The credentials are being refreshed, or must be replaced.
        (_, "ExpiredToken") => ObjectError::Unavailable { key, reason },
        (401 | 403, _) | (_, "InvalidToken") => ObjectError::Denied { key, reason },
        (501, _) => ObjectError::Unsupported { key, what: reason },
        (500.., _) => ObjectError::Unknown { key, reason },
        _ => ObjectError::InvalidRequest { key, rule: reason },
    }
}

fn reason(status: u16, meta: &ErrorMetadata) -> String {
    match (meta.code(), meta.message()) {
        (Some("RequestTimeTooSkewed"), _) => "the clock of this machine is wrong".to_owned(),
        (Some(code), Some(message)) => format!("{code}: {message}"),
        (Some(code), None) => code.to_owned(),
        (None, _) => format!("status {status}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, code: &str) -> ObjectError {
        let meta = ErrorMetadata::builder().code(code).message("m").build();
        answer_error("k".to_owned(), status, &meta)
    }

    #[test]
    fn a_write_conflict_is_told_from_overload() {
        assert!(matches!(answer(409, "ConditionalRequestConflict"), ObjectError::WriteConflict { .. }));
        assert!(matches!(answer(503, "SlowDown"), ObjectError::Unavailable { .. }));
    }

    #[test]
    fn a_lost_response_names_the_host_and_no_signature() {
        let named = name_host("https://lake.store.example:9000/key?X-Amz-Signature=1");
        let error = named(ConnectorError::io("connection refused".into()));
        assert!(error.is_io());
        let said = no_response("key", &error).to_string();
        assert_eq!(said, "no response for \"key\": lake.store.example:9000: connection refused");
    }

    #[test]
    fn a_missing_bucket_is_not_a_missing_object() {
        assert_eq!(answer(404, "NoSuchKey"), ObjectError::NotFound { key: "k".into() });
        assert!(matches!(answer(404, "NoSuchBucket"), ObjectError::InvalidRequest { .. }));
    }

    #[test]
    fn an_archived_object_is_not_a_missing_right() {
        let archived = answer(403, "InvalidObjectState").to_string();
        assert!(archived.contains("restore it first"), "{archived}");
    }

    #[test]
    fn each_answer_says_whether_to_try_again_and_whether_it_may_have_happened() {
        for (status, code, retryable, may_have_happened) in [
            (503, "SlowDown", true, false),
            (409, "ConditionalRequestConflict", true, false),
            (500, "InternalError", true, true),
            (400, "RequestTimeout", true, true),
            (403, "AccessDenied", false, false),
            (412, "PreconditionFailed", false, false),
            (400, "InvalidArgument", false, false),
            (507, "InsufficientStorage", false, false),
        ] {
            let error = answer(status, code);
            let said = (error.is_retryable(), error.may_have_happened());
            assert_eq!(said, (retryable, may_have_happened), "{error}");
        }
    }
}
