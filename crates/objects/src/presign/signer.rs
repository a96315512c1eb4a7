//! AWS Signature Version 4 in the query of a URL.
//!
//! The SDK resolves the endpoint and derives the signing key again for each URL, which costs more than the rest of a read.

use std::fmt::{self, Write};
use std::sync::Arc;

use aws_credential_types::Credentials;
use braid_types::Time;
use parking_lot::RwLock;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use ring::digest::{SHA256, digest};
use ring::hmac::{self, HMAC_SHA256};

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');

/// A request without its signature.
#[derive(Debug)]
pub(super) struct Unsigned<'a> {
    pub(super) method: &'static str,
    pub(super) key: &'a str,
    pub(super) parameters: Vec<(&'static str, &'a str)>,
    /// Names in lower case, without `host`.
    pub(super) headers: Vec<(&'static str, &'a str)>,
}

/// Signs the URLs of one bucket.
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
        let mut time = Time::from_seconds(now).to_string();
        time.retain(|character| !matches!(character, '-' | ':'));
        let day = &time[..8];
        let scope = [day, &self.scope].join("/");
        let credential = [credentials.access_key_id(), &scope].join("/");
        let (names, headers) = self.canonical_headers(request);
        let seconds = seconds.to_string();
        let mut parameters = vec![
            ("X-Amz-Algorithm", ALGORITHM),
            ("X-Amz-Credential", &credential),
            ("X-Amz-Date", &time),
            ("X-Amz-Expires", &seconds),
            ("X-Amz-SignedHeaders", &names),
        ];
        parameters.extend(credentials.session_token().map(|token| ("X-Amz-Security-Token", token)));
        parameters.extend(&request.parameters);
        let query = canonical_query(parameters);
        let mut path = self.path.clone();
        path.extend(utf8_percent_encode(request.key, IN_PATH));

        let canonical = [request.method, &path, &query, &headers, &names, "UNSIGNED-PAYLOAD"].join("\n");
        let signed =
            [ALGORITHM, &time, &scope, &to_hex(digest(&SHA256, canonical.as_bytes()).as_ref())].join("\n");
        let key = self.signing_key(day, credentials.secret_access_key());
        let signature = to_hex(hmac::sign(&key.mac, signed.as_bytes()).as_ref());
        [&self.origin, &path, "?", &query, "&X-Amz-Signature=", &signature].concat()
    }

    /// Returns the names of the signed headers, and a line for each header.
    fn canonical_headers(&self, request: &Unsigned<'_>) -> (String, String) {
        let mut headers = vec![("host", self.host.as_str())];
        headers.extend(&request.headers);
        headers.sort_unstable();
        let mut lines = String::new();
        for (name, value) in &headers {
            let words: Vec<_> = value.split(' ').filter(|word| !word.is_empty()).collect();
            writeln!(lines, "{name}:{}", words.join(" ")).expect("a string takes any text");
        }
        (headers.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(";"), lines)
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
