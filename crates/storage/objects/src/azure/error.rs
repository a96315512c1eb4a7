//! What Azure's failures mean.

use braid_types::text_file::text_of;
use http::{HeaderMap, StatusCode};
use serde::Deserialize;

use super::blob::header;
use crate::ObjectError;

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Document {
    code: String,
    message: String,
}

/// Converts a response that is no success. That of a HEAD has its code only in a header.
pub(super) fn refusal(key: &str, status: StatusCode, headers: &HeaderMap, body: &[u8]) -> ObjectError {
    let document: Document = parse_xml(key, body).unwrap_or_default();
    let code = header(headers, "x-ms-error-code").unwrap_or(&document.code);
    // The other lines have the request's id and time.
    let message = document.message.lines().next().unwrap_or_default();
    let said = [&status.as_u16().to_string(), code, message].map(str::trim).join(" ");
    let (key, reason) = (key.to_owned(), said.trim().to_owned());
    match (status.as_u16(), code) {
        (404, "ContainerNotFound") | (409, "ContainerBeingDeleted") => ObjectError::InvalidRequest {
            key,
            rule: format!("there is no such container ({code}): create it, or correct the address"),
        },
        (404, "BlobNotFound" | "CannotVerifyCopySource") => ObjectError::NotFound { key },
        (409, "BlobAlreadyExists") => ObjectError::AlreadyExists { key },
        (
            412,
            "ConditionNotMet" | "SourceConditionNotMet" | "TargetConditionNotMet" | "CannotVerifyCopySource",
        ) => ObjectError::Changed { key, found: None },
        (416, _) => ObjectError::InvalidRange { key },
        (401 | 403, _) => ObjectError::Denied { key, reason: format!("{reason}; {}", advice(code)) },
        (409, "BlobImmutableDueToPolicy" | "BlobImmutableDueToLegalHold") | (412, "LeaseIdMissing") => {
            ObjectError::Denied { key, reason }
        }
        // The data was damaged on its way, or the account is throttled.
        (400, "Md5Mismatch") | (408 | 429 | 503, _) => ObjectError::Unavailable { key, reason },
        (501, _) => ObjectError::Unsupported { key, what: format!("make this request ({reason}) for") },
        (500.., _) => ObjectError::Unknown { key, reason },
        // This includes a 404 that is not about a blob, which must not pass for an absent one.
        _ => ObjectError::InvalidRequest { key, rule: reason },
    }
}

fn advice(code: &str) -> &'static str {
    match code {
        "AuthorizationPermissionMismatch" => {
            "the identity needs the role Storage Blob Data Contributor, or the SAS more permissions"
        }
        "KeyBasedAuthenticationNotPermitted" => "the account takes no keys, so use an identity",
        _ => {
            "check that the credentials are this account's and have not expired, this machine's clock, and the account's firewall"
        }
    }
}

/// Converts a failure without a response. The URL is left out, since it may have a signature.
pub(super) fn no_response(key: &str, error: reqwest::Error) -> ObjectError {
    let host = error.url().map(|url| url.origin().ascii_serialization()).unwrap_or_default();
    let (key, is_unsent) = (key.to_owned(), error.is_connect());
    let cause = braid_trust::add_remedy(root_cause(&error.without_url()), "SSL_CERT_FILE");
    match is_unsent {
        true => ObjectError::Unavailable { key, reason: format!("{host} cannot be reached: {cause}") },
        false => ObjectError::Unknown { key, reason: format!("{host} broke the connection: {cause}") },
    }
}

pub(super) fn root_cause(mut error: &dyn std::error::Error) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}

/// Parses the body of a response about `key`.
pub(super) fn parse_xml<T: serde::de::DeserializeOwned>(key: &str, body: &[u8]) -> Result<T, ObjectError> {
    let text = text_of(body).map_err(|reason| malformed(key, &format!("it {reason}")))?;
    quick_xml::de::from_str(&text).map_err(|error| malformed(key, &error.to_string()))
}

pub(super) fn malformed(key: &str, what: &str) -> ObjectError {
    ObjectError::Io {
        key: key.to_owned(),
        reason: format!("the response is not one of Blob Storage: {what}"),
    }
}
