//! URLs of a gateway in place of a bucket's presigned ones, for clients that cannot reach the bucket.
//!
//! Such a URL carries a *grant*: one request for one key, until a time. Any process with the installation's keys can sign and
//! check it, so nothing is stored. It is URL-safe Base64 of JSON and an HMAC-SHA256 of that, and as secret as a presigned URL.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_boxed::boxed;
use braid_types::Clock;
use braid_types::relay::PATH;
use ring::hmac::{self, HMAC_SHA256};
use serde::{Deserialize, Serialize};

use crate::port::check_ttl;
use crate::presign::disposition;
use crate::{
    Abilities, ByteRange, ObjectError, ObjectStore, Page, PartPage, PartPlace, PresignGetOptions,
    PresignPutOptions, Presigned, PutOptions, PutResult, Reading, Source, Transfers, Transport, UploadMeta,
    check_key, forward_store,
};

const SIGNATURE_BYTES: usize = 32;
const PARAMETER: &str = "grant=";

/// Signs and checks the URLs.
pub struct Relay {
    gateway_url: String,
    /// The first one signs, and all are accepted.
    keys: Vec<hmac::Key>,
    clock: Arc<dyn Clock>,
}

/// The right to make one request. A field that this release does not know may narrow it, so such a grant is refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RelayGrant {
    /// The bucket, as a [root](crate::StorageUri::root).
    pub bucket: String,
    /// The key in it.
    pub key: String,
    /// The time from which no request begins, in seconds since 1970.
    pub expires_at: i64,
    /// What may be done.
    pub request: RelayRequest,
}

/// The request that a grant allows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum RelayRequest {
    /// A GET of the object, or of any range of it.
    Read {
        /// The media type of the response, instead of the object's own.
        content_type: Option<String>,
        /// The value of the response's `Content-Disposition`.
        disposition: Option<String>,
    },
    /// A PUT of the object, if it does not exist.
    Create {
        /// The media type to store, instead of the request's.
        content_type: Option<String>,
        /// The length that must be sent.
        length: Option<u64>,
    },
    /// A PUT of one part of an upload.
    Part {
        /// The upload's id.
        upload: String,
        /// The part's number.
        number: u16,
        /// The length that must be sent.
        length: Option<u64>,
    },
}

impl RelayRequest {
    /// Returns its HTTP method.
    #[must_use]
    pub fn method(&self) -> &'static str {
        match self {
            Self::Read { .. } => "GET",
            Self::Create { .. } | Self::Part { .. } => "PUT",
        }
    }
}

/// The reason why a URL is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidRelayGrant {
    /// It was not signed by this installation, or was changed since.
    #[error("the URL is incomplete, or was not signed by this installation")]
    Forged,
    /// It was signed by a newer release.
    #[error("the URL has a newer format than this gateway reads: upgrade the gateway")]
    Newer,
    /// Its time is over.
    #[error("the URL has expired: ask for a new one")]
    Expired,
}

impl Relay {
    /// Makes URLs that begin with `gateway_url`, which has no path. The first of `keys` signs, and all are accepted.
    ///
    /// # Panics
    /// If there is no key.
    pub fn new(gateway_url: &str, keys: &[[u8; 32]], clock: Arc<dyn Clock>) -> Self {
        assert!(!keys.is_empty(), "grants need a key");
        let keys = keys.iter().map(|key| hmac::Key::new(HMAC_SHA256, key)).collect();
        Self { gateway_url: gateway_url.trim_end_matches('/').to_owned(), keys, clock }
    }

    /// Returns what its URLs have before their path.
    #[must_use]
    pub fn gateway_url(&self) -> &str {
        &self.gateway_url
    }

    fn sign(
        &self,
        bucket: &str,
        key: &str,
        ttl: Duration,
        request: RelayRequest,
    ) -> Result<Presigned, ObjectError> {
        check_key(key)?;
        let expires_at = self.clock.now().seconds + i64::from(check_ttl(key, ttl)?);
        let method = request.method().to_owned();
        let grant = RelayGrant { bucket: bucket.to_owned(), key: key.to_owned(), expires_at, request };
        let mut bytes = serde_json::to_vec(&grant).expect("a grant has only texts and numbers");
        let signature = hmac::sign(&self.keys[0], &bytes);
        bytes.extend_from_slice(signature.as_ref());
        let url = format!("{}{PATH}?{PARAMETER}{}", self.gateway_url, URL_SAFE_NO_PAD.encode(bytes));
        Ok(Presigned { url, method, headers: Vec::new(), expires_at })
    }

    /// Returns the grant in the query of a URL.
    ///
    /// # Errors
    /// If the query is anything but a grant that is valid now.
    pub fn verify(&self, query: &str) -> Result<RelayGrant, InvalidRelayGrant> {
        let bytes = query.strip_prefix(PARAMETER).and_then(|text| URL_SAFE_NO_PAD.decode(text).ok());
        let bytes = bytes.ok_or(InvalidRelayGrant::Forged)?;
        let (fields, signature) =
            bytes.split_last_chunk::<SIGNATURE_BYTES>().ok_or(InvalidRelayGrant::Forged)?;
        if !self.keys.iter().any(|key| hmac::verify(key, fields, signature).is_ok()) {
            return Err(InvalidRelayGrant::Forged);
        }
        let grant: RelayGrant = serde_json::from_slice(fields).map_err(|_| InvalidRelayGrant::Newer)?;
        if self.clock.now().seconds >= grant.expires_at {
            return Err(InvalidRelayGrant::Expired);
        }
        Ok(grant)
    }
}

impl fmt::Debug for Relay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Relay").field("gateway_url", &self.gateway_url).finish_non_exhaustive()
    }
}

// A bucket that gives a relay's URLs in place of its own.

/// It never asks the bucket for a URL, so no route can hand one out.
#[derive(Debug)]
pub(crate) struct Relayed {
    inner: Arc<dyn ObjectStore>,
    root: String,
    relay: Arc<Relay>,
}

impl Relayed {
    /// Wraps the whole bucket at `root`.
    pub(crate) fn new(inner: Arc<dyn ObjectStore>, root: &str, relay: Arc<Relay>) -> Self {
        Self { inner, root: root.to_owned(), relay }
    }
}

#[boxed]
#[expect(
    clippy::allow_attributes,
    reason = "the macro cannot know which of its methods break the rules on deleting"
)]
impl ObjectStore for Relayed {
    forward_store!(inner: put, get, head, delete, delete_many, erase, leftovers, keys_with_versions, retention);
    forward_store!(inner: list, list_all, reach, probe);

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        let disposition = options.download_name.as_deref().map(disposition);
        self.relay.sign(
            &self.root,
            key,
            ttl,
            RelayRequest::Read { content_type: options.content_type, disposition },
        )
    }

    /// The gateway sets the condition itself, so the URL needs no header to be write-once.
    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        let PresignPutOptions { content_type, content_length: length, if_absent: _ } = options;
        self.relay.sign(&self.root, key, ttl, RelayRequest::Create { content_type, length })
    }
}

#[boxed]
impl Transfers for Relayed {
    fn transport(&self) -> Transport {
        self.inner.transport()
    }

    fn abilities(&self) -> Abilities {
        Abilities {
            signs_urls: false,
            urls_only_create: true,
            takes_bare_parts: true,
            ..self.inner.abilities()
        }
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        self.inner.read(key, range).await
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.inner.write(key, source, options).await
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        self.inner.copy(from, key, if_etag).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        self.inner.start_upload(key, content_type).await
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        self.inner.put_part(part, source).await
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        self.inner.copy_part(part, from, range, if_etag).await
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        self.inner.complete_upload_with(key, upload, parts, if_absent).await
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        self.inner.abort_upload(key, upload).await
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        self.inner.list_parts(key, upload, after, limit).await
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        self.inner.list_uploads(prefix, after).await
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        part.check()?;
        let request = RelayRequest::Part { upload: part.upload.to_owned(), number: part.number, length };
        self.relay.sign(&self.root, part.key, ttl, request)
    }
}
