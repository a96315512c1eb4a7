//! Writes of objects from memory, in one request.

use braid_boxed::boxed;
use bytes::Bytes;
use tracing::Instrument;

use super::attempts::{self, Attempt, Creation, ExistingObject};
use super::bucket::{S3Bucket, bare};
use super::config::S3Timeouts;
use super::protection::Protected;
use super::regions::Route;
use super::sender::operation_span;
use crate::presign::Unsigned;
use crate::{ObjectError, PutOptions, PutResult};

/// The header of the metadata entry that identifies the request that wrote an object.
const WRITER: &str = "x-amz-meta-braid-writer";

impl S3Bucket {
    /// Writes an object, with retries.
    pub(super) async fn put_bytes(
        &self,
        key: &str,
        body: Bytes,
        options: PutOptions,
    ) -> Result<PutResult, ObjectError> {
        let route = self.route().await;
        let writer = options.if_absent.then(|| hex::encode(self.random.bytes::<16>()));
        let put = Put {
            bucket: self,
            route,
            key,
            writer: writer.as_deref(),
            body: route.checksums.protect(body, self.transport, options.is_tree_file),
            content_type: options.content_type,
        };
        let S3Timeouts { attempts, first_pause, request, .. } = self.timeouts;
        let written = attempts::write(key, put.writer.unwrap_or(key), attempts, first_pause, &put);
        let timely = tokio::time::timeout(request, written).await;
        let etag = timely.map_err(|_| ObjectError::Timeout { key: key.to_owned() })??;
        self.written(key, Some(&etag)).await
    }
}

/// The write of one object.
struct Put<'p> {
    bucket: &'p S3Bucket,
    route: &'p Route,
    key: &'p str,
    /// Set if the write must not replace anything.
    writer: Option<&'p str>,
    body: Protected,
    content_type: Option<String>,
}

impl Put<'_> {
    fn request(&self) -> Unsigned<'_> {
        let headers = [
            ("content-type", Some(self.content_type.as_deref().unwrap_or("application/octet-stream"))),
            ("if-none-match", self.writer.map(|_| "*")),
            (WRITER, self.writer),
        ];
        let headers = headers.into_iter().chain(self.bucket.encryption_headers());
        let headers = headers.filter_map(|(name, value)| Some((name, value?))).chain(self.body.headers());
        let parameters = vec![("x-id", "PutObject")];
        Unsigned { method: "PUT", key: self.key, parameters, headers: headers.collect() }
    }
}

#[boxed]
impl Creation for Put<'_> {
    async fn attempt(&self) -> Attempt {
        let request = self.request();
        let response = self.route.sender.send(&self.bucket.bucket, &request, &self.body.payload);
        let response = response.instrument(operation_span!("PutObject")).await?;
        self.route.checksums.learn(&self.body, &response);
        Ok(bare(response.headers().get("etag")))
    }

    async fn look(&self) -> ExistingObject {
        let head = self.bucket.head_response(self.key).await?;
        Ok((bare(head.headers().get("etag")), head.headers().get(WRITER).map(str::to_owned)))
    }

    fn may_retry(&self) -> bool {
        self.route.traffic.retry()
    }
}
