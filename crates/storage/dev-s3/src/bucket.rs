//! Buckets and their two kinds.

use std::fmt;
use std::str::FromStr;

use serde::Serialize;

/// Suffix of a directory bucket's name, after its zone id.
const DIRECTORY_SUFFIX: &str = "--x-s3";

/// The kind of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum BucketKind {
    /// A general-purpose bucket.
    Ordinary,
    /// A directory bucket, of S3 Express One Zone.
    Directory,
}

impl BucketKind {
    /// Returns the kind of the bucket with this name.
    #[must_use]
    pub fn of(name: &str) -> Self {
        if name.ends_with(DIRECTORY_SUFFIX) { Self::Directory } else { Self::Ordinary }
    }
}

/// The name of a bucket. A directory bucket is named `BASE--ZONE--x-s3`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BucketName(String);

/// Error for an invalid bucket name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid bucket name \"{0}\": it has 3 to 63 of a-z, 0-9, \"-\" and \".\"; that of a directory bucket is BASE--ZONE--x-s3, \
     without dots"
)]
pub struct InvalidBucketName(pub String);

impl BucketName {
    /// Returns the name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for BucketName {
    type Err = InvalidBucketName;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let is_valid = s3s::path::check_bucket_name(text) && has_zone_if_directory(text);
        if is_valid { Ok(Self(text.to_owned())) } else { Err(InvalidBucketName(text.to_owned())) }
    }
}

fn has_zone_if_directory(name: &str) -> bool {
    let Some(rest) = name.strip_suffix(DIRECTORY_SUFFIX) else { return true };
    let parts = rest.rsplit_once("--");
    parts.is_some_and(|(base, zone)| !base.is_empty() && !zone.is_empty()) && !name.contains('.')
}

impl fmt::Display for BucketName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_bucket_names_its_zone() {
        for name in ["ranges--usw2-az1--x-s3", "a--b--use1-az4--x-s3"] {
            assert!(name.parse::<BucketName>().is_ok(), "{name}");
            assert_eq!(BucketKind::of(name), BucketKind::Directory);
        }
        for name in ["ranges--x-s3", "--usw2-az1--x-s3", "a.b--usw2-az1--x-s3", "Lake", "ab"] {
            assert!(name.parse::<BucketName>().is_err(), "{name}");
        }
        assert_eq!(BucketKind::of("lake"), BucketKind::Ordinary);
    }
}
