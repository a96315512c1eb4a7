//! Ways in which real stores differ from AWS. They apply to ordinary buckets.

use std::collections::BTreeSet;
use std::str::FromStr;

use http::header::CONTENT_LENGTH;
use http::request::Parts;
use s3s::{S3Result, s3_error};
use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Serialize};

use crate::operation::Operation;

/// A lasting behaviour of some real store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Quirk {
    /// A write with `If-None-Match` replaces an object, as in a versioned bucket of Ceph 16.
    IgnoresConditions,
    /// The completion of a multipart upload has an empty ETag, as in Ceph 16.
    CompletesWithoutEtag,
    /// A part copy without `Content-Length` is refused, as in Ceph 16.
    NeedsContentLength,
    /// A listing begins with the key of `start-after`, as in a versioned bucket of SeaweedFS 4.18.
    RepeatsStartAfter,
    /// A copy that is conditional on the ETag of a multipart object is refused, as in SeaweedFS 4.18.
    RefusesMultipartEtags,
    /// Content without a checksum is refused, as in a bucket of AWS with Object Lock.
    NeedsChecksums,
    /// Writes and deletions leave versions, which can be listed, read and deleted, as in a versioned bucket.
    KeepsVersions,
    /// A copy ignores the conditions on its source, as in Ceph 16.
    IgnoresCopyConditions,
    /// The completion of a multipart upload ignores `If-None-Match`, as in Ceph 16.
    IgnoresCompletionConditions,
    /// Listing the parts of an upload that has ended gives `NoSuchKey`, as in Ceph 16.
    MisnamesEndedUploads,
    /// A copy gets the tags and the metadata of its source despite `REPLACE`, as in SeaweedFS 4.18.
    IgnoresCopyDirectives,
    /// A listing ignores its prefix if `start-after` is before it, as in SeaweedFS 4.18.
    ListsBeyondPrefix,
    /// A listing of one key ends there if that key is the prefix, as in MinIO 2025-01-20.
    EndsListingAtPrefix,
    /// A read of an empty object succeeds with any range, as in MinIO 2025-01-20.
    ServesEmptyRanges,
}

impl FromStr for Quirk {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::deserialize(StrDeserializer::new(text))
    }
}

/// Refuses a request as a store with these quirks would.
pub(crate) fn check(quirks: &BTreeSet<Quirk>, request: &Parts, operation: Operation) -> S3Result<()> {
    let headers = &request.headers;
    if quirks.contains(&Quirk::NeedsContentLength)
        && operation == Operation::UploadPartCopy
        && !headers.contains_key(CONTENT_LENGTH)
    {
        return Err(s3_error!(MissingContentLength));
    }
    if quirks.contains(&Quirk::RefusesMultipartEtags)
        && headers.get("x-amz-copy-source-if-match").is_some_and(|etag| etag.as_bytes().contains(&b'-'))
    {
        return Err(s3_error!(PreconditionFailed));
    }
    let is_checksum =
        |name: &str| ["content-md5", "x-amz-trailer"].contains(&name) || name.starts_with("x-amz-checksum-");
    if quirks.contains(&Quirk::NeedsChecksums)
        && [Operation::PutObject, Operation::UploadPart].contains(&operation)
        && !headers.keys().any(|name| is_checksum(name.as_str()))
    {
        return Err(s3_error!(InvalidRequest, "a bucket with Object Lock needs Content-MD5 or a checksum"));
    }
    Ok(())
}
