//! Classification of requests by path and query parameters.

use http::{Method, Uri};

/// The addressing style of a request's bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Addressing {
    /// The bucket is the first segment of the path.
    Path,
    /// The bucket is in the host name.
    Host,
}

/// The kind of resource that a request's path names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Root,
    Bucket,
    Object,
}

/// Returns the kind of resource that a path names.
pub(super) fn target(path: &str, addressing: Addressing) -> Target {
    let path = path.strip_prefix('/').unwrap_or(path);
    match (addressing, path.split_once('/')) {
        (Addressing::Host, _) if path.is_empty() => Target::Bucket,
        (Addressing::Host, _) => Target::Object,
        (Addressing::Path, Some((_, key))) if !key.is_empty() => Target::Object,
        (Addressing::Path, _) if path.is_empty() => Target::Root,
        (Addressing::Path, _) => Target::Bucket,
    }
}

/// Returns the raw query parameters.
pub(super) fn parameters(uri: &Uri) -> impl Iterator<Item = (&str, &str)> {
    let parameters = uri.query().unwrap_or_default().split('&').filter(|parameter| !parameter.is_empty());
    parameters.map(|parameter| parameter.split_once('=').unwrap_or((parameter, "")))
}

/// Subresources of an object. A request for one would be mistaken for a read of the object.
const OF_OBJECTS: [&str; 5] = ["acl", "legal-hold", "restore", "retention", "torrent"];

/// Subresources of a bucket. A request for one would be mistaken for a listing.
const OF_BUCKETS: [&str; 25] = [
    "abac",
    "accelerate",
    "acl",
    "analytics",
    "cors",
    "encryption",
    "intelligent-tiering",
    "inventory",
    "lifecycle",
    "logging",
    "metadataConfiguration",
    "metadataTable",
    "metrics",
    "notification",
    "object-lock",
    "ownershipControls",
    "policy",
    "policyStatus",
    "publicAccessBlock",
    "replication",
    "requestPayment",
    "session",
    "tagging",
    "versions",
    "website",
];

/// Returns whether a parameter is supported or can be ignored. As in S3, unknown parameters of a read are
/// ignored. Those of a write are not, as they might select what is written.
pub(super) fn is_known(method: &Method, target: Target, (name, value): (&str, &str)) -> bool {
    // `x-id` names the operation, `x-amz-` begins the signature, and others are the caller's own, for logs.
    if name.to_ascii_lowercase().starts_with("x-") || (name, value) == ("versionId", "null") {
        return true;
    }
    match (method.as_str(), target) {
        ("GET" | "HEAD", Target::Root) => true,
        ("GET" | "HEAD", Target::Bucket) => !OF_BUCKETS.contains(&name),
        ("GET" | "HEAD", Target::Object) => !OF_OBJECTS.contains(&name) && name != "versionId",
        ("PUT", Target::Object) => ["partNumber", "uploadId"].contains(&name),
        ("POST", _) => names_a_post(target, name),
        ("DELETE", Target::Object) => name == "uploadId",
        _ => false,
    }
}

/// Returns whether a parameter selects the operation of a POST.
pub(super) fn names_a_post(target: Target, name: &str) -> bool {
    match target {
        Target::Root => false,
        Target::Bucket => name == "delete",
        Target::Object => name == "uploads" || name == "uploadId",
    }
}
