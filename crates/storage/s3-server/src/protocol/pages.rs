//! Pagination of listings, and part numbers.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_objects::{MAX_PAGE, MAX_PART_NUMBER};
use s3s::{S3Result, s3_error as refuse};

/// Returns the `max-keys` to report for the requested value.
#[must_use]
pub(super) fn max_keys(asked: Option<i32>) -> i32 {
    let most = i32::try_from(MAX_PAGE).expect("a page is small");
    asked.unwrap_or(most).min(most)
}

/// Encodes a continuation token that resumes after `next`.
#[must_use]
pub fn token(next: &str) -> String {
    URL_SAFE_NO_PAD.encode(next)
}

/// Decodes the position in a continuation token.
///
/// # Errors
/// `InvalidArgument`.
pub fn from_token(token: &str) -> S3Result<String> {
    let bytes = URL_SAFE_NO_PAD.decode(token).ok();
    let text = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
    text.ok_or_else(|| refuse!(InvalidArgument, "invalid continuation token"))
}

/// Validates a part number.
///
/// # Errors
/// `InvalidArgument`.
pub fn part_number(number: i32) -> S3Result<u16> {
    let valid = u16::try_from(number).ok().filter(|number| (1..=MAX_PART_NUMBER).contains(number));
    valid.ok_or_else(|| {
        refuse!(InvalidArgument, "the part number must be 1 to {MAX_PART_NUMBER}, not {number}")
    })
}

/// Returns the page size limit for the requested value.
///
/// # Errors
/// `InvalidArgument`.
pub fn page_limit(asked: Option<i32>) -> S3Result<usize> {
    let asked = usize::try_from(asked.unwrap_or(1000));
    let asked = asked.map_err(|_| refuse!(InvalidArgument, "the page size must not be negative"))?;
    Ok(asked.clamp(1, MAX_PAGE))
}
