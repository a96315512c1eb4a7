//! Storage namespaces and the addresses of objects. Only this module knows how they are spelled.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use braid_types::blob_url::{self, SCHEME, is_plain};
use percent_encoding::percent_decode_str;

/// The kind of storage that an address is in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Cloud {
    /// S3, a store with its API, or the local store.
    S3,
    /// Azure Blob Storage, with or without a hierarchical namespace.
    Azure,
}

impl fmt::Display for Cloud {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::S3 => "S3",
            Self::Azure => "Azure",
        })
    }
}

/// A parsed `s3://bucket/prefix` or `https://ACCOUNT.blob.core.windows.net/container/prefix`. It is also parsed from
/// [other spellings](respell), but is always shown in these.
///
/// The prefix is empty or ends in `/`. Only the [`Stores`](crate::Stores) of a process know which store has the bucket.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct StorageUri {
    cloud: Cloud,
    /// The address of the bucket, without a slash at the end.
    root: String,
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
    /// Returns the kind of its storage.
    #[must_use]
    pub fn cloud(&self) -> Cloud {
        self.cloud
    }

    /// Returns the bucket's name. That of a container is `HOST/CONTAINER`.
    #[must_use]
    pub fn bucket(&self) -> &str {
        self.root.split_once("://").map_or(&self.root, |(_, name)| name)
    }

    /// Returns the address of the bucket, without a slash at the end.
    #[must_use]
    pub fn root(&self) -> &str {
        &self.root
    }

    /// Returns the host of its storage account, if it is in Azure.
    #[must_use]
    pub fn account_host(&self) -> Option<&str> {
        self.bucket().split_once('/').map(|(host, _)| host)
    }

    /// Returns the key prefix, which is empty or ends in `/`.
    #[must_use]
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns whether clients of S3 can name the files in it by their addresses.
    #[must_use]
    pub fn has_s3_addresses(&self) -> bool {
        self.cloud == Cloud::S3
    }

    /// Returns a location within this namespace for the data of `other`, separate from that of any other
    /// namespace.
    #[must_use]
    pub fn place_for(&self, other: &Self) -> Self {
        Self { prefix: format!("{}{}/{}", self.prefix, other.bucket(), other.prefix), ..self.clone() }
    }

    /// Returns the namespaces for which this could be the [place](Self::place_for).
    pub fn possible_owners(&self) -> impl Iterator<Item = Self> {
        let starts = std::iter::once(0).chain(self.prefix.match_indices('/').map(|(slash, _)| slash + 1));
        starts.filter_map(|start| format!("{S3_SCHEME}{}", &self.prefix[start..]).parse().ok())
    }

    /// Appends the prefix of `other`.
    pub(crate) fn with_prefix_of(&self, other: &Self) -> Self {
        Self { prefix: format!("{}{}", self.prefix, other.prefix), ..self.clone() }
    }

    /// Returns the part of an absolute address after this namespace, or `None` if it is outside the namespace.
    #[must_use]
    pub fn relative<'a>(&self, address: &'a str) -> Option<&'a str> {
        address.strip_prefix(&self.root)?.strip_prefix('/')?.strip_prefix(&self.prefix)
    }
}

const S3_SCHEME: &str = "s3://";

/// Splits a text into its cloud, the address of its bucket, and the rest, which is empty or begins with a slash.
pub(crate) fn split_root(text: &str) -> Option<(Cloud, &str, &str)> {
    let (cloud, from_bucket) = match text.strip_prefix(S3_SCHEME) {
        Some(rest) => (Cloud::S3, rest),
        None => (Cloud::Azure, after_host(text)?),
    };
    let rest = from_bucket.find('/').map_or("", |slash| &from_bucket[slash..]);
    Some((cloud, &text[..text.len() - rest.len()], rest))
}

/// Splits the address of an entry's data into the address of its bucket and the key.
#[must_use]
pub fn split_address(address: &str) -> Option<(&str, Cow<'_, str>)> {
    let (cloud, root, rest) = split_root(address)?;
    let key = rest.strip_prefix('/')?;
    match cloud {
        Cloud::S3 => Some((root, key.into())),
        Cloud::Azure => Some((root, percent_decode_str(key).decode_utf8().ok()?)),
    }
}

/// Returns the address that an entry has for a key of a bucket. It is the reverse of [`split_address`].
#[must_use]
pub fn join_address(bucket: &str, key: &str) -> String {
    blob_url::in_entry(format!("{bucket}/{key}"))
}

/// Splits the source of an import into the address of its bucket and a key or prefix, which is never encoded.
#[must_use]
pub fn split_source(source: &str) -> Option<(&str, &str)> {
    let (_, root, rest) = split_root(source)?;
    Some((root, rest.strip_prefix('/')?))
}

/// Returns the source of an import with a slash after its bucket, if it is no more than a bucket.
#[must_use]
pub fn with_slash_after_bucket(source: String) -> String {
    if split_root(&source).is_some_and(|(.., rest)| rest.is_empty()) { source + "/" } else { source }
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
        let spelled = respell(text, None);
        let (cloud, root, rest) = split_root(&spelled).ok_or_else(|| invalid(expected_form(text)))?;
        let (name, prefix) =
            (root.rsplit('/').next().unwrap_or(root), rest.strip_prefix('/').unwrap_or(rest));
        match cloud {
            Cloud::S3 if is_bucket_name(name) => {}
            Cloud::S3 => return Err(invalid("the bucket name must be 3 to 63 of a-z, 0-9, \"-\" and \".\"")),
            Cloud::Azure => check_place(name, prefix).map_err(invalid)?,
        }
        if prefix.len() > MAX_PREFIX_BYTES {
            return Err(invalid("the prefix can have at most 512 bytes"));
        }
        // Leading and inner slashes are part of the keys, as in lakeFS: `s3://bucket//name` is not
        // `s3://bucket/name`.
        let prefix = prefix.trim_end_matches('/');
        let ending = if prefix.is_empty() { "" } else { "/" };
        Ok(Self { cloud, root: root.to_owned(), prefix: format!("{prefix}{ending}") })
    }
}

/// Leaves half of the maximum key length for the keys under the prefix.
const MAX_PREFIX_BYTES: usize = 512;

impl fmt::Display for StorageUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.root, self.prefix)
    }
}

// The spellings of addresses in Azure.

/// The domains of Azure's clouds, the public one first. Credentials are sent to no other host that an address names.
const DOMAINS: [&str; 3] = ["core.windows.net", "core.usgovcloudapi.net", "core.chinacloudapi.cn"];

/// The schemes of Hadoop and fsspec, which put the container first.
const OTHER_SCHEMES: [&str; 5] = ["az://", "abfss://", "abfs://", "wasbs://", "wasb://"];

/// Returns the host of Blob Storage for the name of an account, or for one of its hosts.
#[must_use]
pub fn azure_host(account: &str) -> Option<String> {
    let (name, domain) = if account.contains('.') { split_host(account)? } else { (account, DOMAINS[0]) };
    is_account(name).then(|| format!("{name}.blob.{domain}"))
}

/// Returns the account and the domain of a host.
fn split_host(host: &str) -> Option<(&str, &str)> {
    let (account, rest) = host.split_once('.')?;
    // lakeFS's imports once had `adls`.
    let domain = ["blob.", "dfs.", "adls."].into_iter().find_map(|service| rest.strip_prefix(service))?;
    (is_account(account) && DOMAINS.contains(&domain)).then_some((account, domain))
}

fn is_account(name: &str) -> bool {
    (3..=24).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
}

/// Returns what follows the host and its slash in lakeFS's spelling.
fn after_host(text: &str) -> Option<&str> {
    let (host, rest) = text.strip_prefix(SCHEME)?.split_once('/')?;
    split_host(host).map(|_| rest)
}

/// Returns an address in Azure as lakeFS spells it, and any other text as it is. `az://CONTAINER/KEY` is in the account of
/// `default_host`; `abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/KEY` names its own.
#[must_use]
pub fn respell<'a>(text: &'a str, default_host: Option<&str>) -> Cow<'a, str> {
    let respelled = || {
        if let Some(path) = after_host(text) {
            let host = azure_host(text[SCHEME.len()..].split('/').next()?)?;
            return Some(format!("{SCHEME}{host}/{path}"));
        }
        let rest = OTHER_SCHEMES.into_iter().find_map(|scheme| text.strip_prefix(scheme))?;
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (container, account) = authority.split_once('@').or_else(|| Some((authority, default_host?)))?;
        Some(format!("{SCHEME}{}/{container}{path}", azure_host(account)?))
    };
    respelled().map_or(text.into(), Cow::Owned)
}

/// Returns the rule for a text that is no address.
fn expected_form(text: &str) -> &'static str {
    if OTHER_SCHEMES.iter().any(|scheme| text.starts_with(scheme)) {
        "it must name a storage account of Azure, as in az://CONTAINER@ACCOUNT/PREFIX"
    } else {
        "it must start with \"s3://\", or be like https://ACCOUNT.blob.core.windows.net/CONTAINER/PREFIX"
    }
}

/// Checks a container's name, and that a namespace's prefix is the same text in a URL as in a key.
fn check_place(container: &str, prefix: &str) -> Result<(), &'static str> {
    let is_word = |word: &str| {
        !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
    };
    if !(3..=63).contains(&container.len()) || !container.split('-').all(is_word) {
        return Err("the container's name must be 3 to 63 of a-z, 0-9 and single hyphens between them");
    }
    let prefix = prefix.trim_end_matches('/');
    let is_segment =
        |segment: &str| !segment.is_empty() && !segment.ends_with('.') && segment.bytes().all(is_plain);
    if !prefix.is_empty() && !prefix.split('/').all(is_segment) {
        return Err(
            "in Azure, a prefix has only ASCII letters, digits and -_.~$&+,:;=@ between single slashes, and no \
                    part of it ends with a dot",
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{join_address, respell, split_address, split_source};
    use crate::StorageUri;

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
        assert_eq!(split_address("s3://lake/a/b"), Some(("s3://lake", "a/b".into())));
        assert_eq!(split_address("s3://lake//%20"), Some(("s3://lake", "/%20".into())));
        assert_eq!(split_address("s3://lake"), None);
        assert_eq!(split_address("gs://lake/a"), None);
    }

    #[test]
    fn an_entry_has_a_key_in_azure_encoded_and_the_source_of_an_import_does_not() {
        let (bucket, key) = ("https://acme.blob.core.windows.net/lake", "day=1%3A2/a b+ü?");
        let address = join_address(bucket, key);
        assert_eq!(address, format!("{bucket}/day=1%253A2/a%20b+%C3%BC%3F"));
        assert_eq!(split_address(&address), Some((bucket, key.into())));
        assert_eq!(split_source(&format!("{bucket}/{key}")), Some((bucket, key)));
        assert_eq!(join_address("s3://lake", key), format!("s3://lake/{key}"));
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

    const LAKE: &str = "https://acme.blob.core.windows.net/lake/a/b/";

    #[test]
    fn all_spellings_of_a_place_are_one_namespace() {
        for text in [
            "https://acme.blob.core.windows.net/lake/a/b",
            "https://acme.dfs.core.windows.net/lake/a/b/",
            "abfss://lake@acme.dfs.core.windows.net/a/b",
            "wasbs://lake@acme.blob.core.windows.net/a/b",
            "az://lake@acme/a/b",
        ] {
            assert_eq!(text.parse::<StorageUri>().unwrap().to_string(), LAKE, "{text}");
        }
        assert_eq!(respell("az://lake/a/b/", Some("acme.blob.core.windows.net")), LAKE);
        assert_eq!(respell("s3://lake/a", Some("acme.blob.core.windows.net")), "s3://lake/a");
    }

    #[test]
    fn other_hosts_and_names_that_azure_would_change_are_refused() {
        for text in [
            "az://lake/a",
            "https://example.com/lake",
            "https://acme.blob.core.windows.net.example.com/lake",
            "https://acme.blob.core.windows.net:8443/lake",
            "abfss://lake@acme.dfs.example.com/a",
            "http://acme.blob.core.windows.net/lake",
            "https://acme.blob.core.windows.net/",
            "az://la--ke@acme",
            "az://lake@acme/a/../b",
            "az://lake@acme/a\\b",
            "az://lake@acme//a",
            "az://lake@acme/a?sig=b",
        ] {
            assert!(text.parse::<StorageUri>().is_err(), "{text}");
        }
    }
}
