//! Write headers that request access lists, storage classes, encryption and the like.
//!
//! The protocol library ignores them. An object meant to be public, or encrypted with the user's own key,
//! would be stored like any other, with a 200 response. So a value is accepted only if it requests what the
//! store does anyway.

use http::HeaderMap;

use super::Algorithm;
use super::refusal::Refusal;

/// Whether the store encrypts all data with keys of its own, as S3 does (`AES256`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encryption {
    /// It does.
    Always,
    /// It does not, or this is unknown.
    None,
}

pub(super) const ENCRYPTION: &str = "x-amz-server-side-encryption";

/// A header and its accepted values.
pub(super) struct Rule {
    header: &'static str,
    accepted: &'static [&'static str],
    code: &'static str,
    reason: &'static str,
}

const fn never(header: &'static str) -> Rule {
    Rule { header, accepted: &[], code: "NotImplemented", reason: "is not implemented here" }
}

/// For services without tags.
pub(super) const TAGGING: Rule = never("x-amz-tagging");

const fn acl(header: &'static str, accepted: &'static [&'static str]) -> Rule {
    let reason = "is not supported: access is decided by the rules of this server, not by lists on objects";
    Rule { header, accepted, code: "AccessControlListNotSupported", reason }
}

/// A header that has one of a few words.
const fn word(header: &'static str, accepted: &'static [&'static str], reason: &'static str) -> Rule {
    Rule { header, accepted, code: "InvalidArgument", reason }
}

const fn directive(header: &'static str) -> Rule {
    word(header, &["COPY", "REPLACE"], "must be COPY or REPLACE")
}

const OTHER_ALGORITHM: &str = "is not implemented here: use CRC32, CRC32C, CRC64NVME, SHA1 or SHA256";

const fn algorithm(header: &'static str) -> Rule {
    let accepted = &["CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256"];
    Rule { header, accepted, code: "NotImplemented", reason: OTHER_ALGORITHM }
}

const RULES: [Rule; 35] = [
    acl("x-amz-acl", &["private", "bucket-owner-full-control", "bucket-owner-read"]),
    acl("x-amz-grant-full-control", &[]),
    acl("x-amz-grant-read", &[]),
    acl("x-amz-grant-read-acp", &[]),
    acl("x-amz-grant-write", &[]),
    acl("x-amz-grant-write-acp", &[]),
    Rule {
        header: "x-amz-storage-class",
        accepted: &["STANDARD"],
        code: "InvalidStorageClass",
        reason: "is not supported: data is stored in class STANDARD, and a lifecycle rule of the bucket can change that",
    },
    never("x-amz-server-side-encryption-aws-kms-key-id"),
    never("x-amz-server-side-encryption-context"),
    Rule { accepted: &["false"], ..never("x-amz-server-side-encryption-bucket-key-enabled") },
    never("x-amz-server-side-encryption-customer-algorithm"),
    never("x-amz-server-side-encryption-customer-key"),
    never("x-amz-server-side-encryption-customer-key-md5"),
    never("x-amz-copy-source-server-side-encryption-customer-algorithm"),
    never("x-amz-copy-source-server-side-encryption-customer-key"),
    never("x-amz-copy-source-server-side-encryption-customer-key-md5"),
    never("x-amz-object-lock-mode"),
    Rule { accepted: &["OFF"], ..never("x-amz-object-lock-event-hold") },
    never("x-amz-object-lock-event-hold-duration-days"),
    never("x-amz-object-lock-event-hold-duration-years"),
    never("x-amz-object-lock-retain-until-date"),
    Rule { accepted: &["OFF"], ..never("x-amz-object-lock-legal-hold") },
    never("x-amz-website-redirect-location"),
    never("x-amz-write-offset-bytes"),
    never("x-amz-rename-source"),
    never("x-amz-mfa"),
    never("x-amz-if-match-initiated-time"),
    algorithm("x-amz-checksum-algorithm"),
    algorithm("x-amz-sdk-checksum-algorithm"),
    word("x-amz-checksum-mode", &["ENABLED"], "must be ENABLED"),
    word("x-amz-checksum-type", &["COMPOSITE", "FULL_OBJECT"], "must be COMPOSITE or FULL_OBJECT"),
    directive("x-amz-metadata-directive"),
    directive("x-amz-tagging-directive"),
    // No object has annotations, and none is archived.
    word("x-amz-object-annotation-directive", &["COPY", "EXCLUDE"], "must be COPY or EXCLUDE"),
    word("x-amz-optional-object-attributes", &["RestoreStatus"], "must be RestoreStatus"),
];

/// Returns the reason to reject a request for one of its headers, if any.
pub(super) fn refused_header(headers: &HeaderMap, encryption: Encryption) -> Option<Refusal> {
    let refusal = RULES.iter().find_map(|rule| rule.refuse(headers));
    refusal.or_else(|| refused_checksum(headers)).or_else(|| refused_encryption(headers, encryption))
}

/// Rejects a checksum that would not be compared, in a header or in a trailer.
fn refused_checksum(headers: &HeaderMap) -> Option<Refusal> {
    let trailers = headers.get("x-amz-trailer").map(text).unwrap_or_default().to_ascii_lowercase();
    let mut names = headers.keys().map(http::HeaderName::as_str).chain(trailers.split(',').map(str::trim));
    let is_unknown =
        |kind: &str| !["algorithm", "mode", "type"].contains(&kind) && Algorithm::named(kind).is_none();
    let name = names.find(|name| name.strip_prefix("x-amz-checksum-").is_some_and(is_unknown))?;
    Some(Refusal { code: "NotImplemented", message: format!("header \"{name}\" {OTHER_ALGORITHM}") })
}

impl Rule {
    pub(super) fn refuse(&self, headers: &HeaderMap) -> Option<Refusal> {
        let asked = headers.get_all(self.header).iter().map(text);
        let refused = asked.filter(|value| !value.is_empty()).find(|value| !self.accepts(value))?;
        // Values may be secrets, so they are quoted only for headers that have accepted values.
        let value = if self.accepted.is_empty() { String::new() } else { format!(": {refused}") };
        let message = format!("header \"{}{value}\" {}", self.header, self.reason);
        Some(Refusal { code: self.code, message })
    }

    fn accepts(&self, value: &str) -> bool {
        self.accepted.iter().any(|accepted| accepted.eq_ignore_ascii_case(value))
    }
}

/// Rejects every encryption request, except `AES256` if the store encrypts everything.
fn refused_encryption(headers: &HeaderMap, encryption: Encryption) -> Option<Refusal> {
    let asked = text(headers.get(ENCRYPTION)?);
    let reason = match (asked.as_str(), encryption) {
        ("" | "AES256", Encryption::Always) => return None,
        ("", Encryption::None) => return None,
        ("AES256", Encryption::None) => "is not supported: this store does not encrypt data",
        _ => "is not implemented here: set the encryption of the bucket that the data is stored in",
    };
    Some(Refusal { code: "NotImplemented", message: format!("header \"{ENCRYPTION}: {asked}\" {reason}") })
}

fn text(value: &http::HeaderValue) -> String {
    String::from_utf8_lossy(value.as_bytes()).trim().to_owned()
}

#[cfg(test)]
mod tests {
    use http::{HeaderName, HeaderValue};

    use super::*;

    fn refused(name: &str, value: &str, encryption: Encryption) -> Option<&'static str> {
        let mut headers = HeaderMap::new();
        headers.insert(name.parse::<HeaderName>().unwrap(), HeaderValue::from_str(value).unwrap());
        let refusal = refused_header(&headers, encryption)?;
        assert!(refusal.message.contains(name), "{refusal:?}");
        Some(refusal.code)
    }

    #[test]
    fn each_header_that_asks_for_more_is_refused() {
        for rule in &RULES {
            assert_eq!(refused(rule.header, "other", Encryption::Always), Some(rule.code), "{}", rule.header);
        }
        for (name, value, code) in [
            ("x-amz-acl", "public-read", "AccessControlListNotSupported"),
            ("x-amz-storage-class", "GLACIER", "InvalidStorageClass"),
            ("x-amz-server-side-encryption", "aws:kms", "NotImplemented"),
            ("x-amz-checksum-sha512", "AAAA", "NotImplemented"),
        ] {
            assert_eq!(refused(name, value, Encryption::Always), Some(code), "{name}: {value}");
        }
    }

    #[test]
    fn what_is_the_case_anyway_may_be_asked_for() {
        for (name, value) in [
            ("x-amz-acl", "private"),
            ("x-amz-acl", "bucket-owner-full-control"),
            ("x-amz-storage-class", "STANDARD"),
            ("x-amz-server-side-encryption-bucket-key-enabled", "false"),
            ("x-amz-tagging", ""),
            ("x-amz-request-payer", "requester"),
        ] {
            assert_eq!(refused(name, value, Encryption::None), None, "{name}: {value}");
        }
    }

    #[test]
    fn a_customer_s_key_is_not_repeated() {
        let mut headers = HeaderMap::new();
        headers.insert("x-amz-server-side-encryption-customer-key", HeaderValue::from_static("c2VjcmV0"));
        let refusal = refused_header(&headers, Encryption::None).unwrap();
        assert!(!refusal.message.contains("c2VjcmV0"), "{refusal:?}");
    }

    #[test]
    fn encryption_by_the_store_is_accepted_where_the_store_does_it() {
        assert_eq!(refused("x-amz-server-side-encryption", "AES256", Encryption::Always), None);
        let refused = refused("x-amz-server-side-encryption", "AES256", Encryption::None);
        assert_eq!(refused, Some("NotImplemented"));
    }
}
