//! Headers of responses that have an object's bytes.

use http::header::{CONTENT_SECURITY_POLICY, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderMap, HeaderValue};
use s3s::dto::{HeadObjectInput, HeadObjectOutput, TimestampFormat};
use s3s::{S3Result, s3_error as refuse};

/// A browser may show the object, but it runs no script, loads nothing else, and has no access to this origin.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; media-src 'self'; sandbox";

/// Keeps a browser from guessing an object's type, and from running it with the rights of a user who is logged in.
pub fn forbid_scripts(headers: &mut HeaderMap) {
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
}

/// Applies the `response-…` parameters of a HEAD. The protocol library does that only for a GET.
///
/// # Errors
/// `InvalidRequest` for a value that no header can have.
pub fn overridden(mut output: HeadObjectOutput, input: HeadObjectInput) -> S3Result<HeadObjectOutput> {
    for (header, asked) in [
        (&mut output.cache_control, input.response_cache_control),
        (&mut output.content_disposition, input.response_content_disposition),
        (&mut output.content_encoding, input.response_content_encoding),
        (&mut output.content_language, input.response_content_language),
        (&mut output.content_type, input.response_content_type),
    ] {
        let Some(asked) = asked else { continue };
        HeaderValue::from_str(&asked)
            .map_err(|_| refuse!(InvalidRequest, "{asked:?} is not valid in a header"))?;
        *header = Some(asked);
    }
    if let Some(time) = input.response_expires {
        let mut date = Vec::new();
        time.format(TimestampFormat::HttpDate, &mut date).map_err(|error| refuse!(error, InvalidRequest))?;
        output.expires = Some(String::from_utf8_lossy(&date).into_owned());
    }
    Ok(output)
}
