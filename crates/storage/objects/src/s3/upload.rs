//! A multipart upload performed by this process.

use bytes::Bytes;

use super::bucket::S3Bucket;
use crate::{MAX_PART_NUMBER, ObjectError, ObjectMeta, ObjectStore, PartPlace, PutResult, Transfers};

/// An upload in progress. It is aborted on drop.
pub(super) struct Upload {
    bucket: S3Bucket,
    key: String,
    id: String,
    parts: Vec<(u16, String)>,
    length: u64,
    over: bool,
}

impl Upload {
    pub(super) async fn start(
        bucket: &S3Bucket,
        key: &str,
        content_type: Option<String>,
    ) -> Result<Self, ObjectError> {
        let id = bucket.start_upload(key, content_type).await?;
        let (bucket, key) = (bucket.clone(), key.to_owned());
        Ok(Self { bucket, key, id, parts: Vec::new(), length: 0, over: false })
    }

    /// Returns the destination of a part.
    pub(super) fn part(&self, number: u16) -> PartPlace<'_> {
        PartPlace { key: &self.key, upload: &self.id, number }
    }

    /// Writes the next part.
    pub(super) async fn add(&mut self, bytes: Bytes) -> Result<(), ObjectError> {
        let number = u16::try_from(self.parts.len() + 1).ok().filter(|number| *number <= MAX_PART_NUMBER);
        let rule = "content of unknown length is limited to 160 GB".to_owned();
        let too_long = || ObjectError::InvalidRequest { key: self.key.clone(), rule };
        let number = number.ok_or_else(too_long)?;
        let length = bytes.len() as u64;
        let put = self.bucket.put_part_bytes(self.part(number), bytes).await?;
        self.parts.push((number, put.etag));
        self.length += length;
        Ok(())
    }

    /// Completes the upload with parts that were written separately, `length` bytes in total.
    pub(super) async fn complete_with(
        mut self,
        parts: Vec<(u16, String)>,
        length: u64,
    ) -> Result<PutResult, ObjectError> {
        (self.parts, self.length) = (parts, length);
        self.complete(false).await
    }

    /// Completes the upload, with `if_absent` only if its key does not exist.
    pub(super) async fn complete(&mut self, if_absent: bool) -> Result<PutResult, ObjectError> {
        let completed =
            match self.bucket.complete_upload_with(&self.key, &self.id, &self.parts, if_absent).await {
                Err(ended @ ObjectError::NoSuchUpload { .. }) => self.made_before(ended).await,
                other => other,
            };
        // An upload that may have been completed is not safe to abort.
        self.over = completed.as_ref().map_or_else(ObjectError::may_have_happened, |_| true);
        completed
    }

    /// Looks for the object created by an attempt whose response was lost. No one else knows the upload id,
    /// so whatever ended the upload also created the object.
    async fn made_before(&self, ended: ObjectError) -> Result<PutResult, ObjectError> {
        let is_tag =
            |tag: &str| self.bucket.is_directory() || tag.ends_with(&format!("-{}", self.parts.len()));
        let whole = |found: &ObjectMeta| found.size == self.length && is_tag(&found.etag);
        match self.bucket.head(&self.key).await {
            Ok(found) if whole(&found) => Ok(PutResult { etag: found.etag }),
            Ok(_) | Err(ObjectError::NotFound { .. }) => Err(ended),
            Err(error) => Err(ObjectError::Unknown { key: self.key.clone(), reason: error.to_string() }),
        }
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        if self.over {
            return;
        }
        let (bucket, key, id) = (self.bucket.clone(), self.key.clone(), self.id.clone());
        tokio::spawn(async move {
            if let Err(error) = bucket.abort_upload(&key, &id).await {
                tracing::warn!(%key, %error, "cannot abort an interrupted upload");
            }
        });
    }
}
