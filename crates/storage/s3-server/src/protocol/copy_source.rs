//! The source of a copy.

use http::HeaderMap;
use s3s::dto::CopySource;
use s3s::{S3Result, s3_error as refuse};

/// Returns the source that a request names. Use it in place of the library's, which takes `+` for a plus: in S3 it is a space.
///
/// # Errors
/// `InvalidArgument` if the header is missing or malformed.
pub fn copy_source(headers: &HeaderMap) -> S3Result<CopySource> {
    let text = headers.get("x-amz-copy-source").and_then(|value| value.to_str().ok());
    let source = text.and_then(|text| CopySource::parse(&text.replace('+', "%20")).ok());
    source.ok_or_else(|| refuse!(InvalidArgument, "x-amz-copy-source must be BUCKET/KEY, percent-encoded"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plus_is_a_space_unless_it_is_encoded() {
        for (sent, expected) in [("lake/a+b", "a b"), ("/lake/a%20b", "a b"), ("lake/a%2Bb", "a+b")] {
            let headers =
                HeaderMap::from_iter([("x-amz-copy-source".parse().unwrap(), sent.parse().unwrap())]);
            let source = copy_source(&headers).unwrap();
            assert!(matches!(&source, CopySource::Bucket { key, .. } if **key == *expected), "{source:?}");
        }
    }
}
