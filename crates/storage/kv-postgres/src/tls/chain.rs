//! The chain from a server's certificate to a trusted one, by the rules that libpq has from OpenSSL.

use super::refusal::Refusal;
use x509_parser::{
    certificate::X509Certificate,
    error::X509Error,
    extensions::ParsedExtension,
    oid_registry::{
        OID_PKCS1_SHA1WITHRSA, OID_SHA1_WITH_RSA, OID_X509_EXT_BASIC_CONSTRAINTS,
        OID_X509_EXT_EXTENDED_KEY_USAGE, OID_X509_EXT_KEY_USAGE, OID_X509_EXT_NAME_CONSTRAINTS,
        OID_X509_EXT_SUBJECT_ALT_NAME,
    },
    x509::X509Version,
};

/// The greatest number of authorities in a chain. It bounds the work that a server can cause.
const AUTHORITIES: usize = 8;

/// The certificates that a chain can be made of.
pub(super) struct Candidates<'c, 'd> {
    /// Unlike in libpq, one of them ends a chain even if it has not signed itself.
    pub(super) trusted: &'c [X509Certificate<'d>],
    /// Those that the server has sent after its own.
    pub(super) sent: &'c [X509Certificate<'d>],
    /// Seconds since 1970.
    pub(super) now: i64,
}

impl<'c, 'd> Candidates<'c, 'd> {
    /// Returns the authorities above a server's certificate, up to a trusted one. There is none if it has signed itself, and is
    /// trusted. Their name constraints are left to the caller.
    pub(super) fn authorities_of(
        &self,
        own: &'c X509Certificate<'d>,
    ) -> Result<Vec<&'c X509Certificate<'d>>, Refusal> {
        self.check_usable(own)?;
        let usage = own.key_usage().ok().flatten().map(|usage| usage.value);
        if usage.is_some_and(|to| !(to.digital_signature() || to.key_encipherment() || to.key_agreement())) {
            return Err(Refusal::OtherPurpose(subject(own)));
        }
        let mut chain = Vec::new();
        if is_self_issued(own) && self.is_trusted(own) {
            return Ok(chain);
        }
        while chain.len() < AUTHORITIES {
            let issuer = self.issuer_of(chain.last().copied().unwrap_or(own), &chain)?;
            chain.push(issuer);
            if self.is_trusted(issuer) {
                return Ok(chain);
            }
        }
        Err(unknown_authority(own))
    }

    /// Finds the authority that has signed a certificate. `below` are the authorities that the chain has so far.
    fn issuer_of(
        &self,
        signed: &X509Certificate<'_>,
        below: &[&X509Certificate<'_>],
    ) -> Result<&'c X509Certificate<'d>, Refusal> {
        let mut first_refusal = None;
        // Several can have one name, such as an authority and its renewal.
        for issuer in self.trusted.iter().chain(self.sent) {
            let is_used = issuer.as_raw() == signed.as_raw()
                || below.iter().any(|used| used.as_raw() == issuer.as_raw());
            if is_used || issuer.subject().as_raw() != signed.issuer().as_raw() {
                continue;
            }
            let checked = check_signature(signed, issuer)
                .and_then(|()| self.check_usable(issuer))
                .and_then(|()| self.check_authority(issuer, below));
            match checked {
                Ok(()) => return Ok(issuer),
                Err(refusal) => first_refusal = first_refusal.or(Some(refusal)),
            }
        }
        Err(first_refusal.unwrap_or_else(|| unknown_authority(signed)))
    }

    /// Checks what holds for every certificate of a chain.
    fn check_usable(&self, certificate: &X509Certificate<'_>) -> Result<(), Refusal> {
        let (start, end) = (certificate.validity().not_before, certificate.validity().not_after);
        if self.now > end.timestamp() {
            return Err(Refusal::Expired { subject: subject(certificate), end: end.to_string() });
        }
        if self.now < start.timestamp() {
            return Err(Refusal::NotYetValid { subject: subject(certificate), start: start.to_string() });
        }
        check_extensions(certificate)?;
        match certificate.extended_key_usage() {
            Ok(Some(usage)) if !usage.value.server_auth => Err(Refusal::OtherPurpose(subject(certificate))),
            _ => Ok(()),
        }
    }

    fn check_authority(
        &self,
        issuer: &X509Certificate<'_>,
        below: &[&X509Certificate<'_>],
    ) -> Result<(), Refusal> {
        let constraints = issuer.basic_constraints().ok().flatten().map(|constraints| constraints.value);
        let may_sign = issuer.key_usage().ok().flatten().map(|usage| usage.value.key_cert_sign());
        let is_authority = match constraints {
            Some(constraints) => constraints.ca,
            // Old roots do not say what they are. A server's certificate of version 1 looks the same, but has another issuer.
            None => {
                let is_old = issuer.version() == X509Version::V1 || may_sign.is_some();
                is_old && is_self_issued(issuer) && self.is_trusted(issuer)
            }
        };
        if !is_authority || may_sign == Some(false) {
            return Err(Refusal::NoAuthority(subject(issuer)));
        }
        let length = below.iter().filter(|authority| !is_self_issued(authority)).count();
        match constraints.and_then(|constraints| constraints.path_len_constraint) {
            Some(most) if length > most as usize => Err(Refusal::PathTooLong(subject(issuer))),
            _ => Ok(()),
        }
    }

    fn is_trusted(&self, certificate: &X509Certificate<'_>) -> bool {
        self.trusted.iter().any(|trusted| trusted.as_raw() == certificate.as_raw())
    }
}

fn check_signature(signed: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> Result<(), Refusal> {
    // The library would accept SHA-1, whose signatures can be forged.
    if [OID_PKCS1_SHA1WITHRSA, OID_SHA1_WITH_RSA].contains(&signed.signature_algorithm.algorithm) {
        return Err(Refusal::WeakSignature(subject(signed)));
    }
    signed.verify_signature(Some(issuer.public_key())).map_err(|error| match error {
        X509Error::SignatureUnsupportedAlgorithm => Refusal::WeakSignature(subject(signed)),
        _ => Refusal::OtherKey { subject: subject(signed), issuer: subject(issuer) },
    })
}

/// Refuses a restriction that would be overlooked. After this, the extensions that are checked elsewhere are absent or readable.
fn check_extensions(certificate: &X509Certificate<'_>) -> Result<(), Refusal> {
    let checked = [
        OID_X509_EXT_BASIC_CONSTRAINTS,
        OID_X509_EXT_KEY_USAGE,
        OID_X509_EXT_EXTENDED_KEY_USAGE,
        OID_X509_EXT_SUBJECT_ALT_NAME,
        OID_X509_EXT_NAME_CONSTRAINTS,
    ];
    for extension in certificate.extensions() {
        let is_checked = checked.contains(&extension.oid);
        let is_understood = match extension.parsed_extension() {
            ParsedExtension::ParseError { .. } => !is_checked && !extension.critical,
            _ if is_checked => certificate.get_extension_unique(&extension.oid).is_ok(),
            // libpq asks for no policy, and for no list of revocations unless it is given one.
            ParsedExtension::CertificatePolicies(_)
            | ParsedExtension::PolicyConstraints(_)
            | ParsedExtension::PolicyMappings(_)
            | ParsedExtension::InhibitAnyPolicy(_)
            | ParsedExtension::CRLDistributionPoints(_) => true,
            _ => !extension.critical,
        };
        if !is_understood {
            return Err(Refusal::Extension {
                subject: subject(certificate),
                oid: extension.oid.to_id_string(),
            });
        }
    }
    Ok(())
}

fn is_self_issued(certificate: &X509Certificate<'_>) -> bool {
    certificate.subject().as_raw() == certificate.issuer().as_raw()
}

fn unknown_authority(signed: &X509Certificate<'_>) -> Refusal {
    Refusal::UnknownAuthority { subject: subject(signed), issuer: printable(&signed.issuer().to_string()) }
}

pub(super) fn subject(certificate: &X509Certificate<'_>) -> String {
    printable(&certificate.subject().to_string())
}

/// Keeps a name from a server that is not trusted yet from forging lines of the log.
pub(super) fn printable(name: &str) -> String {
    name.replace(char::is_control, "?")
}
