//! Rejection of requests before the protocol library sees them. The library ignores unknown parameters and
//! headers, so `PUT key?tagging` would replace the object with an empty one.

use axum::body::Body;
use http::request::Parts;
use http::{HeaderMap, Method, Response, StatusCode, Uri, header};
use s3s::{S3Error, S3ErrorCode};

use super::headers::{Encryption, TAGGING, refused_header};
use super::parameters::{Addressing, Target, is_known, names_a_post, parameters, target};
use super::version_2;

/// The reason for rejecting a request: an S3 code and a message.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Refusal {
    pub(super) code: &'static str,
    pub(super) message: String,
}

impl From<Refusal> for S3Error {
    fn from(refusal: Refusal) -> Self {
        let code = S3ErrorCode::from_bytes(refusal.code.as_bytes());
        Self::with_message(code.expect("every refusal has a code of S3's"), refusal.message)
    }
}

/// Builds the response to a rejected request.
#[must_use]
pub fn refused(error: S3Error) -> Response<Body> {
    match error.to_http_response() {
        Ok(response) => response.map(Body::new),
        Err(_) => {
            let mut response = Response::new(Body::empty());
            *response.status_mut() = StatusCode::NOT_IMPLEMENTED;
            response
        }
    }
}

/// The features that only some services have.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Extras {
    pub(super) tags: bool,
    pub(super) versions: bool,
}

/// Returns the reason to reject the request, if any.
#[must_use]
pub(super) fn refusal(
    request: &Parts,
    addressing: Addressing,
    encryption: Encryption,
    extras: Extras,
) -> Option<Refusal> {
    let Parts { method, uri, headers, .. } = request;
    let names: Vec<&str> = parameters(uri).map(|(name, _)| name).collect();
    let target = target(uri.path(), addressing);
    if let Some(refusal) = refused_version_2(method, uri, headers, target) {
        return Some(refusal);
    }
    if let Some(refusal) = refused_header(headers, encryption) {
        return Some(refusal);
    }
    if !extras.tags
        && let Some(refusal) = TAGGING.refuse(headers)
    {
        return Some(refusal);
    }
    let is_tagging = |name| {
        extras.tags
            && target == Target::Object
            && name == "tagging"
            && method != Method::POST
            && !names.contains(&"uploadId")
    };
    let is_of_versions = |name: &str| {
        extras.versions
            && match (method.as_str(), target, name) {
                ("GET", Target::Bucket, "versions")
                | ("GET" | "PUT" | "DELETE", Target::Bucket, "replication") => true,
                ("GET" | "HEAD" | "DELETE", Target::Object, "versionId") => {
                    !names.contains(&"tagging") && !names.contains(&"uploadId")
                }
                _ => false,
            }
    };
    if let Some((name, _)) = parameters(uri).find(|parameter| {
        !is_known(method, target, *parameter) && !is_tagging(parameter.0) && !is_of_versions(parameter.0)
    }) {
        return Some(not_implemented(&format!("parameter \"{name}\" of {method}")));
    }
    if names.contains(&"partNumber") != names.contains(&"uploadId") && method == Method::PUT {
        let message = "\"partNumber\" and \"uploadId\" must be given together".to_owned();
        return Some(Refusal { code: "InvalidArgument", message });
    }
    let posts_without_purpose =
        method == Method::POST && !names.iter().any(|name| names_a_post(target, name));
    posts_without_purpose.then(|| not_implemented("upload by form"))
}

fn not_implemented(what: &str) -> Refusal {
    Refusal { code: "NotImplemented", message: format!("{what} is not implemented here") }
}

/// Rejects Signature Version 2, except in presigned URLs that read an object.
fn refused_version_2(method: &Method, uri: &Uri, headers: &HeaderMap, target: Target) -> Option<Refusal> {
    let authorization = headers.get(header::AUTHORIZATION);
    let by_header = authorization.is_some_and(|value| value.as_bytes().starts_with(b"AWS "));
    let reads = target == Target::Object && (method == Method::GET || method == Method::HEAD);
    let refused = by_header || (version_2::is_in_url(uri) && !reads);
    refused.then(|| {
        let message = "Signature Version 2 is accepted in URLs that read an object only; use Version 4, in boto3 by \
                       Config(signature_version=\"s3v4\")";
        Refusal { code: "InvalidRequest", message: message.to_owned() }
    })
}

#[cfg(test)]
mod tests {
    use http::Request;

    use super::*;

    fn refusal_at(method: &str, uri: &str, addressing: Addressing) -> Option<Refusal> {
        let (request, ()) = Request::builder().method(method).uri(uri).body(()).unwrap().into_parts();
        refusal(&request, addressing, Encryption::None, Extras::default())
    }

    fn refused(method: &str, uri: &str) -> Option<&'static str> {
        refusal_at(method, uri, Addressing::Path).map(|refusal| refusal.code)
    }

    #[test]
    fn unknown_sub_resources_are_refused() {
        for (method, uri) in [
            ("PUT", "/b.local/key?renameObject"),
            ("PUT", "/b.local/key?tagging"),
            ("PUT", "/b.local/key?acl"),
            ("PUT", "/b.local/key?retention=1"),
            ("PUT", "/b.local/key?x-id=PutObject&legal-hold"),
            ("PUT", "/b.local?versioning"),
            ("PUT", "/b.local/?policy"),
            ("DELETE", "/b.local/key?tagging"),
            ("DELETE", "/b.local?lifecycle"),
            ("GET", "/b.local/key?torrent"),
            ("GET", "/b.local/key?versionId=3"),
            ("GET", "/b.local?versions"),
            ("POST", "/b.local/key?select&select-type=2"),
            ("POST", "/b.local"),
            ("POST", "/b.local/key"),
        ] {
            assert_eq!(refused(method, uri), Some("NotImplemented"), "{method} {uri}");
        }
    }

    #[test]
    fn half_a_part_is_no_object() {
        for uri in ["/b.local/key?partNumber=1", "/b.local/key?uploadId=x"] {
            assert_eq!(refused("PUT", uri), Some("InvalidArgument"), "{uri}");
        }
    }

    #[test]
    fn what_is_done_here_passes() {
        for (method, uri) in [
            ("GET", "/"),
            ("GET", "/b.local?list-type=2&prefix=a%2F&delimiter=%2F&max-keys=5"),
            ("GET", "/b.local/key?unheard-of=1&versionId=null"),
            ("PUT", "/b.local/key?x-caller=me"),
            ("GET", "/b.local/key?response-content-type=a&X-Amz-Signature=b&X-Amz-Expires=9"),
            ("PUT", "/b.local/key?partNumber=1&uploadId=x"),
            ("PUT", "/b.local"),
            ("POST", "/b.local/?delete"),
            ("POST", "/b.local/dir/key?uploads="),
            ("DELETE", "/b.local/key?x-id=DeleteObject"),
            ("HEAD", "/b.local"),
        ] {
            assert_eq!(refused(method, uri), None, "{method} {uri}");
        }
    }

    #[test]
    fn a_bucket_in_the_host_is_not_in_the_path() {
        let refused = |method: &str, uri: &str| refusal_at(method, uri, Addressing::Host).is_some();
        assert!(!refused("GET", "/?list-type=2"));
        assert!(!refused("PUT", "/key?partNumber=1&uploadId=x"));
        assert!(refused("GET", "/key?torrent"));
        assert!(refused("PUT", "/key?tagging"));
    }

    #[test]
    fn signature_version_2_reads_objects_by_url_and_does_nothing_else() {
        let signed = "AWSAccessKeyId=a&Signature=b&Expires=9";
        for method in ["GET", "HEAD"] {
            assert_eq!(refused(method, &format!("/b.local/key?{signed}")), None);
            assert_eq!(refused(method, &format!("/b.local?{signed}")), Some("InvalidRequest"));
        }
        for method in ["PUT", "DELETE", "POST"] {
            assert_eq!(refused(method, &format!("/b.local/key?{signed}")), Some("InvalidRequest"));
        }
        let request = Request::get("/b.local/key").header("authorization", "AWS key:signature");
        let (request, ()) = request.body(()).unwrap().into_parts();
        let refusal = refusal(&request, Addressing::Path, Encryption::None, Extras::default()).unwrap();
        assert_eq!(refusal.code, "InvalidRequest");
    }
}
