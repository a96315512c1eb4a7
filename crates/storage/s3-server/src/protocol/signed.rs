//! What Signature Version 4 allows and the protocol library does not know: headers in the query, and the time in `Date`.

use braid_objects::decode_name;
use http::header::{AUTHORIZATION, DATE};
use http::request::Parts;
use http::{HeaderName, HeaderValue};
use jiff::fmt::rfc2822::DateTimeParser;
use s3s::{S3Result, s3_error as refuse};

use super::parameters::parameters;

const AMAZON_DATE: &str = "x-amz-date";

/// Parameters that belong to the signature, or that an SDK adds without knowing the content.
const NO_HEADERS: [&str; 10] = [
    "x-amz-algorithm",
    "x-amz-content-sha256",
    "x-amz-credential",
    "x-amz-date",
    "x-amz-expires",
    "x-amz-s3session-token",
    "x-amz-sdk-checksum-algorithm",
    "x-amz-security-token",
    "x-amz-signature",
    "x-amz-signedheaders",
];

/// The CRC32 of no content, which AWS's SDK for JavaScript puts into the URL for an upload of any content.
const EMPTY_CRC32: (&str, &str) = ("x-amz-checksum-crc32", "AAAAAA==");

/// Turns the `x-amz-` parameters of a URL into the headers that they stand for, and returns their names. The signature covers them as parameters.
///
/// # Errors
/// `InvalidArgument` for a value that no header can have.
pub(super) fn take_headers_from_query(request: &mut Parts) -> S3Result<Vec<HeaderName>> {
    let mut added = Vec::new();
    for (name, value) in parameters(&request.uri) {
        let is_amazon = name.get(..6).is_some_and(|start| start.eq_ignore_ascii_case("x-amz-"));
        if !is_amazon || NO_HEADERS.iter().any(|known| known.eq_ignore_ascii_case(name)) {
            continue;
        }
        let invalid = || refuse!(InvalidArgument, "the parameter \"{name}\" is not valid as a header");
        let value = decode_name(value).ok_or_else(invalid)?;
        if (name, value.as_str()) != EMPTY_CRC32 {
            let header = HeaderName::from_bytes(name.as_bytes()).map_err(|_| invalid())?;
            request.headers.insert(&header, HeaderValue::try_from(value).map_err(|_| invalid())?);
            added.push(header);
        }
    }
    Ok(added)
}

/// Adds `x-amz-date` to a request that has its time in `Date`, and returns that name. The signature covers the time wherever it stands.
pub(super) fn take_time_from_date(request: &mut Parts) -> Option<HeaderName> {
    let headers = &mut request.headers;
    if headers.contains_key(AMAZON_DATE) || !headers.contains_key(AUTHORIZATION) {
        return None;
    }
    let date = headers.get(DATE)?;
    // Any other format than that of HTTP is left for the library to judge.
    let time = DateTimeParser::new().parse_timestamp(date.as_bytes()).ok();
    let time = time.and_then(|time| HeaderValue::try_from(time.strftime("%Y%m%dT%H%M%SZ").to_string()).ok());
    let time = time.unwrap_or_else(|| date.clone());
    headers.insert(AMAZON_DATE, time);
    Some(HeaderName::from_static(AMAZON_DATE))
}

#[cfg(test)]
mod tests {
    use http::Request;

    use super::*;

    fn request(query: &str, headers: &[(&str, &str)]) -> Parts {
        let request = headers.iter().fold(Request::put(format!("/b/k?{query}")), |request, (name, value)| {
            request.header(*name, *value)
        });
        request.body(()).unwrap().into_parts().0
    }

    #[test]
    fn parameters_stand_for_headers_unless_they_are_of_the_signature() {
        let query = "X-Amz-Date=1&x-amz-meta-a=b%20c&x-id=PutObject&x-amz-checksum-crc32=AAAAAA%3D%3D";
        let mut asked = request(query, &[("x-amz-meta-a", "unsigned")]);
        take_headers_from_query(&mut asked).unwrap();
        assert_eq!(asked.headers, request("", &[("x-amz-meta-a", "b c")]).headers);
        assert!(take_headers_from_query(&mut request("x-amz-meta-a=%0A", &[])).is_err());
    }

    #[test]
    fn the_time_is_taken_from_date_in_the_formats_that_clients_send() {
        for date in ["Thu, 29 Feb 2024 12:34:56 GMT", "Thu, 29 Feb 2024 12:34:56 -0000", "20240229T123456Z"] {
            let mut asked = request("", &[("authorization", "a"), ("date", date)]);
            take_time_from_date(&mut asked);
            assert_eq!(asked.headers[AMAZON_DATE], "20240229T123456Z", "{date}");
        }
        let mut both = request("", &[("authorization", "a"), ("date", "other"), (AMAZON_DATE, "first")]);
        take_time_from_date(&mut both);
        assert_eq!(both.headers[AMAZON_DATE], "first");
    }
}
