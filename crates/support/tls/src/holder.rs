//! Who holds a client certificate, and until when.

use braid_types::Time;
use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, UnixTime};
use sha2::{Digest, Sha256};
use webpki::{EndEntityCert, KeyUsage};
use yasna::models::TaggedDerValue;
use yasna::tags::TAG_SEQUENCE;
use yasna::{BERReader, PCBit};

use crate::pem;

const COMMON_NAME: &str = "CN";

/// The short names of attributes, by their OID. They are part of stored identities, so this list must not change.
const ATTRIBUTES: [(&str, &str); 7] = [
    ("2.5.4.3", COMMON_NAME),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

/// The position of the validity among the signed fields of a certificate of version 3.
const VALIDITY: usize = 4;

/// The holder of a verified certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The certificate's URI, else its common name, else its DNS name.
    pub name: String,
    /// That name, the whole subject, and the name and the key of the CA that signed it. Renewals do not change it.
    pub identity: String,
    /// The first expiry among the certificate and its intermediate CAs.
    pub expires: Time,
}

/// The kind of an attribute of a name, and the content of its value.
type Attribute = (String, Vec<u8>);

impl Holder {
    /// Reads a chain that was verified.
    pub(crate) fn read(
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        authorities: &RootCertStore,
        now: UnixTime,
    ) -> Result<Self, String> {
        let own = EndEntityCert::try_from(own).map_err(|error| format!("cannot be read: {error}"))?;
        // A client can send any certificates along, so only a verified path tells who signed its own.
        let algorithms = pem::provider().signature_verification_algorithms.all;
        let path = own
            .verify_for_usage(
                algorithms,
                &authorities.roots,
                intermediates,
                now,
                KeyUsage::client_auth(),
                None,
                None,
            )
            .map_err(|error| format!("is refused: {error}"))?;
        let key = match path.intermediate_certificates().next() {
            Some(signer) => signer.subject_public_key_info().to_vec(),
            None => sequence(&path.anchor().subject_public_key_info),
        };
        let mut expires = expiry(&own.der()).ok_or("has a validity that cannot be read")?;
        for signer in path.intermediate_certificates() {
            expires = expires.min(expiry(&signer.der()).ok_or("has a CA whose validity cannot be read")?);
        }

        let subject = attributes(own.subject()).ok_or("has a subject that cannot be read")?;
        let issuer = attributes(own.issuer()).ok_or("has an issuer that cannot be read")?;
        let name = own.valid_uri_names().next().map(str::to_owned).or_else(|| common_name(&subject));
        let name = name.or_else(|| own.valid_dns_names().next().map(str::to_owned));
        let name = name.ok_or("names nobody: it has no URI, common name or DNS name")?;
        let identity = format!(
            "for '{}' with the subject '{}', from the CA '{}' with the key sha256:{}",
            escaped(name.as_bytes()),
            text(&subject),
            text(&issuer),
            hex::encode(Sha256::digest(key))
        );
        Ok(Self { name, identity, expires })
    }
}

/// Returns the DER of a sequence with this content.
fn sequence(content: &[u8]) -> Vec<u8> {
    let value = TaggedDerValue::from_tag_pc_and_bytes(TAG_SEQUENCE, PCBit::Constructed, content.to_vec());
    yasna::construct_der(|writer| writer.write_tagged_der(&value))
}

/// Returns the DER of each item of a sequence.
fn items(der: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut items = Vec::new();
    let mut item = |reader: BERReader<'_, '_>| {
        items.push(reader.read_der()?);
        Ok(())
    };
    yasna::parse_ber(der, |reader| reader.read_sequence_of(&mut item)).ok()?;
    Some(items)
}

fn expiry(certificate: &[u8]) -> Option<Time> {
    let signed = items(items(certificate)?.first()?)?;
    let validity = items(signed.get(VALIDITY)?)?;
    // After its tag and its length, it is YYMMDDHHMMSSZ for the years 1950 to 2049, or has four digits for the year.
    let end = std::str::from_utf8(validity.get(1)?.get(2..)?).ok().filter(|end| end.is_ascii())?;
    let (year, rest) = end.split_at(end.len().checked_sub("MMDDHHMMSSZ".len())?);
    let year = match (year.len(), year.parse::<u16>().ok()?) {
        (2, year @ ..50) => 2000 + year,
        (2, year) => 1900 + year,
        // The end of 9999 stands for no expiry, and is beyond the calendar.
        (_, year) => year.min(9998),
    };
    let [month, day, hour, minute, second] = [0, 2, 4, 6, 8].map(|at| &rest[at..at + 2]);
    Time::parse_rfc3339(&format!("{year}-{month}-{day}T{hour}:{minute}:{second}Z"))
}

/// Returns the attributes in the content of a name, the most specific last. A renewal may change the types of their strings.
fn attributes(name: &[u8]) -> Option<Vec<Attribute>> {
    let mut all = Vec::new();
    let mut attribute = |reader: BERReader<'_, '_>| {
        let (kind, value) =
            reader.read_sequence(|pair| Ok((pair.next().read_oid()?, pair.next().read_tagged_der()?)))?;
        let kind = kind.to_string();
        let short = ATTRIBUTES.iter().find(|(oid, _)| *oid == kind).map(|(_, short)| (*short).to_owned());
        all.push((short.unwrap_or(kind), value.value().to_vec()));
        Ok(())
    };
    let der = sequence(name);
    yasna::parse_ber(&der, |reader| reader.read_sequence_of(|part| part.read_set_of(&mut attribute))).ok()?;
    Some(all)
}

fn common_name(subject: &[Attribute]) -> Option<String> {
    let (_, name) = subject.iter().rfind(|(kind, _)| kind == COMMON_NAME)?;
    String::from_utf8(name.clone()).ok().filter(|name| !name.is_empty())
}

fn text(name: &[Attribute]) -> String {
    name.iter().map(|(kind, value)| format!("{kind}={}", escaped(value))).collect::<Vec<_>>().join(",")
}

/// Returns a value in a form that no other value has, and that cannot end a name or an attribute.
fn escaped(value: &[u8]) -> String {
    value.escape_ascii().to_string().replace(',', "\\,")
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};

    use super::*;

    type Signer = CertifiedIssuer<'static, KeyPair>;

    fn params(unit: &str, name: &str, year: i32) -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.distinguished_name.push(DnType::OrganizationalUnitName, unit);
        params.not_after = date_time_ymd(year, 2, 3);
        params
    }

    fn of_authority(name: &str, year: i32) -> CertificateParams {
        let mut params = params("pki", name, year);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params
    }

    fn root(key: &str, year: i32) -> Signer {
        CertifiedIssuer::self_signed(of_authority("root", year), KeyPair::from_pem(key).unwrap()).unwrap()
    }

    fn new_key() -> String {
        KeyPair::generate().unwrap().serialize_pem()
    }

    fn holder(own: &CertificateParams, signer: &Signer, sent: &[&Signer], trusted: &[&Signer]) -> Holder {
        let own = own.signed_by(&KeyPair::generate().unwrap(), signer).unwrap();
        let sent: Vec<_> = sent.iter().map(|one| one.der().clone()).collect();
        let mut authorities = RootCertStore::empty();
        for one in trusted {
            authorities.add(one.der().clone()).unwrap();
        }
        let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(1_790_000_000));
        Holder::read(own.der(), &sent, &authorities, now).unwrap()
    }

    fn day(year: i32) -> Time {
        Time::parse_time_or_date(&format!("{year}-02-03")).unwrap()
    }

    #[test]
    fn an_identity_survives_renewals_and_tells_units_and_authorities_apart() {
        let key = new_key();
        let (ours, renewed, namesake) = (root(&key, 2040), root(&key, 2041), root(&new_key(), 2040));
        let first = holder(&params("ml", "job", 2030), &ours, &[], &[&namesake, &ours]);
        assert_eq!((first.name.as_str(), first.expires), ("job", day(2030)));
        let start =
            "for 'job' with the subject 'CN=job,OU=ml', from the CA 'CN=root,OU=pki' with the key sha256:";
        assert!(first.identity.starts_with(start), "{}", first.identity);

        let second = holder(&params("ml", "job", 2060), &renewed, &[], &[&renewed]);
        assert_eq!((&second.identity, second.expires), (&first.identity, day(2060)));
        assert_ne!(holder(&params("hr", "job", 2030), &ours, &[], &[&ours]).identity, first.identity);
        let foreign = holder(&params("ml", "job", 2030), &namesake, &[&ours], &[&ours, &namesake]);
        assert_ne!(foreign.identity, first.identity);
        assert_eq!(escaped(b"a,OU=b'\\"), r"a\,OU=b\'\\");
    }

    #[test]
    fn an_intermediate_authority_is_the_same_whether_it_is_sent_or_trusted() {
        let top = root(&new_key(), 2040);
        let unit = CertifiedIssuer::signed_by(of_authority("unit", 2035), KeyPair::generate().unwrap(), &top)
            .unwrap();
        let own = params("ml", "job", 9999);
        let (sent, trusted) = (holder(&own, &unit, &[&unit], &[&top]), holder(&own, &unit, &[], &[&unit]));
        assert_eq!(sent.identity, trusted.identity);
        assert_eq!((sent.expires, trusted.expires), (day(2035), day(9998)));
    }
}
