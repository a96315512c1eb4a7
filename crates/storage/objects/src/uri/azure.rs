//! The spellings of addresses in Azure.

use std::borrow::Cow;

use braid_types::blob_url::{SCHEME, is_plain};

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
pub(super) fn after_host(text: &str) -> Option<&str> {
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
pub(super) fn expected_form(text: &str) -> &'static str {
    if OTHER_SCHEMES.iter().any(|scheme| text.starts_with(scheme)) {
        "it must name a storage account of Azure, as in az://CONTAINER@ACCOUNT/PREFIX"
    } else {
        "it must start with \"s3://\", or be like https://ACCOUNT.blob.core.windows.net/CONTAINER/PREFIX"
    }
}

/// Checks a container's name, and that a namespace's prefix is the same text in a URL as in a key.
pub(super) fn check_place(container: &str, prefix: &str) -> Result<(), &'static str> {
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
    use super::respell;
    use crate::StorageUri;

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
