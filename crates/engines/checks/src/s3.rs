//! The S3 client of scripts. It signs only with the key that a script gives, and sends only through the [`Host`].

mod call;
mod xml;

use braid_retry::retry;
use bytes::Bytes;
use serde::de::DeserializeOwned;

use self::call::Call;
pub(crate) use self::xml::Listing;
use crate::aws::{Account, ERROR_BYTES, RETRIES, is_busy};
use crate::host::{Host, Response};
use crate::http::header;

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
                let body = xml::deletion(&page.contents).into();
                let deleted: xml::Deleted =
                    self.document(Call { body, ..Call::new("POST", None, &[("delete", "")]) }).await?;
                if let Some(xml::Fault { key, code, message }) = deleted.first_fault() {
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
        let begun: xml::Begun = self.document(Call::new("POST", Some(key), &[("uploads", "")])).await?;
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
        let (query, body) = ([("uploadId", upload)], xml::completion(tags).into());
        // S3 can report a failure after it has sent the status 200.
        let xml::Fault { code, message, .. } =
            self.document(Call { body, ..Call::new("POST", Some(key), &query) }).await?;
        if code.is_empty() { Ok(()) } else { Err(format!("S3 answered {code}: {message}")) }
    }

    pub(crate) async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), String> {
        self.succeed(Call::new("DELETE", Some(key), &[("uploadId", upload)])).await.map(drop)
    }

    async fn document<T: DeserializeOwned>(&self, call: Call<'_>) -> Result<T, String> {
        xml::parse(&self.succeed(call).await?.start_of_body(usize::MAX).await?)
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
    let xml::Fault { code, message, .. } =
        xml::parse(&response.start_of_body(ERROR_BYTES).await?).unwrap_or_default();
    let cause = if code.is_empty() { response.reason } else { format!("{code}: {message}") };
    let region = header(&response.headers, "x-amz-bucket-region")
        .map(|region| format!(" (the bucket is in {region})"));
    Ok((code, format!("S3 answered {} {cause}{}", response.status, region.unwrap_or_default())))
}
