//! Presigned URLs, and signed requests.

mod signer;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use aws_credential_types::Credentials;
use aws_credential_types::provider::ProvideCredentials;
use aws_sdk_s3::Client;
use aws_sdk_s3::presigning::PresigningConfig;
use braid_types::Clock;
use dashmap::DashMap;
use http::HeaderValue;

use crate::port::check_ttl;
use crate::s3::{
    PAYER, S3Config, S3Credentials, S3Encryption, SESSION_TOKEN, SigningCredentials, client, encode_name,
    in_region, no_credentials, request_error,
};
use crate::{
    InternalKey, ObjectError, PartPlace, PresignGetOptions, PresignPutOptions, Presigned, check_key,
};
use signer::Signer;
pub(crate) use signer::{Payload, Unsigned};

/// The most buckets whose signers are cached.
const CACHED_SIGNERS: usize = 10_000;

/// A signed header that every HTTP client sends by itself.
const CONTENT_LENGTH: &str = "content-length";

/// Signs URLs without sending a request.
#[derive(Debug, Clone)]
pub(crate) struct Presigner {
    /// Resolves the endpoints of buckets.
    client: Client,
    signers: Arc<DashMap<String, Arc<Signer>>>,
    credentials: SigningCredentials,
    encryption: Option<S3Encryption>,
    requester_pays: bool,
    clock: Arc<dyn Clock>,
}

impl Presigner {
    /// Creates a presigner for S3, with the address that clients use.
    pub(crate) fn new(config: &S3Config, clock: Arc<dyn Clock>) -> Self {
        let url = config.public_url.as_deref().or(config.endpoint_url.as_deref());
        let credentials = SigningCredentials::new(config.credentials.clone(), Arc::clone(&clock));
        let (encryption, requester_pays) = (config.encryption.clone(), config.requester_pays);
        // A URL signed with a directory bucket's session would expire with the session.
        let settings = client(config, url).config().to_builder().disable_s3_express_session_auth(true);
        let client = Client::from_conf(settings.build());
        Self { client, signers: Arc::default(), credentials, encryption, requester_pays, clock }
    }

    /// Creates a presigner for the local store's endpoint at `public_url`.
    pub(crate) fn local(public_url: &str, key: &InternalKey, clock: Arc<dyn Clock>) -> Self {
        let credentials = S3Credentials {
            access_key_id: key.access_key_id.clone(),
            secret_access_key: key.secret.clone(),
            session_token: None,
        };
        let endpoint_url = Some(public_url.to_owned());
        Self::new(&S3Config { endpoint_url, ..S3Config::aws("us-east-1", credentials) }, clock)
    }

    /// Returns a presigner for another region.
    pub(crate) fn to(&self, region: &str) -> Self {
        Self { client: in_region(&self.client, region), signers: Arc::default(), ..self.clone() }
    }

    /// Returns a presigner for the endpoint that `client` sends to.
    pub(crate) fn of_client(&self, client: &Client) -> Self {
        Self { client: client.clone(), signers: Arc::default(), ..self.clone() }
    }

    /// Returns a presigner for a directory bucket, which supports neither per-object encryption nor requester
    /// pays.
    pub(crate) fn to_directory(&self) -> Self {
        Self { encryption: None, requester_pays: false, ..self.clone() }
    }

    pub(crate) async fn get(
        &self,
        bucket: &str,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        let disposition = options.download_name.as_deref().map(disposition);
        let mut parameters = vec![("x-id", "GetObject")];
        parameters.extend(disposition.as_deref().map(|value| ("response-content-disposition", value)));
        parameters.extend(options.content_type.as_deref().map(|value| ("response-content-type", value)));
        // The store's CRC is cheaper to compare than an MD5, and many objects have no MD5.
        parameters.push(("x-amz-checksum-mode", "ENABLED"));
        self.sign(bucket, Unsigned { method: "GET", key, parameters, headers: Vec::new() }, ttl).await
    }

    pub(crate) async fn put(
        &self,
        bucket: &str,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        let length = options.content_length.map(|length| signed_length(key, length)).transpose()?;
        let encryption = S3Encryption::headers(self.encryption.as_ref());
        let headers = [
            (CONTENT_LENGTH, length.as_deref()),
            ("content-type", options.content_type.as_deref()),
            ("if-none-match", options.if_absent.then_some("*")),
        ];
        let headers =
            headers.into_iter().chain(encryption).filter_map(|(name, value)| Some((name, value?))).collect();
        self.sign(
            bucket,
            Unsigned { method: "PUT", key, parameters: vec![("x-id", "PutObject")], headers },
            ttl,
        )
        .await
    }

    pub(crate) async fn part(
        &self,
        bucket: &str,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        part.check()?;
        let length = length.map(|length| signed_length(part.key, length)).transpose()?;
        let number = part.number.to_string();
        let parameters = vec![("x-id", "UploadPart"), ("partNumber", &number), ("uploadId", part.upload)];
        let headers = length.iter().map(|length| (CONTENT_LENGTH, length.as_str())).collect();
        self.sign(bucket, Unsigned { method: "PUT", key: part.key, parameters, headers }, ttl).await
    }

    async fn sign(
        &self,
        bucket: &str,
        mut request: Unsigned<'_>,
        ttl: Duration,
    ) -> Result<Presigned, ObjectError> {
        let key = request.key;
        check_key(key)?;
        let seconds = check_ttl(key, ttl)?;
        check_headers(&request)?;
        request.parameters.extend(self.requester_pays.then_some(PAYER));
        let now = self.clock.now().seconds;
        let (credentials, expires_at) = (self.credentials.until(now + i64::from(seconds)).await)
            .map_err(|error| no_credentials(key, &error))?;
        let signer = self.signer(bucket, key).await?;
        let headers = request.headers.iter().filter(|(name, _)| *name != CONTENT_LENGTH);
        Ok(Presigned {
            url: signer.sign(&request, &credentials, now, seconds),
            method: request.method.to_owned(),
            headers: headers.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect(),
            expires_at,
        })
    }

    /// Signs a request that this process sends at `now`, in seconds since 1970. A directory bucket's `session` takes the place
    /// of the account's credentials.
    pub(crate) async fn authorize(
        &self,
        bucket: &str,
        request: Unsigned<'_>,
        payload: &Payload,
        session: Option<&Credentials>,
        now: i64,
    ) -> Result<http::request::Builder, ObjectError> {
        check_headers(&request)?;
        let (token_header, credentials) = match session {
            Some(session) => (SESSION_TOKEN, Ok(session.clone())),
            None => ("x-amz-security-token", self.credentials.provide_credentials().await),
        };
        let credentials = credentials.map_err(|error| no_credentials(request.key, &error))?;
        let signer = self.signer(bucket, request.key).await?;
        let mut headers = request.headers;
        headers.extend(self.requester_pays.then_some(PAYER));
        headers.extend(credentials.session_token().map(|token| (token_header, token)));
        Ok(signer.authorize(&Unsigned { headers, ..request }, payload, &credentials, now))
    }

    async fn signer(&self, bucket: &str, key: &str) -> Result<Arc<Signer>, ObjectError> {
        match self.signers.get(bucket).map(|signer| Arc::clone(&signer)) {
            Some(signer) => Ok(signer),
            None => Box::pin(self.new_signer(bucket, key)).await,
        }
    }

    /// Lets the SDK sign one URL of a bucket, to learn the bucket's endpoint. Errors name `key`.
    async fn new_signer(&self, bucket: &str, key: &str) -> Result<Arc<Signer>, ObjectError> {
        const PROBE: &str = "probe";
        let anyone = aws_sdk_s3::Config::builder()
            .credentials_provider(Credentials::new(PROBE, PROBE, None, None, "braid"));
        let validity =
            PresigningConfig::expires_in(Duration::from_secs(1)).expect("a second is a valid lifetime");
        let request = self.client.get_object().bucket(bucket).key(PROBE).customize().config_override(anyone);
        let signed = request.presigned(validity).await.map_err(|error| request_error(key, error))?;
        let signer = Arc::new(Signer::like(signed.uri(), PROBE).ok_or_else(|| ObjectError::Unsupported {
            key: key.to_owned(),
            what: format!("presign URLs of bucket '{bucket}'"),
        })?);
        if self.signers.len() >= CACHED_SIGNERS {
            self.signers.clear();
        }
        self.signers.insert(bucket.to_owned(), Arc::clone(&signer));
        Ok(signer)
    }
}

fn check_headers(request: &Unsigned<'_>) -> Result<(), ObjectError> {
    let Some((name, _)) = request.headers.iter().find(|(_, value)| HeaderValue::from_str(value).is_err())
    else {
        return Ok(());
    };
    let rule = format!("the value of '{name}' has control characters");
    Err(ObjectError::InvalidRequest { key: request.key.to_owned(), rule })
}

fn signed_length(key: &str, length: u64) -> Result<String, ObjectError> {
    let rule = || format!("an object has at most {} bytes", i64::MAX);
    let length = i64::try_from(length)
        .map_err(|_| ObjectError::InvalidRequest { key: key.to_owned(), rule: rule() })?;
    Ok(length.to_string())
}

/// Returns a `Content-Disposition` that names the file (RFC 6266), both in ASCII for old browsers and in
/// full.
pub(crate) fn disposition(name: &str) -> String {
    let plain = |c: char| if c.is_ascii_graphic() && !"\"\\%/".contains(c) || c == ' ' { c } else { '_' };
    let ascii: String = name.chars().map(plain).collect();
    let full = encode_name(name).replace('*', "%2A").replace('/', "%2F");
    format!("attachment; filename=\"{ascii}\"; filename*=UTF-8''{full}")
}
