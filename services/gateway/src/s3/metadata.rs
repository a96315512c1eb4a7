//! Object metadata from headers. Each value is stored under its header's name, as lakeFS stores user
//! metadata.

use std::collections::{BTreeMap, HashMap};

use braid_s3_server::protocol::description;
use http::{HeaderMap, HeaderName, HeaderValue};
use s3s::{S3Result, s3_error as refuse};

/// Prefix of the names of user metadata.
const PREFIX: &str = braid_types::S3_METADATA_PREFIX;

/// Maximum size of an object's user metadata, keys and values together, in bytes.
const MOST: usize = 2048;

/// Returns the metadata to store from a request's user metadata and object headers, such as
/// `Content-Encoding`.
pub(super) fn kept(
    metadata: Option<HashMap<String, String>>,
    headers: &HeaderMap,
) -> S3Result<BTreeMap<String, String>> {
    let metadata = metadata.unwrap_or_default();
    let bytes: usize = metadata.iter().map(|(name, value)| name.len() + value.len()).sum();
    if bytes > MOST {
        return Err(refuse!(MetadataTooLarge, "user metadata has {bytes} bytes; the limit is {MOST}"));
    }
    let named = |(name, value): (String, String)| (format!("{PREFIX}{}", name.to_ascii_lowercase()), value);
    let described = description(headers).map(|(name, value)| (name.to_owned(), value));
    Ok(metadata.into_iter().map(named).chain(described).chain(super::tags::in_headers(headers)?).collect())
}

/// Returns the value of this header for a read. Other protocols may have stored text that is not a valid
/// header value.
pub(super) fn header(metadata: &BTreeMap<String, String>, name: &str) -> Option<String> {
    let (_, value) = metadata.iter().find(|(known, _)| known.eq_ignore_ascii_case(name))?;
    HeaderValue::from_str(value).is_ok().then(|| value.clone())
}

/// Returns the user metadata for a read. Metadata that was not set through S3 is omitted.
pub(super) fn answered(metadata: &BTreeMap<String, String>) -> Option<HashMap<String, String>> {
    let found = metadata.iter().filter_map(|(name, value)| {
        let name = user_name(name).filter(|name| fits_header(name, value))?;
        Some((name.to_ascii_lowercase(), value.clone()))
    });
    let found: HashMap<String, String> = found.collect();
    (!found.is_empty()).then_some(found)
}

/// Returns the number of values of user metadata that no header can hold, if there are any.
pub(super) fn missing(metadata: &BTreeMap<String, String>) -> Option<i32> {
    let is_missing =
        |(name, value): &(&String, &String)| user_name(name).is_some_and(|name| !fits_header(name, value));
    i32::try_from(metadata.iter().filter(is_missing).count()).ok().filter(|count| *count > 0)
}

/// Returns the name that a key of user metadata has in S3.
fn user_name(key: &str) -> Option<&str> {
    let (prefix, name) = key.split_at_checked(PREFIX.len())?;
    prefix.eq_ignore_ascii_case(PREFIX).then_some(name)
}

fn fits_header(name: &str, value: &str) -> bool {
    HeaderName::from_bytes(name.as_bytes()).is_ok() && !value.chars().any(char::is_control)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_is_kept_under_the_header_s_name_and_answered_without() {
        let given = HashMap::from([("Color".to_owned(), "red".to_owned())]);
        let mut metadata = kept(Some(given), &HeaderMap::new()).unwrap();
        assert_eq!(metadata, BTreeMap::from([("X-Amz-Meta-color".to_owned(), "red".to_owned())]));
        metadata.insert("other".to_owned(), "value".to_owned());
        metadata.insert("x-amz-meta-Shape".to_owned(), "round".to_owned());
        let expected = [("color", "red"), ("shape", "round")].map(|(k, v)| (k.to_owned(), v.to_owned()));
        assert_eq!(answered(&metadata), Some(HashMap::from(expected)));
        assert_eq!(answered(&BTreeMap::new()), None);
    }

    #[test]
    fn what_other_protocols_put_in_does_not_break_a_read() {
        let metadata = [
            ("X-Amz-Meta-a b", "x"),
            ("X-Amz-Meta-lines", "one\ntwo"),
            ("X-Amz-Meta-\u{fc}", "x"),
            ("content-encoding", "gzip"),
            ("Expires", "one\ntwo"),
        ];
        let metadata = metadata.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        assert_eq!((answered(&metadata), missing(&metadata)), (None, Some(3)));
        assert_eq!(header(&metadata, "Content-Encoding").as_deref(), Some("gzip"));
        assert_eq!(header(&metadata, "Expires"), None);
    }

    #[test]
    fn too_much_metadata_is_refused() {
        let with = |bytes: usize| {
            kept(Some(HashMap::from([("k".to_owned(), "v".repeat(bytes))])), &HeaderMap::new())
        };
        assert!(with(MOST - 1).is_ok());
        assert_eq!(with(MOST).unwrap_err().code().as_str(), "MetadataTooLarge");
    }
}
