//! Headers that describe an object and are returned unchanged with it.

use http::HeaderMap;

/// The header names, in lower case and in canonical spelling.
const KEPT: [(&str, &str); 5] = [
    ("cache-control", "Cache-Control"),
    ("content-disposition", "Content-Disposition"),
    ("content-encoding", "Content-Encoding"),
    ("content-language", "Content-Language"),
    ("expires", "Expires"),
];

/// The encoding of chunked uploads, which is not a property of the object.
const TRANSFER_CODING: &str = "aws-chunked";

/// Returns the descriptive headers of a write, as canonical names and values.
pub fn description(headers: &HeaderMap) -> impl Iterator<Item = (&'static str, String)> {
    KEPT.into_iter().filter_map(move |(name, written)| {
        let value = without_transfer_coding(headers.get(name)?.to_str().ok()?);
        (!value.is_empty()).then_some((written, value))
    })
}

fn without_transfer_coding(value: &str) -> String {
    let codings = value.split(',').map(str::trim).filter(|coding| *coding != TRANSFER_CODING);
    if value.contains(TRANSFER_CODING) { codings.collect::<Vec<_>>().join(", ") } else { value.to_owned() }
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn the_coding_of_the_upload_is_not_the_objects() {
        for (sent, kept) in [("aws-chunked", None), ("gzip,aws-chunked", Some("gzip")), ("br", Some("br"))] {
            let mut headers = HeaderMap::new();
            headers.insert("content-encoding", HeaderValue::from_static(sent));
            let expected: Vec<_> =
                kept.map(|kept| ("Content-Encoding", kept.to_owned())).into_iter().collect();
            assert_eq!(description(&headers).collect::<Vec<_>>(), expected, "{sent}");
        }
    }
}
