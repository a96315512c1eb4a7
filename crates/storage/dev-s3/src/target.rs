//! The target of a request: its bucket (from the path or the host name), key and parameters.

use http::header::{AUTHORIZATION, HOST};
use http::request::Parts;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use crate::bucket::BucketKind;

/// Characters that Signature Version 4 encodes in parameter names and values.
const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// Characters that it encodes in a path.
const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');

/// The decoded resource that a request names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RequestedResource {
    Root,
    Bucket(String),
    Object(String, String),
}

/// The target of a request.
#[derive(Debug, Clone)]
pub(crate) struct Target {
    pub(crate) place: RequestedResource,
    pub(crate) kind: BucketKind,
    /// Names and values, decoded, in the order of the URL.
    pub(crate) parameters: Vec<(String, String)>,
}

impl Target {
    pub(crate) fn of(request: &Parts) -> Self {
        let path = decode(request.uri.path());
        let path = path.strip_prefix('/').unwrap_or(&path);
        let place = match bucket_of_host(request) {
            Some(bucket) if path.is_empty() => RequestedResource::Bucket(bucket),
            Some(bucket) => RequestedResource::Object(bucket, path.to_owned()),
            None => place_of_path(path),
        };
        let kind = match &place {
            RequestedResource::Root if is_signed_for_directories(request) => BucketKind::Directory,
            RequestedResource::Root => BucketKind::Ordinary,
            RequestedResource::Bucket(bucket) | RequestedResource::Object(bucket, _) => {
                BucketKind::of(bucket)
            }
        };
        let parameters = request.uri.query().unwrap_or_default().split('&').filter(|pair| !pair.is_empty());
        let parameters = parameters.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let parameters = parameters.map(|(name, value)| (decode(name), decode(value))).collect();
        Self { place, kind, parameters }
    }

    /// Returns the value of a parameter.
    pub(crate) fn parameter(&self, wanted: &str) -> Option<&str> {
        self.parameters.iter().find(|(name, _)| name == wanted).map(|(_, value)| value.as_str())
    }

    /// Returns whether the request has a parameter.
    pub(crate) fn asks(&self, name: &str) -> bool {
        self.parameter(name).is_some()
    }

    /// Returns the bucket, if the request names one.
    pub(crate) fn bucket(&self) -> Option<&str> {
        match &self.place {
            RequestedResource::Root => None,
            RequestedResource::Bucket(bucket) | RequestedResource::Object(bucket, _) => Some(bucket),
        }
    }

    /// Returns the canonical path, starting with the bucket.
    pub(crate) fn path(&self) -> String {
        match &self.place {
            RequestedResource::Root => "/".to_owned(),
            RequestedResource::Bucket(bucket) => format!("/{bucket}"),
            RequestedResource::Object(bucket, key) => format!("/{bucket}/{}", encode_path(key)),
        }
    }
}

/// Returns the canonical query string of these parameters: encoded and sorted.
pub(crate) fn query<'a>(parameters: impl Iterator<Item = &'a (String, String)>) -> String {
    let encode = |text: &str| utf8_percent_encode(text, IN_QUERY).to_string();
    let mut pairs: Vec<(String, String)> =
        parameters.map(|(name, value)| (encode(name), encode(value))).collect();
    pairs.sort_unstable();
    pairs.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join("&")
}

/// Encodes a path in canonical form.
pub(crate) fn encode_path(path: &str) -> String {
    utf8_percent_encode(path, IN_PATH).to_string()
}

pub(crate) fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

fn place_of_path(path: &str) -> RequestedResource {
    match path.split_once('/') {
        None if path.is_empty() => RequestedResource::Root,
        None => RequestedResource::Bucket(path.to_owned()),
        Some((bucket, "")) => RequestedResource::Bucket(bucket.to_owned()),
        Some((bucket, key)) => RequestedResource::Object(bucket.to_owned(), key.to_owned()),
    }
}

/// Returns the bucket in the host name. Clients put a directory bucket's name there unless the host is an IP
/// address.
fn bucket_of_host(request: &Parts) -> Option<String> {
    let host = request.headers.get(HOST)?.to_str().ok()?;
    let (first, _) = host.split_once('.')?;
    (BucketKind::of(first) == BucketKind::Directory).then(|| first.to_owned())
}

fn is_signed_for_directories(request: &Parts) -> bool {
    let header = request.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    header.is_some_and(|value| value.contains("/s3express/aws4_request"))
}

#[cfg(test)]
mod tests {
    use http::Request;

    use super::*;

    fn target(host: &str, uri: &str) -> Target {
        let request = Request::get(uri).header(HOST, host).body(()).unwrap();
        Target::of(&request.into_parts().0)
    }

    #[test]
    fn a_directory_bucket_is_in_the_path_or_in_the_host() {
        let (bucket, key) = ("a--z--x-s3".to_owned(), "dir/b c".to_owned());
        let by_path = target("127.0.0.1:9000", "/a--z--x-s3/dir/b%20c?x=1&flag");
        let by_host = target("a--z--x-s3.localhost:9000", "/dir/b%20c");
        assert_eq!(by_path.place, RequestedResource::Object(bucket.clone(), key));
        assert_eq!(by_path.place, by_host.place);
        assert_eq!(by_host.path(), "/a--z--x-s3/dir/b%20c");
        assert_eq!(by_path.parameter("flag"), Some(""));
        assert_eq!(target("a--z--x-s3.localhost", "/").place, RequestedResource::Bucket(bucket.clone()));
        assert_eq!(target("localhost", "/a--z--x-s3/").place, RequestedResource::Bucket(bucket));
        assert_eq!(target("localhost", "/lake/a").kind, BucketKind::Ordinary);
    }

    #[test]
    fn a_listing_of_buckets_is_of_the_kind_that_it_is_signed_for() {
        let kind = |service: &str| {
            let credential =
                format!("AWS4-HMAC-SHA256 Credential=key/20261222/us-east-1/{service}/aws4_request");
            let request = Request::get("/").header(AUTHORIZATION, credential).body(()).unwrap();
            Target::of(&request.into_parts().0).kind
        };
        assert_eq!((kind("s3"), kind("s3express")), (BucketKind::Ordinary, BucketKind::Directory));
    }

    #[test]
    fn queries_are_sorted_as_they_are_encoded() {
        let pairs =
            [("b", "1"), ("a", "x y"), ("a", "/")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        assert_eq!(query(pairs.iter()), "a=%2F&a=x%20y&b=1");
    }
}
