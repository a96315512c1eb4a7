//! Byte ranges in requests and responses.

use braid_objects::{ByteRange, Served};
use http::header::CONTENT_RANGE;
use http::{HeaderMap, StatusCode};
use s3s::dto::Range as Asked;
use s3s::{S3Error, S3ErrorCode, S3Result, s3_error as refuse};

use super::part_number;

/// Returns the range that a read requests, by header or part number, of an object of `size` bytes whose
/// parts are not known: part 1 is the whole object, which S3 returns as a range.
///
/// # Errors
/// `InvalidRequest` if both are given, `InvalidArgument` for an invalid part number, `InvalidPartNumber` for
/// a part that the object does not have.
pub fn asked_range(range: Option<Asked>, part: Option<i32>, size: u64) -> S3Result<Option<ByteRange>> {
    match (range, part.map(part_number).transpose()?) {
        (range, None) => Ok(range.map(byte_range)),
        (None, Some(1)) => Ok((size > 0).then_some(ByteRange::From(0))),
        (None, Some(number)) => Err(no_such_part(number, 1)),
        (Some(_), Some(_)) => Err(refuse!(InvalidRequest, "a range and a part number cannot be combined")),
    }
}

/// Returns the bytes that a read gets of the object at `key`, or `None` for a response without `Content-Range`.
///
/// # Errors
/// Those of [`asked_range`], and `InvalidRange` for a range outside of the object.
pub fn served_range(
    range: Option<Asked>,
    part: Option<i32>,
    key: &str,
    size: u64,
) -> S3Result<Option<std::ops::Range<u64>>> {
    match asked_range(range, part, size)?.map_or(Served::Whole, |range| range.served(size)) {
        Served::Part(part) => Ok(Some(part)),
        Served::Whole => Ok(None),
        Served::Unsatisfiable => Err(range_outside(key, size)),
    }
}

/// Returns the error for a read of a part beyond the `last` of an object.
#[must_use]
pub fn no_such_part(number: u16, last: usize) -> S3Error {
    let message = format!("the object has no part {number}: its last is {last}");
    let mut error = S3Error::with_message(S3ErrorCode::Custom("InvalidPartNumber".into()), message);
    error.set_status_code(StatusCode::RANGE_NOT_SATISFIABLE);
    error
}

/// Returns the error for a range that has no byte of an object of `size` bytes. The response names that size, by which AWS's CRT
/// client recognizes an empty object.
pub(crate) fn range_outside(key: &str, size: u64) -> S3Error {
    let mut error = refuse!(InvalidRange, "the requested range is outside object \"{key}\"");
    let range = format!("bytes */{size}").try_into().expect("the text is ASCII");
    let xml = http::HeaderValue::from_static("application/xml");
    error.set_headers(HeaderMap::from_iter([(CONTENT_RANGE, range), (http::header::CONTENT_TYPE, xml)]));
    error
}

/// Converts the range of a read to the port's type.
fn byte_range(range: Asked) -> ByteRange {
    match range {
        Asked::Int { first, last: Some(last) } => ByteRange::Span(first, last.saturating_add(1)),
        Asked::Int { first, last: None } => ByteRange::From(first),
        Asked::Suffix { length } => ByteRange::Last(length),
    }
}

/// Formats the `Content-Range` for a non-empty `range` of an object of `size` bytes.
#[must_use]
pub fn content_range(range: &std::ops::Range<u64>, size: u64) -> String {
    format!("bytes {}-{}/{size}", range.start, range.end - 1)
}

/// Parses `x-amz-copy-source-range` for an object of `size` bytes. Returns `None` if the header is absent.
/// Unlike the range of a read, it must have both ends and is not clipped.
///
/// # Errors
/// `InvalidArgument` if it is not of the form `bytes=first-last`; `InvalidRange` if it extends beyond the
/// object.
pub fn copied_range(asked: Option<&str>, size: u64) -> S3Result<Option<std::ops::Range<u64>>> {
    let Some(asked) = asked else { return Ok(None) };
    let malformed =
        || refuse!(InvalidArgument, "x-amz-copy-source-range must be bytes=first-last, not \"{asked}\"");
    let range = ByteRange::from_header(asked).filter(|_| !asked.contains(char::is_whitespace));
    let Some(ByteRange::Span(first, end)) = range else { return Err(malformed()) };
    if end > size {
        return Err(refuse!(InvalidRange, "the range {asked} is not within the source, of {size} bytes"));
    }
    Ok(Some(first..end))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn copied(asked: &str) -> Result<std::ops::Range<u64>, String> {
        let range = copied_range(Some(asked), 10).map_err(|error| error.code().as_str().to_owned());
        range.map(|range| range.expect("a range was asked for"))
    }

    #[test]
    fn a_copied_range_has_both_ends_within_the_source() {
        assert_eq!(copied("bytes=0-9"), Ok(0..10));
        assert_eq!(copied("bytes=3-3"), Ok(3..4));
        assert_eq!(copied_range(None, 0).unwrap(), None);
        for beyond in ["bytes=0-10", "bytes=10-10", "bytes=5-18446744073709551615"] {
            assert_eq!(copied(beyond), Err("InvalidRange".to_owned()), "{beyond}");
        }
        for malformed in [
            "",
            "0-9",
            "bytes=0",
            "bytes=-5",
            "bytes=5-",
            "bytes=4-3",
            "bytes=0-a",
            "bytes=+0-1",
            "bytes= 0-1",
            "bytes=0-2,3-5",
            "bytes=0-99999999999999999999",
        ] {
            assert_eq!(copied(malformed), Err("InvalidArgument".to_owned()), "{malformed}");
        }
    }

    #[test]
    fn ranges_of_reads_may_be_open() {
        assert_eq!(byte_range(Asked::Int { first: 1, last: Some(2) }), ByteRange::Span(1, 3));
        assert_eq!(byte_range(Asked::Int { first: 1, last: None }), ByteRange::From(1));
        assert_eq!(byte_range(Asked::Suffix { length: 4 }), ByteRange::Last(4));
        assert_eq!(content_range(&(1..3), 10), "bytes 1-2/10");
    }

    #[test]
    fn the_first_part_is_the_whole_object() {
        let code = |range, part| asked_range(range, part, 9).unwrap_err().code().as_str().to_owned();
        let range = Some(Asked::Int { first: 0, last: None });
        assert_eq!(asked_range(None, Some(1), 9).unwrap(), Some(ByteRange::From(0)));
        assert_eq!(asked_range(None, Some(1), 0).unwrap(), None);
        assert_eq!(asked_range(range, None, 0).unwrap(), Some(ByteRange::From(0)));
        assert_eq!(code(None, Some(2)), "InvalidPartNumber");
        assert_eq!(code(None, Some(0)), "InvalidArgument");
        assert_eq!(code(range, Some(1)), "InvalidRequest");
    }
}
