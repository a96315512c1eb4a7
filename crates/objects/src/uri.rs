//! Storage namespaces, the locations of repositories' objects.

use std::fmt;
use std::str::FromStr;

/// A parsed `s3://bucket/prefix`.
///
/// The prefix is empty or ends in `/`. Only the [`Stores`](crate::Stores) of a process know which store has the bucket.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct StorageUri {
    bucket: String,
    prefix: String,
}

/// Error for an invalid storage namespace.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid storage namespace \"{text}\": {rule}")]
pub struct InvalidStorageUri {
    /// The text.
    pub text: String,
    /// The rule it breaks.
    pub rule: &'static str,
}

impl StorageUri {
    /// Returns the bucket's name.
    #[must_use]
    pub fn bucket(&self) -> &str {
        &self.bucket
    }

    /// Returns the key prefix, which is empty or ends in `/`.
    #[must_use]
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns a location within this namespace for the data of `other`, separate from that of any other
    /// namespace.
    #[must_use]
    pub fn place_for(&self, other: &Self) -> Self {
        let prefix = format!("{}{}/{}", self.prefix, other.bucket, other.prefix);
        Self { bucket: self.bucket.clone(), prefix }
    }

    /// Appends the prefix of `other`.
    pub(crate) fn with_prefix_of(&self, other: &Self) -> Self {
        Self { bucket: self.bucket.clone(), prefix: format!("{}{}", self.prefix, other.prefix) }
    }

    /// Returns the part of an absolute address `s3://bucket/key` after this namespace, or `None` if it is
    /// outside the namespace.
    #[must_use]
    pub fn relative<'a>(&self, address: &'a str) -> Option<&'a str> {
        let path = address.strip_prefix("s3://")?;
        path.strip_prefix(&self.bucket)?.strip_prefix('/')?.strip_prefix(&self.prefix)
    }
}

/// Splits an absolute address `s3://bucket/key` into `s3://bucket` and the key.
#[must_use]
pub fn split_address(address: &str) -> Option<(&str, &str)> {
    let path = address.strip_prefix("s3://")?;
    let (bucket, key) = path.split_once('/')?;
    Some((&address[..address.len() - path.len() + bucket.len()], key))
}

/// The bucket of the local store. The dot prevents collisions with repository names, which cannot contain one.
pub const LOCAL_BUCKET: &str = "braid.local";

/// Returns whether the endpoint of a local store accepts this name for a bucket. Other stores accept such names too.
#[must_use]
pub fn fits_local_store(bucket: &str) -> bool {
    is_bucket_name(bucket) && bucket.contains('.')
}

/// Checks S3's bucket naming rules, except for the reserved prefixes and suffixes.
fn is_bucket_name(name: &str) -> bool {
    let edge = |c: Option<char>| c.is_some_and(|c| c.is_ascii_lowercase() || c.is_ascii_digit());
    let inside = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '.';
    (3..=63).contains(&name.len())
        && name.chars().all(inside)
        && edge(name.chars().next())
        && edge(name.chars().last())
        && !name.contains("..")
        && name.parse::<std::net::Ipv4Addr>().is_err()
}

impl FromStr for StorageUri {
    type Err = InvalidStorageUri;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let invalid = |rule| InvalidStorageUri { text: text.to_owned(), rule };
        let path = text.strip_prefix("s3://").ok_or_else(|| invalid("it must start with \"s3://\""))?;
        let (bucket, prefix) = path.split_once('/').unwrap_or((path, ""));
        if !is_bucket_name(bucket) {
            return Err(invalid("the bucket name must be 3 to 63 of a-z, 0-9, \"-\" and \".\""));
        }
        if prefix.len() > MAX_PREFIX_BYTES {
            return Err(invalid("the prefix can have at most 512 bytes"));
        }
        // Leading and inner slashes are part of the keys, as in lakeFS: `s3://bucket//name` is not
        // `s3://bucket/name`.
        let prefix = prefix.trim_end_matches('/');
        let ending = if prefix.is_empty() { "" } else { "/" };
        Ok(Self { bucket: bucket.to_owned(), prefix: format!("{prefix}{ending}") })
    }
}

/// Leaves half of the maximum key length for the keys under the prefix.
const MAX_PREFIX_BYTES: usize = 512;

impl fmt::Display for StorageUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s3://{}/{}", self.bucket, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::{StorageUri, split_address};

    fn parse(text: &str) -> StorageUri {
        text.parse().unwrap()
    }

    #[test]
    fn a_prefix_ends_in_a_slash_or_is_empty() {
        for (text, bucket, prefix) in [
            ("s3://lake", "lake", ""),
            ("s3://lake/", "lake", ""),
            ("s3://lake/a/b", "lake", "a/b/"),
            ("s3://lake/a/b/", "lake", "a/b/"),
            ("s3://lake//a", "lake", "/a/"),
            ("s3://lake/a//b//", "lake", "a//b/"),
            ("s3://lake//", "lake", ""),
        ] {
            let uri = parse(text);
            assert_eq!((uri.bucket(), uri.prefix()), (bucket, prefix));
            assert_eq!(parse(&uri.to_string()), uri);
        }
    }

    #[test]
    fn an_address_is_relative_to_the_namespace_that_holds_it() {
        let uri = parse("s3://lake/a");
        assert_eq!(uri.relative("s3://lake/a/data/1"), Some("data/1"));
        for outside in
            ["s3://lake/ab/data", "s3://lake//a/data", "s3://lakes/a/data", "gs://lake/a/data", "s3://lake"]
        {
            assert_eq!(uri.relative(outside), None, "{outside}");
        }
    }

    #[test]
    fn an_address_is_a_bucket_and_a_key() {
        assert_eq!(split_address("s3://lake/a/b"), Some(("s3://lake", "a/b")));
        assert_eq!(split_address("s3://lake//a"), Some(("s3://lake", "/a")));
        assert_eq!(split_address("s3://lake"), None);
        assert_eq!(split_address("gs://lake/a"), None);
    }

    #[test]
    fn what_is_no_bucket_of_s3_is_refused() {
        let long = format!("s3://lake/{}", "x".repeat(513));
        for text in [
            "",
            "lake/a",
            "gs://lake",
            "s3://",
            "s3:///a",
            "s3://ab",
            "s3://Lake",
            "s3://-lake",
            "s3://la..ke",
            "s3://10.0.0.1",
            "s3://la ke",
            long.as_str(),
        ] {
            assert!(text.parse::<StorageUri>().is_err(), "{text}");
        }
    }
}
