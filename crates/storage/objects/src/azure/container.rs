//! A container as an [`ObjectStore`].

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Clock, Deletions, Random};
use bytes::Bytes;
use dashmap::DashMap;
use http::Method;

use super::account::{Account, Connection, Request};
use super::blob::check_name;
use super::write::Write;
use super::{AzureConfig, AzureCredentials, InvalidAzureConfig};
use crate::port::delete_each;
use crate::presign::disposition;
use crate::{
    Behaviour, BucketRetention, Buckets, ByteRange, Cloud, Leftover, ObjectError, ObjectMeta, ObjectStore,
    Page, PresignGetOptions, PresignPutOptions, Presigned, PutOptions, PutResult,
};

/// The containers that one set of credentials reaches. They share one connection pool.
#[derive(Debug)]
pub struct AzureContainers {
    connection: Arc<Connection>,
    accounts: DashMap<String, Arc<Account>>,
}

impl AzureContainers {
    /// Creates the clients. Sends no request.
    ///
    /// # Errors
    /// If the credentials or a URL are malformed.
    pub fn new(
        config: AzureConfig,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Result<Self, InvalidAzureConfig> {
        Ok(Self { connection: Arc::new(Connection::new(config, clock, random)?), accounts: DashMap::new() })
    }
}

fn host_and_container(bucket: &str) -> (&str, &str) {
    bucket.split_once('/').unwrap_or(("", bucket))
}

impl Buckets for AzureContainers {
    fn bucket(&self, name: &str) -> Arc<dyn ObjectStore> {
        let (host, name) = host_and_container(name);
        let account = self.accounts.entry(host.to_owned());
        let account = Arc::clone(&account.or_insert_with(|| Arc::new(Account::new(&self.connection, host))));
        Arc::new(Container { account, name: name.to_owned(), lacks_block_copies: Arc::default() })
    }

    fn cloud(&self) -> Cloud {
        Cloud::Azure
    }

    fn refusal(&self, name: &str) -> Option<String> {
        let (config, (host, _)) = (&self.connection.config, host_and_container(name));
        let domain = |host: &str| host.split_once('.').map(|(_, domain)| domain.to_owned());
        let reason = match config.credentials {
            _ if host == config.host => return None,
            AzureCredentials::Key(_) | AzureCredentials::Sas(_) => {
                "a key or a SAS is for one account; an identity can reach several"
            }
            _ if config.endpoint_url.is_some() => "--azure-endpoint is that of one account",
            _ if domain(host) != domain(&config.host) => "an identity is for one of Azure's clouds",
            _ => return None,
        };
        Some(format!("it is not at {}, as --storage is, and {reason}", config.host))
    }
}

#[derive(Debug, Clone)]
pub(super) struct Container {
    pub(super) account: Arc<Account>,
    pub(super) name: String,
    /// Set once the service has shown that it has no Put Block From URL, as Azurite does.
    pub(super) lacks_block_copies: Arc<AtomicBool>,
}

impl Container {
    /// Returns a request for a blob.
    pub(super) fn request<'a>(&self, method: Method, blob: &'a str) -> Request<'a> {
        Request::new(method, &self.path(blob), blob)
    }

    pub(super) fn path(&self, blob: &str) -> String {
        format!("{}/{blob}", self.name)
    }

    /// Returns 32 random hexadecimal digits.
    pub(super) fn new_id(&self) -> String {
        hex::encode(self.account.connection.random.bytes::<16>())
    }

    /// Deletes a blob with its snapshots. Also returns whether an attempt may still arrive.
    #[boxed]
    pub(super) async fn delete_blob(&self, blob: &str) -> (Result<(), ObjectError>, bool) {
        let plain = self.request(Method::DELETE, blob);
        // An account with a hierarchical namespace may refuse this header, so it is sent only where it is needed.
        let with_snapshots = self.request(Method::DELETE, blob).header("x-ms-delete-snapshots", "include");
        let deleted = match self.account.call(&plain).await {
            Err(ObjectError::InvalidRequest { rule, .. }) if rule.contains("SnapshotsPresent") => {
                self.account.call(&with_snapshots).await
            }
            deleted => deleted,
        };
        (unless_absent(deleted).map(drop), plain.is_unsettled() || with_snapshots.is_unsettled())
    }
}

/// Turns the error for an absent blob into `None`.
pub(super) fn unless_absent<T>(result: Result<T, ObjectError>) -> Result<Option<T>, ObjectError> {
    match result {
        Err(ObjectError::NotFound { .. }) => Ok(None),
        result => result.map(Some),
    }
}

#[boxed]
impl ObjectStore for Container {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        check_name(key)?;
        let write = Write::of(key, options.content_type);
        self.put_blob(&if options.if_absent { write.replacing(None, self.new_id()) } else { write }, body)
            .await
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        check_name(key)?;
        self.get_bytes(key, range).await
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        check_name(key)?;
        Ok(self.head_blob(key).await?.0)
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        check_name(key)?;
        self.delete_blob(key).await.0
    }

    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        delete_each(keys, |key| async move {
            let (deleted, is_unsettled) = match check_name(key) {
                Ok(()) => self.delete_blob(key).await,
                invalid => (invalid, false),
            };
            Deletions { failed: Vec::from_iter(deleted.err()), is_unsettled }
        })
        .await
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.visit(keys, true).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.visit(keys, false).await
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        self.held_keys(prefix).await
    }

    /// Versioning and object replication are settings of Azure's management API, which these credentials are not for.
    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        let replicas = self.account.connection.config.is_unreplicated.then(Vec::new);
        Ok(BucketRetention { keeps_versions: None, replicas })
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        self.page_after(prefix, after, limit).await
    }

    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        let listed = self.all_blobs(prefix, "metadata").await;
        let blobs = self.excuse_refusal_below_file(prefix, listed).await?;
        let objects = blobs.iter().filter(|blob| blob.is_object()).map(super::listing::Blob::meta);
        let mut objects = objects.collect::<Result<Vec<_>, _>>()?;
        objects.sort_unstable_by(|one, other| one.key.cmp(&other.key));
        Ok(objects)
    }

    /// A GET, unlike a HEAD, is answered with the reason for a refusal.
    async fn reach(&self) -> Result<(), ObjectError> {
        unless_absent(self.get_bytes(crate::port::ABSENT_KEY, None).await).map(drop)
    }

    async fn probe(&self, prefix: &str) -> Result<Behaviour, ObjectError> {
        let key = format!("{prefix}{}", self.new_id());
        self.put(&key, Bytes::new(), PutOptions::default()).await?;
        let again = self.put(&key, Bytes::new(), PutOptions::if_absent()).await;
        let keeps_versions = match self.delete(&key).await {
            // Soft deletion keeps data as versioning does.
            Ok(()) => self.held_keys(&key).await.is_ok_and(|held| !held.is_empty()),
            Err(error) => {
                tracing::warn!(%error, "cannot delete the empty object used to test conditional writes");
                false
            }
        };
        let ignores_conditions = match again {
            Err(ObjectError::AlreadyExists { .. }) => false,
            again => again.map(|_| true)?,
        };
        Ok(Behaviour { ignores_conditions, keeps_versions, needs_checksums: false })
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        check_name(key)?;
        let disposition = options.download_name.as_deref().map(disposition).unwrap_or_default();
        self.download_url(key, ttl, &disposition, &options.content_type.unwrap_or_default()).await
    }

    /// The URL only creates, whatever the options are. Its signature covers neither the type nor the length.
    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        check_name(key)?;
        let mut signed = self.upload_url(key, ttl).await?;
        signed.headers.extend(options.content_type.map(|kind| ("content-type".to_owned(), kind)));
        signed.headers.extend(options.if_absent.then(|| ("if-none-match".to_owned(), "*".to_owned())));
        Ok(signed)
    }
}
