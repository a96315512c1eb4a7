//! Presigned URLs, signed by the SDK.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use aws_sdk_s3::Client;
use aws_sdk_s3::config::{Builder, RequestChecksumCalculation};
use aws_sdk_s3::presigning::{PresignedRequest, PresigningConfig};
use braid_types::Clock;

use crate::port::check_ttl;
use crate::s3::{
    Addition, S3Config, S3Credentials, S3Encryption, SigningCredentials, client, encode_name, in_region,
    no_credentials, request_error,
};
use crate::{
    InternalKey, ObjectError, PartPlace, PresignGetOptions, PresignPutOptions, Presigned, check_key,
};

/// Signs URLs without sending a request.
#[derive(Debug, Clone)]
pub(crate) struct Presigner {
    client: Client,
    credentials: SigningCredentials,
    encryption: Option<S3Encryption>,
    requester_pays: bool,
    is_for_directory: bool,
    clock: Arc<dyn Clock>,
}

/// The signer and validity period of a URL.
struct Validity {
    signer: Builder,
    config: PresigningConfig,
    expires_at: i64,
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
        Self { client, credentials, encryption, requester_pays, is_for_directory: false, clock }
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
        Self { client: in_region(&self.client, region), ..self.clone() }
    }

    /// Returns a presigner for a directory bucket, which supports neither per-object encryption nor requester
    /// pays.
    pub(crate) fn to_directory(&self) -> Self {
        Self { encryption: None, requester_pays: false, is_for_directory: true, ..self.clone() }
    }

    pub(crate) async fn get(
        &self,
        bucket: &str,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        let mut validity = self.validity(key, ttl).await?;
        if self.is_for_directory {
            // Entity tags are random there, so only the checksum can verify the data.
            validity.signer = validity.signer.interceptor(Addition::URL_WITH_CHECKSUM);
        }
        let disposition = options.download_name.as_deref().map(disposition);
        let request = self.client.get_object().bucket(bucket).key(key);
        let request = request.set_response_content_type(options.content_type);
        let request = request.set_response_content_disposition(disposition);
        let signed = request
            .customize()
            .config_override(validity.signer)
            .presigned(validity.config)
            .await
            .map_err(|error| request_error(key, error))?;
        Ok(presigned(&signed, validity.expires_at))
    }

    pub(crate) async fn put(
        &self,
        bucket: &str,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        let validity = self.validity(key, ttl).await?;
        let length = options.content_length.map(|length| signed_length(key, length)).transpose()?;
        let request = self.client.put_object().bucket(bucket).key(key).set_content_length(length);
        // A caller that requests no headers may be unable to send any.
        let takes_headers = options.if_absent || options.content_type.is_some();
        let encryption = self.encryption.as_ref().filter(|_| takes_headers);
        let request = request.set_server_side_encryption(encryption.map(S3Encryption::algorithm));
        let request = request.set_ssekms_key_id(encryption.and_then(S3Encryption::key));
        let request = request.set_content_type(options.content_type);
        let request = request.set_if_none_match(options.if_absent.then(|| "*".to_owned()));
        let signed = request
            .customize()
            .config_override(validity.signer)
            .presigned(validity.config)
            .await
            .map_err(|error| request_error(key, error))?;
        Ok(presigned(&signed, validity.expires_at))
    }

    pub(crate) async fn part(
        &self,
        bucket: &str,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        part.check()?;
        let validity = self.validity(part.key, ttl).await?;
        let length = length.map(|length| signed_length(part.key, length)).transpose()?;
        let request = self.client.upload_part().bucket(bucket).key(part.key).upload_id(part.upload);
        let request = request.part_number(part.number.into()).set_content_length(length);
        let signed = request
            .customize()
            .config_override(validity.signer)
            .presigned(validity.config)
            .await
            .map_err(|error| request_error(part.key, error))?;
        Ok(presigned(&signed, validity.expires_at))
    }

    async fn validity(&self, key: &str, ttl: Duration) -> Result<Validity, ObjectError> {
        check_key(key)?;
        let seconds = check_ttl(key, ttl)?;
        let now = self.clock.now().seconds;
        let since_1970 = u64::try_from(now).expect("the clock is after 1970");
        let config = PresigningConfig::builder()
            .start_time(UNIX_EPOCH + Duration::from_secs(since_1970))
            .expires_in(Duration::from_secs(seconds.into()))
            .build()
            .expect("the time to live was checked");
        let (credentials, expires_at) = (self.credentials.until(now + i64::from(seconds)).await)
            .map_err(|error| no_credentials(key, &error))?;
        // The signer never sees the uploaded content, so it cannot compute a checksum.
        let mut signer = aws_sdk_s3::Config::builder()
            .credentials_provider(credentials)
            .request_checksum_calculation(RequestChecksumCalculation::WhenRequired);
        if self.requester_pays {
            signer = signer.interceptor(Addition::URL_REQUESTER_PAYS);
        }
        Ok(Validity { signer, config, expires_at })
    }
}

fn signed_length(key: &str, length: u64) -> Result<i64, ObjectError> {
    let rule = || format!("an object has at most {} bytes", i64::MAX);
    i64::try_from(length).map_err(|_| ObjectError::InvalidRequest { key: key.to_owned(), rule: rule() })
}

fn presigned(signed: &PresignedRequest, expires_at: i64) -> Presigned {
    let by_itself = |name: &str| ["host", "content-length"].contains(&name.to_ascii_lowercase().as_str());
    let headers = signed.headers().filter(|(name, _)| !by_itself(name));
    Presigned {
        url: signed.uri().to_owned(),
        method: signed.method().to_owned(),
        headers: headers.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        expires_at,
    }
}

/// Returns a `Content-Disposition` that names the file (RFC 6266), both in ASCII for old browsers and in
/// full.
fn disposition(name: &str) -> String {
    let plain = |c: char| if c.is_ascii_graphic() && !"\"\\%/".contains(c) || c == ' ' { c } else { '_' };
    let ascii: String = name.chars().map(plain).collect();
    let full = encode_name(name).replace('*', "%2A").replace('/', "%2F");
    format!("attachment; filename=\"{ascii}\"; filename*=UTF-8''{full}")
}

#[cfg(test)]
mod tests {
    use super::disposition;

    #[test]
    fn a_download_name_cannot_break_out_of_its_header() {
        let header = disposition("a \"b\"\r\n€.txt");
        assert_eq!(
            header,
            "attachment; filename=\"a _b____.txt\"; filename*=UTF-8''a%20%22b%22%0D%0A%E2%82%AC.txt"
        );
    }
}
