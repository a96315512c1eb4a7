//! Whether a certificate is for a host, by libpq's rules.

use super::{chain::printable, refusal::Refusal};
use std::net::IpAddr;
use x509_parser::{certificate::X509Certificate, extensions::GeneralName};

/// Looks for the host among the alternative names. The common name counts only if none of them is of the host's kind: a DNS name,
/// or an IP address.
pub(super) fn check_host(certificate: &X509Certificate<'_>, host: &str) -> Result<(), Refusal> {
    let address = host.parse::<IpAddr>().ok();
    let alternatives = certificate.subject_alternative_name().ok().flatten();
    let (mut names, mut has_own_kind) = (Vec::new(), false);
    for alternative in alternatives.iter().flat_map(|names| &names.value.general_names) {
        match alternative {
            GeneralName::DNSName(name) => {
                has_own_kind |= address.is_none();
                names.push((*name).to_owned());
            }
            GeneralName::IPAddress(octets) => {
                has_own_kind |= address.is_some();
                names.extend(address_of(octets).map(|address| address.to_string()));
            }
            GeneralName::Invalid(..) => has_own_kind = true,
            _ => {}
        }
    }
    if !has_own_kind {
        let common = certificate.subject().iter_common_name().next();
        names.extend(common.and_then(|name| name.as_str().ok()).map(str::to_owned));
    }
    let host = address.map_or_else(|| host.to_owned(), |address| address.to_string());
    if names.iter().any(|name| covers(name, &host)) {
        return Ok(());
    }
    let names =
        if names.is_empty() { "none".to_owned() } else { format!("'{}'", printable(&names.join("', '"))) };
    Err(Refusal::OtherHost { host, names })
}

fn address_of(octets: &[u8]) -> Option<IpAddr> {
    let version_4 = <[u8; 4]>::try_from(octets).map(IpAddr::from);
    version_4.or_else(|_| <[u8; 16]>::try_from(octets).map(IpAddr::from)).ok()
}

/// A name that begins with `*.` stands for any one label there.
pub(super) fn covers(name: &str, host: &str) -> bool {
    let host = host.strip_suffix('.').filter(|_| !name.ends_with('.')).unwrap_or(host);
    match (name.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, rest))) => !domain.is_empty() && domain.eq_ignore_ascii_case(rest),
        _ => name.eq_ignore_ascii_case(host),
    }
}
