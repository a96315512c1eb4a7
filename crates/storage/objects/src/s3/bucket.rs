//! A bucket of S3 as an [`ObjectStore`].

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aws_sdk_s3::Client;
use aws_sdk_s3::config::Region;
use aws_sdk_s3::operation::put_object::builders::PutObjectFluentBuilder;
use aws_sdk_s3::primitives::ByteStream as SdkStream;
use aws_sdk_s3::types::ServerSideEncryption;
use braid_boxed::boxed;
use braid_types::{Clock, Deletions, Random};
use bytes::Bytes;

use super::config::{S3Config, S3Encryption, S3Timeouts};
use super::erase::Visit;
use super::listing::{ListedPage, PageRequest, check_advance, following_token};
use super::regions::{Regions, Route};
use super::{directory_listing, request_error};
use crate::port::ABSENT_KEY;
use crate::presign::Presigner;
use crate::{
    Behaviour, BucketRetention, Buckets, ByteRange, Leftover, MAX_PAGE, ObjectError, ObjectMeta, ObjectStore,
    Page, PresignGetOptions, PresignPutOptions, Presigned, PutOptions, PutResult, Transport, check_key,
    is_directory_bucket,
};

/// The buckets of one S3 account, which share one connection pool.
#[derive(Debug)]
pub struct S3Buckets {
    regions: Arc<Regions>,
    encryption: Option<S3Encryption>,
    checksums: bool,
    is_aws: bool,
    transport: Transport,
    random: Arc<dyn Random>,
    timeouts: S3Timeouts,
}

impl S3Buckets {
    /// Creates the clients from `config`. Sends no request.
    #[must_use]
    pub fn new(config: &S3Config, clock: Arc<dyn Clock>, random: Arc<dyn Random>) -> Self {
        Self::in_regions(config, clock, random, config.endpoint_url.is_none())
    }

    pub(super) fn in_regions(
        config: &S3Config,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
        is_aws: bool,
    ) -> Self {
        let (regions, encryption) =
            (Arc::new(Regions::new(config, clock, is_aws)), config.encryption.clone());
        let (checksums, timeouts) = (config.sends_checksums(), config.timeouts);
        let has_tls = config.endpoint_url.as_deref().is_none_or(|url| url.starts_with("https:"));
        let transport = if has_tls { Transport::Tls } else { Transport::Plain };
        Self { regions, transport, encryption, checksums, is_aws, random, timeouts }
    }

    pub(crate) fn open(&self, name: &str) -> S3Bucket {
        let is_directory = is_directory_bucket(name);
        let route = is_directory.then(|| OnceLock::from(self.regions.to_directory(name)));
        S3Bucket {
            regions: Arc::clone(&self.regions),
            route: Arc::new(route.unwrap_or_default()),
            // A directory bucket encrypts all its objects the same way.
            encryption: self.encryption.clone().filter(|_| !is_directory),
            checksums: self.checksums,
            is_aws: self.is_aws,
            transport: self.transport,
            random: Arc::clone(&self.random),
            timeouts: self.timeouts,
            bucket: name.to_owned(),
            listing: is_directory.then(directory_listing::Kept::default),
        }
    }
}

impl Buckets for S3Buckets {
    fn bucket(&self, name: &str) -> Arc<dyn ObjectStore> {
        Arc::new(self.open(name))
    }
}

#[derive(Debug, Clone)]
pub(crate) struct S3Bucket {
    regions: Arc<Regions>,
    /// Set once the bucket's region is known.
    route: Arc<OnceLock<Route>>,
    encryption: Option<S3Encryption>,
    pub(super) checksums: bool,
    pub(super) is_aws: bool,
    pub(super) transport: Transport,
    pub(super) random: Arc<dyn Random>,
    pub(super) timeouts: S3Timeouts,
    pub(super) bucket: String,
    /// Set for a directory bucket.
    listing: Option<directory_listing::Kept>,
}

impl S3Bucket {
    pub(super) fn is_directory(&self) -> bool {
        self.listing.is_some()
    }

    /// Returns the route to the bucket. Until the region is known, each request looks it up concurrently
    /// instead of waiting for another's lookup.
    pub(super) async fn route(&self) -> &Route {
        if let Some(route) = self.route.get() {
            return route;
        }
        match self.regions.route_to(&self.bucket).await {
            Some(route) => self.route.get_or_init(|| route),
            None => self.regions.home(),
        }
    }

    pub(super) async fn client(&self) -> &Client {
        &self.route().await.client
    }

    pub(super) async fn presigner(&self) -> &Presigner {
        &self.route().await.presigner
    }

    pub(super) async fn put_request(
        &self,
        key: &str,
        body: SdkStream,
        content_type: Option<String>,
    ) -> PutObjectFluentBuilder {
        let request = self.client().await.put_object().bucket(&self.bucket).key(key).body(body);
        let (algorithm, kms_key) = self.encryption();
        let request = request.set_server_side_encryption(algorithm).set_ssekms_key_id(kms_key);
        request.set_content_type(content_type)
    }

    pub(super) fn encryption_headers(&self) -> [(&'static str, Option<&str>); 2] {
        S3Encryption::headers(self.encryption.as_ref())
    }

    /// Returns the encryption parameters for requests that create an object.
    pub(super) fn encryption(&self) -> (Option<ServerSideEncryption>, Option<String>) {
        let encryption = self.encryption.as_ref();
        (encryption.map(S3Encryption::algorithm), encryption.and_then(S3Encryption::key))
    }

    /// Returns the result of a write of an object. Some stores leave the entity tag out of their response.
    pub(super) async fn written(&self, key: &str, etag: Option<&str>) -> Result<PutResult, ObjectError> {
        let etag = bare(etag);
        if !etag.is_empty() {
            return Ok(PutResult { etag });
        }
        match Box::pin(self.head_object(key)).await {
            Ok(found) => tagged(key, Some(&found.etag)),
            Err(error) => Err(ObjectError::Unknown { key: key.to_owned(), reason: error.to_string() }),
        }
    }
}

/// Returns the result of a write, which must have an entity tag.
pub(super) fn tagged(key: &str, etag: Option<&str>) -> Result<PutResult, ObjectError> {
    let etag = bare(etag);
    if etag.is_empty() {
        let reason = "the store has accepted the data, but gives it no ETag".to_owned();
        return Err(ObjectError::Unknown { key: key.to_owned(), reason });
    }
    Ok(PutResult { etag })
}

#[boxed]
impl ObjectStore for S3Bucket {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        check_key(key)?;
        self.put_bytes(key, body, options).await
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        check_key(key)?;
        self.get_bytes(key, range).await
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        check_key(key)?;
        self.head_object(key).await
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        check_key(key)?;
        let delete = self.client().await.delete_object().bucket(&self.bucket).key(key).send().await;
        match delete.map_err(|error| request_error(key, error)) {
            Ok(_) | Err(ObjectError::NotFound { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        self.delete_in_batches(keys).await
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.visit(keys, Visit::Erase).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.visit(keys, Visit::Look).await
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        self.versioned_keys(prefix).await
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        self.read_retention().await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        if let Some(listing) = &self.listing {
            return listing.page(self, prefix, after, limit).await;
        }
        let mut token = None;
        loop {
            let request = PageRequest {
                prefix,
                // SeaweedFS leaves the prefix if it starts before it.
                after: after.filter(|after| *after >= prefix),
                // Asked for one key, MinIO ends the listing if the prefix is a key.
                limit: Some(limit.clamp(2, MAX_PAGE)),
                token: token.as_deref(),
            };
            let ListedPage { objects: mut items, is_truncated: more, next_token, .. } =
                self.read_page(request).await?;
            // SeaweedFS begins with that key in a versioned bucket.
            items.retain(|object| Some(object.key.as_str()) != after && object.key.starts_with(prefix));
            let more = more || items.len() > limit.max(1);
            items.truncate(limit.max(1));
            if !more || !items.is_empty() {
                let next = items.last().filter(|_| more).map(|last| last.key.clone());
                check_advance(prefix, after, next.as_deref())?;
                return Ok(Page { items, next });
            }
            // A page may be empty. S3 only guarantees that it says whether it is the last.
            token = Some(following_token(prefix, token.as_deref(), next_token)?);
        }
    }

    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        directory_listing::all(self, prefix).await
    }

    async fn reach(&self) -> Result<(), ObjectError> {
        if self.is_directory() {
            // HeadBucket would need different credentials from all other requests, and a HEAD response does
            // not say what is missing.
            return match self.get(ABSENT_KEY, None).await {
                Ok(_) | Err(ObjectError::NotFound { .. }) => Ok(()),
                Err(ObjectError::InvalidRequest { key, rule }) if rule.starts_with("NoSuchBucket") => {
                    let region = self.client().await.config().region().map_or("", Region::as_ref);
                    let rule = format!("there is no such directory bucket, or it is not in region {region}");
                    Err(ObjectError::InvalidRequest { key, rule })
                }
                Err(error) => Err(error),
            };
        }
        let head = self.client().await.head_bucket().bucket(&self.bucket).send().await;
        match head.map_err(|error| request_error(&self.bucket, error)) {
            Ok(_) => Ok(()),
            Err(ObjectError::NotFound { key }) => {
                Err(ObjectError::InvalidRequest { key, rule: "there is no such bucket".to_owned() })
            }
            Err(ObjectError::Denied { key, reason }) => {
                let reason =
                    format!("{reason}; the credentials are wrong, have expired, or lack s3:ListBucket");
                Err(ObjectError::Denied { key, reason })
            }
            Err(error) => Err(error),
        }
    }

    async fn probe(&self, prefix: &str) -> Result<Behaviour, ObjectError> {
        super::probe::probe(self, prefix).await
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.presigner().await.get(&self.bucket, key, ttl, options).await
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        self.presigner().await.put(&self.bucket, key, ttl, options).await
    }
}

pub(super) fn bare(etag: Option<&str>) -> String {
    etag.unwrap_or_default().trim_matches('"').to_owned()
}

pub(super) fn size(length: Option<i64>) -> u64 {
    length.and_then(|length| u64::try_from(length).ok()).unwrap_or_default()
}
