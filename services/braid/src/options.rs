//! Options that several commands share.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, bail};
use braid_auth::MasterKey;
use braid_kv_postgres::PostgresSettings;
use braid_kv_tikv::TikvSettings;
use braid_objects::{
    ConfiguredEndpoints, Durability, FastCopies, InvalidStorageUri, LOCAL_BUCKET, S3Config, S3Encryption,
    StorageUri, is_directory_bucket,
};
use braid_tls::{Clients, Protocol, ServerTls};
use braid_types::text_file::to_utf8;
use braid_types::{parse_duration_in, parse_switch};
use clap::{Args, ValueEnum};

use crate::azure_options::AzureOptions;
use crate::kv_uri::KvUri;
use crate::storage::StorageConfig;
use crate::tls_options::load;
use crate::values::{domain, listed_host, switch, url, url_without_path};

/// Variable that holds the master key itself, as an alternative to a file.
const MASTER_KEY_ENV: &str = "BRAID_MASTER_KEY";

/// Listen addresses of a server.
#[derive(Debug, Args)]
pub(crate) struct Listen {
    /// Address of the gRPC API
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8001", env = "BRAID_GRPC")]
    pub(crate) grpc: SocketAddr,

    /// Address of the HTTP port: health checks and metrics; for `braid up` also REST, S3, WebHDFS, Iceberg, the web UI, and data that it stores
    /// in its data folder
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8000", env = "BRAID_HTTP")]
    pub(crate) http: SocketAddr,

    /// PEM file with the certificate chain of the gRPC port; without it, connections are not encrypted
    #[arg(long, value_name = "FILE", env = "BRAID_TLS_CERT", requires = "tls_key")]
    tls_cert: Option<PathBuf>,

    /// PEM file with the certificate's private key
    #[arg(long, value_name = "FILE", env = "BRAID_TLS_KEY", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
}

impl Listen {
    /// Loads the certificate of the gRPC port.
    pub(crate) fn tls(&self, clients: &Clients) -> anyhow::Result<Option<ServerTls>> {
        load(self.tls_cert.as_deref(), self.tls_key.as_deref(), clients, Protocol::Grpc)
    }
}

/// Options of the gateway.
#[derive(Debug, Args)]
pub(crate) struct GatewayOptions {
    /// URL, without a path, at which clients reach the HTTP port through a proxy or a forwarded port. Braid uses it in presigned
    /// URLs of the data folder. Clients of that proxy also get it in redirects, and as Iceberg's S3 endpoint
    #[arg(long, value_name = "URL", env = "BRAID_PUBLIC_URL", value_parser = url_without_path)]
    pub(crate) public_url: Option<String>,

    /// Domain of the S3 API, such as s3.lake.example, for clients that put the bucket into the host name
    /// (REPOSITORY.DOMAIN)
    #[arg(long, value_name = "DOMAIN", env = "BRAID_S3_DOMAIN", value_parser = domain)]
    pub(crate) s3_domain: Option<String>,
}

/// Options for the key that encrypts stored secrets.
#[derive(Debug, Default, Args)]
pub(crate) struct MasterKeyOptions {
    /// File with the installation's master key: 64 hexadecimal digits, the same for all nodes. `openssl rand -hex 32`
    /// creates one; during a rotation, the file has one key a line. Alternatively, set BRAID_MASTER_KEY to the digits
    #[arg(long, value_name = "FILE", env = "BRAID_MASTER_KEY_FILE")]
    master_key_file: Option<PathBuf>,
}

impl MasterKeyOptions {
    /// Returns the master key, if one was given.
    pub(crate) fn given(&self) -> anyhow::Result<Option<MasterKey>> {
        let variable = std::env::var_os(MASTER_KEY_ENV).filter(|text| !text.is_empty());
        if let Some(file) = &self.master_key_file {
            if variable.is_some() {
                tracing::warn!("{MASTER_KEY_ENV} has no effect with --master-key-file");
            }
            let content = std::fs::read(file)
                .with_context(|| format!("cannot read the master key file '{}'", file.display()))?;
            let text = String::from_utf8_lossy(&to_utf8(content)).into_owned();
            let key = text
                .parse()
                .with_context(|| format!("'{}' does not contain a valid master key", file.display()))?;
            return Ok(Some(key));
        }
        let key = variable.map(|text| text.to_string_lossy().parse::<MasterKey>()).transpose();
        key.with_context(|| format!("{MASTER_KEY_ENV} does not contain a valid master key"))
    }

    /// Returns the master key, which is required: a cluster has no other source for it.
    pub(crate) fn required(&self) -> anyhow::Result<MasterKey> {
        let given = self.given()?;
        given.with_context(|| {
            format!(
                "a cluster needs the installation's master key: give --master-key-file or {MASTER_KEY_ENV}"
            )
        })
    }
}

/// Options of a key-value store that several servers share.
#[derive(Debug, Args)]
pub(crate) struct ClusterOptions {
    /// How long the key-value store keeps old versions of its records: a number of hours, or a duration such as 7d. In TiKV, this
    /// applies to the whole cluster. Use 'off' if another program deletes old versions there; Braid detects TiDB by itself
    /// [default: 24 in TiKV, 20 minutes in PostgreSQL]
    #[arg(long, value_name = "HOURS|off", env = "BRAID_MVCC_RETENTION", value_parser = retention)]
    mvcc_retention: Option<Retention>,
}

/// Allowed destinations of webhooks.
#[derive(Debug, Args)]
pub(crate) struct WebhookOptions {
    /// Hosts that webhooks and hooks may reach, as in their URLs; none by default
    #[arg(long, value_name = "HOST[:PORT],…", env = "BRAID_WEBHOOK_HOSTS", value_delimiter = ',',
          value_parser = listed_host)]
    pub(crate) webhook_hosts: Vec<String>,
}

/// The workers that cache committed trees for the nodes.
#[derive(Debug, Args)]
pub(crate) struct WorkerOptions {
    /// Workers of the cluster, the same for all nodes: HOST:PORT,HOST:PORT… Without any, each node reads from the storage
    #[arg(long, value_name = "ADDRS", env = "BRAID_WORKERS", value_delimiter = ',')]
    pub(crate) workers: Vec<String>,

    #[command(flatten)]
    pub(crate) cluster: RingOptions,
}

/// Options for discovering workers.
#[derive(Debug, Args)]
pub(crate) struct RingOptions {
    /// Coordinators of the cluster, which know its workers: HOST:PORT,HOST:PORT…
    #[arg(long, value_name = "ADDRS", env = "BRAID_COORDINATORS", value_delimiter = ',')]
    pub(crate) coordinators: Vec<String>,

    /// Zone that this process runs in, such as eu-north-1a: nodes ask workers of their own zone first
    #[arg(long, value_name = "ZONE", env = "BRAID_ZONE")]
    pub(crate) zone: Option<String>,
}

/// Returns the addresses of a list, skipping empty ones, such as that of an empty variable.
pub(crate) fn listed(addresses: &[String]) -> Vec<String> {
    addresses.iter().map(|address| address.trim().to_owned()).filter(|address| !address.is_empty()).collect()
}

/// Returns the advertised address of a server that listens at `grpc`.
pub(crate) fn advertised(given: Option<&str>, grpc: SocketAddr) -> anyhow::Result<String> {
    match given {
        Some(address) => Ok(address.to_owned()),
        None if grpc.ip().is_unspecified() => {
            bail!("others cannot reach this server at {grpc}: give its address with --advertise HOST:PORT")
        }
        None => Ok(grpc.to_string()),
    }
}

/// Hours to keep old values; `None`: garbage collection is off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Retention(Option<u64>);

/// Longest retention, in hours.
const MAX_RETENTION: u64 = 24 * 365;

fn retention(text: &str) -> Result<Retention, String> {
    match parse_duration_in(text, Duration::from_secs(3600)) {
        Some(hours) if (1..=MAX_RETENTION).contains(&hours) => Ok(Retention(Some(hours))),
        None if parse_switch(text) == Some(false) => Ok(Retention(None)),
        _ => Err(format!("expected 1 to {MAX_RETENTION} hours, or 'off'")),
    }
}

impl ClusterOptions {
    /// Returns how long a cluster keeps old versions; `None` leaves garbage collection to another process.
    pub(crate) fn retention(&self, kv: Option<&KvUri>) -> anyhow::Result<Option<Duration>> {
        Ok(match (self.mvcc_retention, kv) {
            (Some(Retention(None)), Some(KvUri::Postgres(_))) => {
                anyhow::bail!(
                    "--mvcc-retention cannot be 'off' with PostgreSQL, where only Braid removes its old versions"
                )
            }
            (Some(Retention(hours)), _) => hours.map(|hours| Duration::from_secs(3600 * hours)),
            (None, Some(KvUri::Postgres(_))) => Some(PostgresSettings::default().retention),
            (None, _) => TikvSettings::default().retention,
        })
    }

    /// Returns whether the options are those that hold by default.
    pub(crate) fn are_default(&self) -> bool {
        self.mvcc_retention.is_none_or(|given| given == Retention(Some(24)))
    }
}

/// Options for connecting to S3, and with them those for Azure.
#[derive(Debug, Args)]
pub(crate) struct S3Options {
    /// S3 endpoint, if it is not AWS, such as http://127.0.0.1:9000
    #[arg(long, value_name = "URL", env = "BRAID_S3_ENDPOINT", requires = "storage", value_parser = url)]
    s3_endpoint: Option<String>,

    /// S3 endpoint as clients reach it, if it differs
    #[arg(long, value_name = "URL", env = "BRAID_S3_PUBLIC_URL", requires = "storage", value_parser = url)]
    s3_public_url: Option<String>,

    /// S3 region [default: that of the AWS profile or instance, else us-east-1]
    #[arg(long, value_name = "REGION", env = "AWS_REGION")]
    s3_region: Option<String>,

    /// Where the bucket's name is in URLs [default: path with --s3-endpoint, else host]
    #[arg(long, value_name = "PLACE", env = "BRAID_S3_ADDRESSING", requires = "storage")]
    s3_addressing: Option<Addressing>,

    /// Encrypt objects with S3's own keys (AES256) or with a KMS key, instead of the bucket's default
    #[arg(long, value_name = "ALGORITHM", env = "BRAID_S3_ENCRYPTION", requires = "storage")]
    s3_encryption: Option<Algorithm>,

    /// Id or ARN of the KMS key to encrypt with [default: the account's key for S3]
    #[arg(long, value_name = "KEY", env = "BRAID_S3_KMS_KEY", requires = "s3_encryption")]
    s3_kms_key: Option<String>,

    /// When data is sent with a checksum [default: always, but with --s3-endpoint only if the store computes one]
    #[arg(long, value_name = "WHEN", env = "BRAID_S3_CHECKSUMS", requires = "storage")]
    s3_checksums: Option<Checksums>,

    /// Pay for requests to buckets whose owners demand it, as imports from public data sets may need
    #[arg(long, env = "BRAID_S3_REQUESTER_PAYS", value_parser = switch)]
    s3_requester_pays: bool,

    /// Maximum number of concurrent requests to S3, for each region and each directory bucket; others wait
    #[arg(long, value_name = "N", env = "BRAID_S3_CONCURRENCY", requires = "storage", default_value_t = 256,
          value_parser = clap::value_parser!(u16).range(1..))]
    s3_concurrency: u16,

    /// Directory bucket of S3 Express One Zone for a copy of committed trees, from which they are read:
    /// s3://NAME--ZONE--x-s3/PREFIX
    #[arg(long, value_name = "URI", env = "BRAID_EXPRESS_STORAGE", requires = "storage", value_parser = directory)]
    express_storage: Option<StorageUri>,

    /// Directory bucket of S3 Express One Zone for the data of new uploads, which is lost if the zone is lost:
    /// s3://NAME--ZONE--x-s3/PREFIX
    #[arg(long, value_name = "URI", env = "BRAID_EXPRESS_DATA", requires = "storage", value_parser = directory)]
    express_data: Option<StorageUri>,

    /// When a commit is acknowledged: once its data is durable, or as soon as it is in --express-storage
    #[arg(
        long,
        value_name = "WHEN",
        env = "BRAID_DURABILITY",
        requires = "express_storage",
        default_value = "durable"
    )]
    durability: Acknowledged,

    #[command(flatten)]
    azure: AzureOptions,
}

/// The point at which a commit is acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Acknowledged {
    /// When its data is in --storage
    Durable,
    /// When its data is in --express-storage. The copy to --storage follows within seconds; if the zone is
    /// lost before then, so is the data
    Express,
}

fn directory(text: &str) -> Result<StorageUri, String> {
    let uri: StorageUri = text.parse().map_err(|error: InvalidStorageUri| error.to_string())?;
    if is_directory_bucket(uri.bucket()) {
        return Ok(uri);
    }
    Err(format!("'{}' is not a directory bucket: the name must end in --ZONE--x-s3", uri.bucket()))
}

/// Position of the bucket's name in URLs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Addressing {
    /// HOST/BUCKET/KEY
    Path,
    /// BUCKET.HOST/KEY
    Host,
}

/// Encryption algorithms, by their S3 names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Algorithm {
    /// S3's own keys
    #[value(name = "AES256")]
    Aes256,
    /// A key of the key management service
    #[value(name = "aws:kms")]
    Kms,
}

/// Policy for sending checksums with data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Checksums {
    /// With every upload that a server makes; buckets with a default retention need it
    Always,
    /// Only where S3 demands it: some other stores refuse newer checksums
    Required,
}

impl S3Options {
    fn encryption(&self) -> anyhow::Result<Option<S3Encryption>> {
        let key = self.s3_kms_key.clone();
        Ok(match self.s3_encryption {
            None => None,
            Some(Algorithm::Kms) => Some(S3Encryption::Kms { key }),
            Some(Algorithm::Aes256) if key.is_none() => Some(S3Encryption::Aes256),
            Some(Algorithm::Aes256) => bail!("--s3-kms-key needs --s3-encryption aws:kms"),
        })
    }

    /// Returns the first given option that is only for S3. The region is left out, since its variable serves other programs too.
    fn first_given(&self) -> Option<&'static str> {
        let options = [
            ("--s3-endpoint", self.s3_endpoint.is_some()),
            ("--s3-public-url", self.s3_public_url.is_some()),
            ("--s3-addressing", self.s3_addressing.is_some()),
            ("--s3-encryption", self.s3_encryption.is_some()),
            ("--s3-checksums", self.s3_checksums.is_some()),
            ("--s3-requester-pays", self.s3_requester_pays),
            ("--s3-concurrency", self.s3_concurrency != 256),
            ("--express-storage", self.express_storage.is_some()),
            ("--express-data", self.express_data.is_some()),
        ];
        options.into_iter().find_map(|(option, is_given)| is_given.then_some(option))
    }

    /// Returns the storage configuration for `uri`.
    pub(crate) async fn storage(&self, uri: &StorageUri) -> anyhow::Result<StorageConfig> {
        if let Some(option) =
            if uri.account_host().is_some() { self.first_given() } else { self.azure.first_given() }
        {
            bail!("{option} does not apply to storage '{uri}', which is in {}", uri.cloud());
        }
        if let Some(host) = uri.account_host() {
            return StorageConfig::in_azure(uri.clone(), self.azure.config(host)?);
        }
        if uri.bucket() == LOCAL_BUCKET && self.s3_endpoint.is_none() {
            bail!("storage '{uri}' is in the bucket of `braid store`: give its URL with --s3-endpoint");
        }
        // That endpoint is often meant for clients, and is then Braid's own gateway, so it is no default for the storage.
        if self.s3_endpoint.is_none()
            && let Some(url) = ConfiguredEndpoints::read().await.s3
        {
            bail!(
                "storage '{uri}' would be in AWS, but AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3 or the AWS profile names another \
                 endpoint: add `--s3-endpoint {url}` if the bucket is there, or set AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true \
                 if it is in AWS"
            );
        }
        let found = S3Config::from_environment(self.s3_region.clone(), self.s3_endpoint.clone()).await;
        let found = found.with_context(|| {
            format!(
                "storage '{uri}' needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, choose a profile with \
                 AWS_PROFILE, or give this machine or container a role"
            )
        })?;
        let config = S3Config {
            public_url: self.s3_public_url.clone(),
            path_style: self.s3_addressing.map(|place| place == Addressing::Path),
            checksums: self.s3_checksums.map(|when| when == Checksums::Always),
            encryption: self.encryption()?,
            requester_pays: self.s3_requester_pays,
            concurrency: self.s3_concurrency.into(),
            ..found
        };
        let durability =
            if self.durability == Acknowledged::Express { Durability::Express } else { Durability::Durable };
        let express = self.express_storage.clone().map(|storage| FastCopies { storage, durability });
        Ok(StorageConfig::S3 {
            default_prefix: uri.clone(),
            config: Box::new(config),
            express,
            express_data: self.express_data.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Server {
        #[arg(long)]
        storage: Option<String>,
        #[command(flatten)]
        s3: S3Options,
    }

    fn encryption(line: &str) -> anyhow::Result<Option<S3Encryption>> {
        let server = Server::try_parse_from(format!("server --storage s3://lake {line}").trim().split(' '))?;
        assert!(server.storage.is_some());
        server.s3.encryption()
    }

    #[test]
    fn an_empty_address_names_nobody() {
        let list = |text: &str| listed(&text.split(',').map(str::to_owned).collect::<Vec<_>>());
        assert!(list("").is_empty());
        assert_eq!(list("a:1, b:1,"), ["a:1", "b:1"]);
    }

    #[test]
    fn a_retention_is_whole_hours_or_off() {
        assert_eq!(["48", "48h", "2d"].map(retention), [const { Ok(Retention(Some(48))) }; 3]);
        assert_eq!(["off", "false"].map(retention), [const { Ok(Retention(None)) }; 2]);
        assert!(["0", "on", "90m", "366d"].into_iter().all(|text| retention(text).is_err()));
    }

    #[test]
    fn a_kms_key_goes_with_kms_only() {
        assert_eq!(encryption("").unwrap(), None);
        assert_eq!(encryption("--s3-encryption AES256").unwrap(), Some(S3Encryption::Aes256));
        let key = |key: Option<&str>| Some(S3Encryption::Kms { key: key.map(str::to_owned) });
        assert_eq!(encryption("--s3-encryption aws:kms").unwrap(), key(None));
        assert_eq!(encryption("--s3-encryption aws:kms --s3-kms-key k").unwrap(), key(Some("k")));
        for refused in ["--s3-kms-key k", "--s3-encryption AES256 --s3-kms-key k"] {
            assert!(encryption(refused).is_err(), "{refused}");
        }
    }
}
