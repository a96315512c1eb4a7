//! AWS Signature Version 4, in the query of a URL or in headers.
//!
//! The SDK resolves the endpoint and derives the signing key again for each request, which costs more than the rest of a read.

use std::fmt;
use std::sync::Arc;

use aws_credential_types::Credentials;
use braid_types::Time;
use bytes::Bytes;
use http::header::AUTHORIZATION;
use http::request::Builder;
use parking_lot::RwLock;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use ring::digest::{SHA256, digest};
use ring::hmac::{self, HMAC_SHA256};

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const UNSIGNED_PAYLOAD: &str = "UNSIGNED-PAYLOAD";
const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');

/// A request without its signature.
#[derive(Debug, Clone)]
pub(crate) struct Unsigned<'a> {
    pub(crate) method: &'static str,
    pub(crate) key: &'a str,
    pub(crate) parameters: Vec<(&'static str, &'a str)>,
    /// Names in lower case, without `host`.
    pub(crate) headers: Vec<(&'static str, &'a str)>,
}

/// The body of a request.
#[derive(Debug)]
pub(crate) enum Payload {
    /// The signature covers its SHA-256.
    Signed(Bytes),
    /// The signature covers only the headers, which should have its checksum.
    Unsigned(Bytes),
}

impl Payload {
    pub(crate) fn empty() -> Self {
        Self::Signed(Bytes::new())
    }

    pub(crate) fn bytes(&self) -> &Bytes {
        let (Self::Signed(bytes) | Self::Unsigned(bytes)) = self;
        bytes
    }

    /// Returns the value of `x-amz-content-sha256`.
    fn hash(&self) -> String {
        match self {
            Self::Signed(bytes) => to_hex(digest(&SHA256, bytes).as_ref()),
            Self::Unsigned(_) => UNSIGNED_PAYLOAD.to_owned(),
        }
    }
}

/// Signs the requests to one bucket.
pub(super) struct Signer {
    /// Scheme and authority.
    origin: String,
    /// The value of the `Host` header.
    host: String,
    /// The path before an object's key.
    path: String,
    /// `REGION/SERVICE/aws4_request`.
    scope: String,
    newest_key: RwLock<Option<Arc<SigningKey>>>,
}

/// The key that a secret gives for one day.
struct SigningKey {
    day: String,
    secret: String,
    mac: hmac::Key,
}

/// The names of the signed headers, and a line for each header.
struct CanonicalHeaders {
    names: String,
    lines: String,
}

impl Signer {
    /// Takes endpoint and scope from a URL that the SDK has signed for `key`, which needs no encoding.
    pub(super) fn like(url: &str, key: &str) -> Option<Self> {
        let (address, query) = url.split_once('?')?;
        let (scheme, rest) = address.strip_suffix(key)?.split_once("://")?;
        let (authority, path) = rest.split_at(rest.find('/')?);
        let default_port = if scheme == "https" { ":443" } else { ":80" };
        let credential = query.split('&').find_map(|pair| pair.strip_prefix("X-Amz-Credential="))?;
        let credential = percent_decode_str(credential).decode_utf8().ok()?;
        Some(Self {
            origin: format!("{scheme}://{authority}"),
            host: authority.strip_suffix(default_port).unwrap_or(authority).to_owned(),
            path: path.to_owned(),
            scope: credential.splitn(3, '/').nth(2)?.to_owned(),
            newest_key: RwLock::default(),
        })
    }

    /// Returns the URL of a request that is valid for `seconds` from `now`.
    pub(super) fn sign(
        &self,
        request: &Unsigned<'_>,
        credentials: &Credentials,
        now: i64,
        seconds: u32,
    ) -> String {
        let time = basic_time(now);
        let credential = self.credential(credentials, &time);
        let headers = self.canonical_headers(&request.headers);
        let seconds = seconds.to_string();
        let mut parameters = vec![
            ("X-Amz-Algorithm", ALGORITHM),
            ("X-Amz-Credential", &credential),
            ("X-Amz-Date", &time),
            ("X-Amz-Expires", &seconds),
            ("X-Amz-SignedHeaders", &headers.names),
        ];
        parameters.extend(credentials.session_token().map(|token| ("X-Amz-Security-Token", token)));
        parameters.extend(&request.parameters);
        let (path, query) = (self.path_of(request.key), canonical_query(parameters));
        let canonical = [request.method, &path, &query, &headers.lines, &headers.names, UNSIGNED_PAYLOAD];
        let signature = self.signature(&canonical, credentials, &time);
        // HTTP clients remove `.` and `..` from a path. With encoded slashes they are no segments, and a store decodes the path
        // before it checks the signature.
        let has_dot_segment = request.key.split('/').any(|segment| matches!(segment, "." | ".."));
        let path = match has_dot_segment {
            true => format!("{}{}", self.path, utf8_percent_encode(request.key, IN_QUERY)),
            false => path,
        };
        [&self.origin, &path, "?", &query, "&X-Amz-Signature=", &signature].concat()
    }

    /// Returns a request whose `Authorization` header covers its headers. The token of temporary credentials must be among them.
    pub(super) fn authorize(
        &self,
        request: &Unsigned<'_>,
        payload: &Payload,
        credentials: &Credentials,
        now: i64,
    ) -> Builder {
        let (time, payload) = (basic_time(now), payload.hash());
        let mut sent = vec![("x-amz-content-sha256", &*payload), ("x-amz-date", &time)];
        sent.extend(&request.headers);
        let CanonicalHeaders { names, lines } = self.canonical_headers(&sent);
        let (path, query) = (self.path_of(request.key), canonical_query(request.parameters.clone()));
        let signature =
            self.signature(&[request.method, &path, &query, &lines, &names, &payload], credentials, &time);
        let credential = self.credential(credentials, &time);
        let authorization =
            [ALGORITHM, " Credential=", &credential, ", SignedHeaders=", &names, ", Signature=", &signature]
                .concat();
        let url = [self.origin.as_str(), &path, if query.is_empty() { "" } else { "?" }, &query].concat();
        let builder = Builder::new().method(request.method).uri(url);
        sent.into_iter().fold(builder.header(AUTHORIZATION, authorization), |builder, (name, value)| {
            builder.header(name, value)
        })
    }

    fn path_of(&self, key: &str) -> String {
        let mut path = self.path.clone();
        path.extend(utf8_percent_encode(key, IN_PATH));
        path
    }

    fn credential(&self, credentials: &Credentials, time: &str) -> String {
        [credentials.access_key_id(), &time[..8], &self.scope].join("/")
    }

    /// Signs the lines of a canonical request.
    fn signature(&self, canonical: &[&str], credentials: &Credentials, time: &str) -> String {
        let (day, hash) = (&time[..8], to_hex(digest(&SHA256, canonical.join("\n").as_bytes()).as_ref()));
        let signed = [ALGORITHM, "\n", time, "\n", day, "/", &self.scope, "\n", &hash].concat();
        let key = self.signing_key(day, credentials.secret_access_key());
        to_hex(hmac::sign(&key.mac, signed.as_bytes()).as_ref())
    }

    fn canonical_headers(&self, sent: &[(&'static str, &str)]) -> CanonicalHeaders {
        let mut headers = vec![("host", self.host.as_str())];
        headers.extend(sent);
        headers.sort_unstable();
        let mut lines = String::with_capacity(256);
        for (name, value) in &headers {
            lines.extend([name, ":"]);
            for (number, word) in value.split(' ').filter(|word| !word.is_empty()).enumerate() {
                lines.extend([if number == 0 { "" } else { " " }, word]);
            }
            lines.push('\n');
        }
        CanonicalHeaders { names: headers.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(";"), lines }
    }

    fn signing_key(&self, day: &str, secret: &str) -> Arc<SigningKey> {
        let newest = self.newest_key.read().clone();
        if let Some(key) = newest.filter(|key| key.day == day && key.secret == secret) {
            return key;
        }
        let keyed = |key: &[u8]| hmac::Key::new(HMAC_SHA256, key);
        let next = |mac, part: &str| keyed(hmac::sign(&mac, part.as_bytes()).as_ref());
        let mac = std::iter::once(day)
            .chain(self.scope.split('/'))
            .fold(keyed(format!("AWS4{secret}").as_bytes()), next);
        let key = Arc::new(SigningKey { day: day.to_owned(), secret: secret.to_owned(), mac });
        *self.newest_key.write() = Some(Arc::clone(&key));
        key
    }
}

/// Returns a time as `20240131T120000Z`.
fn basic_time(seconds: i64) -> String {
    let mut time = Time::from_seconds(seconds).to_string();
    time.retain(|character| !matches!(character, '-' | ':'));
    time
}

fn canonical_query(mut parameters: Vec<(&str, &str)>) -> String {
    parameters.sort_unstable();
    let mut query = String::with_capacity(512);
    for (name, value) in parameters {
        query.extend([name, "="]);
        query.extend(utf8_percent_encode(value, IN_QUERY));
        query.push('&');
    }
    query.pop();
    query
}

fn to_hex(hash: &[u8]) -> String {
    let mut digits = vec![0; 2 * hash.len()];
    hex::encode_to_slice(hash, &mut digits).expect("a byte takes two digits");
    String::from_utf8(digits).expect("digits are ASCII")
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Signer").field("origin", &self.origin).finish_non_exhaustive()
    }
}
