//! The S3 client of scripts. It signs only with the key that a script gives, and sends only through the [`Host`].

use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SigningSettings, UriPathNormalizationMode,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_retry::retry;
use braid_types::Time;
use bytes::Bytes;
use md5::{Digest, Md5};
use percent_encoding::percent_decode_str;
use quick_xml::escape::escape;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::aws::{Account, ERROR_BYTES, RETRIES, is_busy, is_name};
use crate::host::{Host, Request, Response};
use crate::http::header;
use crate::web::segment;

/// A bucket, as one account reaches it.
pub(crate) struct Bucket<'a> {
    pub(crate) host: &'a dyn Host,
    pub(crate) account: Account,
    pub(crate) name: String,
}

impl Bucket<'_> {
    /// Returns `None` if the object does not exist.
    pub(crate) async fn get(&self, key: &str) -> Result<Option<Response>, String> {
        let response = self.send(&Call::new("GET", Some(key), &[])).await?;
        if response.status == 200 {
            return Ok(Some(response));
        }
        match refusal(response).await? {
            (code, _) if code == "NoSuchKey" => Ok(None),
            (_, message) => Err(message),
        }
    }

    pub(crate) async fn put(&self, key: &str, body: Bytes) -> Result<(), String> {
        self.succeed(Call { body, ..Call::new("PUT", Some(key), &[]) }).await.map(drop)
    }

    pub(crate) async fn delete(&self, key: &str) -> Result<(), String> {
        self.succeed(Call::new("DELETE", Some(key), &[])).await.map(drop)
    }

    /// Returns one page. An empty argument is left out.
    pub(crate) async fn list(&self, prefix: &str, token: &str, delimiter: &str) -> Result<Listing, String> {
        let mut query = vec![("prefix", prefix), ("continuation-token", token), ("delimiter", delimiter)];
        query.retain(|(_, value)| !value.is_empty());
        query.extend([("list-type", "2"), ("encoding-type", "url")]);
        self.document(Call::new("GET", None, &query)).await.map(Listing::decoded)
    }

    /// Deletes all objects whose keys begin with `prefix`, a page at a time.
    pub(crate) async fn delete_all(&self, prefix: &str) -> Result<(), String> {
        let mut token = String::new();
        loop {
            let page = self.list(prefix, &token, "").await?;
            if !page.contents.is_empty() {
                let body = deletion(&page.contents).into();
                let deleted: Deleted =
                    self.document(Call { body, ..Call::new("POST", None, &[("delete", "")]) }).await?;
                if let Some(Fault { key, code, message }) = deleted.first_fault() {
                    return Err(format!("S3 has not deleted '{key}': {code}: {message}"));
                }
            }
            if !page.is_truncated {
                return Ok(());
            }
            token = page.next_continuation_token;
        }
    }

    /// Returns the id of a new multipart upload.
    pub(crate) async fn begin_upload(&self, key: &str) -> Result<String, String> {
        let begun: Begun = self.document(Call::new("POST", Some(key), &[("uploads", "")])).await?;
        Ok(begun.upload_id)
    }

    /// Returns the part's entity tag.
    pub(crate) async fn put_part(
        &self,
        key: &str,
        upload: &str,
        number: &str,
        body: Bytes,
    ) -> Result<String, String> {
        let query = [("partNumber", number), ("uploadId", upload)];
        let response = self.succeed(Call { body, ..Call::new("PUT", Some(key), &query) }).await?;
        Ok(header(&response.headers, "etag").ok_or("S3's answer has no ETag")?.to_owned())
    }

    pub(crate) async fn complete_upload(
        &self,
        key: &str,
        upload: &str,
        tags: &[String],
    ) -> Result<(), String> {
        let (query, body) = ([("uploadId", upload)], completion(tags).into());
        // S3 can report a failure after it has sent the status 200.
        let Fault { code, message, .. } =
            self.document(Call { body, ..Call::new("POST", Some(key), &query) }).await?;
        if code.is_empty() { Ok(()) } else { Err(format!("S3 answered {code}: {message}")) }
    }

    pub(crate) async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), String> {
        self.succeed(Call::new("DELETE", Some(key), &[("uploadId", upload)])).await.map(drop)
    }

    async fn document<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<T, String> {
        parse(&self.succeed(call).await?.start_of_body(usize::MAX).await?)
    }

    async fn succeed(&self, call: Call<'_>) -> Result<Response, String> {
        let response = self.send(&call).await?;
        if (200..300).contains(&response.status) { Ok(response) } else { Err(refusal(response).await?.1) }
    }

    /// Repeats a request that gets no answer, or one that asks for a retry.
    async fn send(&self, call: &Call<'_>) -> Result<Response, String> {
        let request = call.sign(&self.account, &self.name, self.host.clock().now())?;
        let is_transient = |result: &Result<Response, String>| {
            result.as_ref().ok().is_none_or(|response| is_busy(response.status))
        };
        retry(RETRIES, self.host.random(), is_transient, || self.host.send(request.clone())).await
    }
}

/// Returns the code of an error, and a sentence about it.
async fn refusal(mut response: Response) -> Result<(String, String), String> {
    let Fault { code, message, .. } = parse(&response.start_of_body(ERROR_BYTES).await?).unwrap_or_default();
    let cause = if code.is_empty() { response.reason } else { format!("{code}: {message}") };
    let region = header(&response.headers, "x-amz-bucket-region")
        .map(|region| format!(" (the bucket is in {region})"));
    Ok((code, format!("S3 answered {} {cause}{}", response.status, region.unwrap_or_default())))
}

// Where a request to S3 goes, and how it is signed.

/// A request before it is signed.
struct Call<'a> {
    method: &'a str,
    /// `None` for the bucket itself.
    key: Option<&'a str>,
    query: &'a [(&'a str, &'a str)],
    body: Bytes,
}

impl<'a> Call<'a> {
    fn new(method: &'a str, key: Option<&'a str>, query: &'a [(&'a str, &'a str)]) -> Self {
        Self { method, key, query, body: Bytes::new() }
    }

    fn sign(&self, account: &Account, bucket: &str, now: Time) -> Result<Request, String> {
        let (url, mut headers) = (self.url(account, bucket)?, Vec::new());
        if matches!(self.method, "PUT" | "POST") {
            headers.push(("content-length".to_owned(), self.body.len().to_string()));
            headers.push(("content-md5".to_owned(), STANDARD.encode(Md5::digest(&self.body))));
        }
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        let request = Request { method: self.method.to_owned(), url, headers, body: self.body.clone() };
        account.sign(request, "s3", settings, now)
    }

    fn url(&self, account: &Account, bucket: &str) -> Result<String, String> {
        let mut url = url_of_bucket(account, bucket)?;
        if let Some(key) = self.key {
            // Such a URL would name the bucket, or another object.
            if key.is_empty() || key.split('/').any(|part| matches!(part, "." | "..")) {
                return Err("a key cannot be empty, or have '.' or '..' between its slashes".to_owned());
            }
            url.extend(key.split('/').map(|part| format!("/{}", segment(part))));
        }
        for (index, (name, value)) in self.query.iter().enumerate() {
            url += &format!("{}{name}={}", if index == 0 { '?' } else { '&' }, segment(value));
        }
        Ok(url)
    }
}

fn url_of_bucket(account: &Account, bucket: &str) -> Result<String, String> {
    if !is_name(bucket, b"-_.") {
        return Err(format!("'{bucket}' is not the name of a bucket"));
    }
    let aws = account.host_at_aws("s3");
    let is_host_name = is_name(bucket, b"-") && !bucket.bytes().any(|byte| byte.is_ascii_uppercase());
    Ok(match account.endpoint() {
        Some(endpoint) => format!("{endpoint}/{bucket}"),
        None if is_host_name => format!("https://{bucket}.{aws}"),
        None => format!("https://{aws}/{bucket}"),
    })
}

// The documents of S3's protocol.

/// A page of `ListObjectsV2`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Listing {
    pub(crate) is_truncated: bool,
    #[serde(default)]
    pub(crate) next_continuation_token: String,
    #[serde(default)]
    pub(crate) contents: Vec<Object>,
    #[serde(default)]
    pub(crate) common_prefixes: Vec<CommonPrefix>,
    #[serde(default)]
    encoding_type: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Object {
    pub(crate) key: String,
    #[serde(default)]
    pub(crate) e_tag: String,
    pub(crate) size: u64,
    pub(crate) last_modified: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CommonPrefix {
    pub(crate) prefix: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Fault {
    key: String,
    code: String,
    message: String,
}

/// The answer to `DeleteObjects`: the errors of single keys, or one of the whole request.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Deleted {
    error: Vec<Fault>,
    code: Option<String>,
    message: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Begun {
    upload_id: String,
}

impl Listing {
    /// Decodes the keys, if the store has encoded them.
    fn decoded(mut self) -> Self {
        if self.encoding_type == "url" {
            let keys = self.contents.iter_mut().map(|object| &mut object.key);
            for key in keys.chain(self.common_prefixes.iter_mut().map(|common| &mut common.prefix)) {
                *key = percent_decode_str(&key.replace('+', " ")).decode_utf8_lossy().into_owned();
            }
        }
        self
    }
}

impl Deleted {
    fn first_fault(self) -> Option<Fault> {
        let of_all = self.code.map(|code| Fault { key: "*".to_owned(), code, message: self.message });
        of_all.or(self.error.into_iter().next())
    }
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, String> {
    quick_xml::de::from_str(String::from_utf8_lossy(body).trim_start())
        .map_err(|error| format!("the endpoint's answer is not one of S3: {error}"))
}

fn deletion(objects: &[Object]) -> String {
    // A parser would turn a carriage return into a line feed.
    let element = |object: &Object| {
        format!("<Object><Key>{}</Key></Object>", escape(&object.key).replace('\r', "&#13;"))
    };
    format!("<Delete><Quiet>true</Quiet>{}</Delete>", String::from_iter(objects.iter().map(element)))
}

fn completion(tags: &[String]) -> String {
    let parts = (1..).zip(tags).map(|(number, tag)| {
        format!("<Part><PartNumber>{number}</PartNumber><ETag>{}</ETag></Part>", escape(tag))
    });
    format!("<CompleteMultipartUpload>{}</CompleteMultipartUpload>", String::from_iter(parts))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(endpoint: Option<&str>, bucket: &str, key: &str) -> Result<String, String> {
        let account = Account::new("id", "secret", Some("eu-west-1"), endpoint)?;
        Call::new("GET", Some(key), &[]).url(&account, bucket)
    }

    #[test]
    fn a_bucket_has_a_host_of_its_own_only_at_aws() {
        assert_eq!(url(None, "b", "a=1/ ?").unwrap(), "https://b.s3.eu-west-1.amazonaws.com/a%3D1/%20%3F");
        assert_eq!(url(None, "b.c", "k").unwrap(), "https://s3.eu-west-1.amazonaws.com/b.c/k");
        assert_eq!(url(Some("https://S3.test:443/x/"), "b", "/k").unwrap(), "https://s3.test/x/b//k");
    }

    #[test]
    fn no_argument_changes_what_another_one_names() {
        for (bucket, key) in
            [("b", ""), ("b", "a/../k"), ("b", "."), ("..", "k"), ("b.test/", "k"), ("", "k")]
        {
            assert!(url(None, bucket, key).is_err(), "{bucket} {key}");
        }
        for endpoint in ["s3.test:9000", "http://a:b@s3.test", "http://s3.test/?"] {
            assert!(url(Some(endpoint), "b", "k").is_err(), "{endpoint}");
        }
        for (id, secret, region) in [("", "s", "r"), ("i", "", "r"), ("i\n", "s", "r"), ("i", "s", "r.test/")]
        {
            assert!(Account::new(id, secret, Some(region), None).is_err(), "{id} {secret} {region}");
        }
    }

    #[test]
    fn a_failure_within_a_successful_answer_is_seen() {
        let code =
            |body: &str| parse::<Deleted>(body.as_bytes()).unwrap().first_fault().map(|fault| fault.code);
        let error = "<Error><Key>a</Key><Code>AccessDenied</Code></Error>";
        assert_eq!(code("<DeleteResult/>"), None);
        assert_eq!(code(error).unwrap(), "AccessDenied");
        assert_eq!(code(&format!("<DeleteResult>{error}</DeleteResult>")).unwrap(), "AccessDenied");
        assert!(parse::<Listing>(b"<html><body>Sign in</body></html>").is_err());
    }
}
