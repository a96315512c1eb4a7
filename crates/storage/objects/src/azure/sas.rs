//! Shared access signatures: URLs for one blob and one permission.
//!
//! The account key signs them, or for an identity a *user delegation key*, which the service issues. The permission `c` creates a
//! blob and cannot replace one, so no URL that is made here can change data.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_boxed::boxed;
use braid_types::Time;
use http::Method;
use ring::hmac;
use serde::Deserialize;

use super::AzureCredentials;
use super::account::{Account, Request, encoded_path, query_string};
use super::container::Container;
use super::error::{malformed, parse_xml};
use crate::port::check_ttl;
use crate::{MAX_PRESIGN_TTL, ObjectError, Presigned};

/// The version that decides which fields are signed.
const SIGNED_VERSION: &str = "2020-12-06";
/// The time for which a delegation key is reused.
const KEY_REUSE: Duration = Duration::from_secs(3600);
/// The most by which this machine's clock may be off. Azure refuses requests beyond that.
const SKEW: Duration = Duration::from_secs(15 * 60);
/// The life of a URL by which the service reads the source of a copy.
const SOURCE_TTL: Duration = Duration::from_secs(3600);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DelegationKey {
    signed_oid: String,
    signed_tid: String,
    signed_start: String,
    signed_expiry: String,
    signed_service: String,
    signed_version: String,
    value: String,
}

impl DelegationKey {
    fn starts(&self) -> Time {
        Time::parse_rfc3339(&self.signed_start).unwrap_or_default()
    }

    fn expires(&self) -> Time {
        Time::parse_rfc3339(&self.signed_expiry).unwrap_or_default()
    }

    fn fields(&self) -> [(&'static str, &str); 9] {
        [
            ("skoid", &self.signed_oid),
            ("sktid", &self.signed_tid),
            ("skt", &self.signed_start),
            ("ske", &self.signed_expiry),
            ("sks", &self.signed_service),
            ("skv", &self.signed_version),
            ("saoid", ""),
            ("suoid", ""),
            ("scid", ""),
        ]
    }
}

/// What a URL allows. The headers of a download's response are empty if they are the blob's own.
#[derive(Default)]
struct Grant<'a> {
    permission: &'a str,
    disposition: &'a str,
    content_type: &'a str,
}

#[boxed]
impl Account {
    /// Returns a key that lasts for `ttl`, or as long as Azure allows. Concurrent callers share one request.
    async fn delegation_key(&self, key: &str, ttl: Duration) -> Result<Arc<DelegationKey>, ObjectError> {
        let mut kept = self.delegation.0.lock().await;
        let now = self.connection.clock.now().whole_seconds();
        let needed = now.plus(ttl.min(MAX_PRESIGN_TTL.saturating_sub(KEY_REUSE + 2 * SKEW)));
        if let Some(kept) = kept.as_ref().filter(|kept| kept.expires() >= needed) {
            return Ok(Arc::clone(kept));
        }
        let (start, expiry) = (now.minus(SKEW), needed.plus(KEY_REUSE));
        let body = format!(
            r#"<?xml version="1.0" encoding="utf-8"?><KeyInfo><Start>{start}</Start><Expiry>{expiry}</Expiry></KeyInfo>"#
        );
        let request = Request::new(Method::POST, "", key)
            .query("restype", "service")
            .query("comp", "userdelegationkey");
        let answer = self.call(&request.body(body.into())).await.map_err(|error| match error {
            ObjectError::Denied { key, reason } => {
                let reason =
                    format!("signing URLs needs the role Storage Blob Delegator on the account: {reason}");
                ObjectError::Denied { key, reason }
            }
            other => other,
        })?;
        Ok(Arc::clone(kept.insert(Arc::new(parse_xml(key, &answer.body)?))))
    }
}

#[boxed]
impl Container {
    pub(super) async fn download_url(
        &self,
        blob: &str,
        ttl: Duration,
        disposition: &str,
        content_type: &str,
    ) -> Result<Presigned, ObjectError> {
        // The signature has a field on each line.
        let content_type = if content_type.contains(char::is_control) { "" } else { content_type };
        let grant = Grant { permission: "r", disposition, content_type };
        let (url, expires_at) = self.signed_url(&self.account.public_url, blob, ttl, grant).await?;
        Ok(Presigned { url, method: "GET".to_owned(), headers: Vec::new(), expires_at })
    }

    pub(super) async fn upload_url(&self, blob: &str, ttl: Duration) -> Result<Presigned, ObjectError> {
        let grant = Grant { permission: "c", ..Grant::default() };
        let (url, expires_at) = self.signed_url(&self.account.public_url, blob, ttl, grant).await?;
        let headers = vec![("x-ms-blob-type".to_owned(), "BlockBlob".to_owned())];
        Ok(Presigned { url, method: "PUT".to_owned(), headers, expires_at })
    }

    pub(super) fn unsigned_url(&self, blob: &str) -> String {
        format!("{}/{}", self.account.url, encoded_path(&self.path(blob)))
    }

    /// Returns the URL by which the service reads a blob to copy a block. It is not stored, so it may have the server's own SAS.
    pub(super) async fn source_url(&self, blob: &str) -> Result<String, ObjectError> {
        let base = &self.account.url;
        if let AzureCredentials::Sas(sas) = &self.account.connection.config.credentials {
            return Ok(format!("{}?{}", self.unsigned_url(blob), sas.trim_start_matches('?')));
        }
        Ok(self.signed_url(base, blob, SOURCE_TTL, Grant { permission: "r", ..Grant::default() }).await?.0)
    }

    /// Returns the URL, and when it expires.
    async fn signed_url(
        &self,
        base: &str,
        blob: &str,
        ttl: Duration,
        grant: Grant<'_>,
    ) -> Result<(String, i64), ObjectError> {
        let (ttl, connection) = (Duration::from_secs(check_ttl(blob, ttl)?.into()), &self.account.connection);
        let now = connection.clock.now().whole_seconds();
        // An account with an expiration policy refuses a signature without a start. This one has passed on Azure's clock too.
        let mut starts = now.minus(SKEW);
        let mut expires = now.plus(ttl);
        let delegation;
        let (secret, signer) = match (&connection.account_key.0, &connection.config.credentials) {
            (Some(key), _) => (key.clone(), vec![("si", "")]),
            (None, AzureCredentials::Sas(_)) => return Err(cannot_sign(blob)),
            (None, _) => {
                delegation = self.account.delegation_key(blob, ttl).await?;
                starts = starts.max(delegation.starts());
                expires = expires.min(delegation.expires());
                let secret = STANDARD
                    .decode(&delegation.value)
                    .map_err(|_| malformed(blob, "a key is not in Base64"))?;
                (secret, delegation.fields().to_vec())
            }
        };
        let (path, start, expiry) = (self.path(blob), starts.to_string(), expires.to_string());
        let resource = format!("/blob/{}/{path}", self.account.name);
        // The fields in the order of their signature.
        let mut fields = vec![("sp", grant.permission), ("st", &start), ("se", &expiry), ("", &resource)];
        fields.extend(signer);
        let protocol = if base.starts_with("https:") { "https" } else { "" };
        fields.extend([
            ("sip", ""),
            ("spr", protocol),
            ("sv", SIGNED_VERSION),
            ("sr", "b"),
            ("snapshot", ""),
            ("ses", ""),
        ]);
        fields.extend([
            ("rscc", ""),
            ("rscd", grant.disposition),
            ("rsce", ""),
            ("rscl", ""),
            ("rsct", grant.content_type),
        ]);
        let text = fields.iter().map(|(_, value)| *value).collect::<Vec<_>>().join("\n");
        let signature =
            STANDARD.encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &secret), text.as_bytes()));
        fields.retain(|(name, value)| !name.is_empty() && !value.is_empty());
        fields.push(("sig", &signature));
        Ok((format!("{base}/{}?{}", encoded_path(&path), query_string(fields)), expires.seconds))
    }
}

fn cannot_sign(blob: &str) -> ObjectError {
    let rule = "this server has only a SAS for Azure, from which no URL for one blob can be made: move data through the S3 \
                gateway or the REST API, or give the server an account key or an identity";
    ObjectError::InvalidRequest { key: blob.to_owned(), rule: rule.to_owned() }
}
