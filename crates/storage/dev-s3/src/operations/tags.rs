//! Tags of objects in ordinary buckets. They are kept in memory.

use std::collections::HashMap;

use http::{HeaderMap, HeaderValue};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use s3s::dto::{
    DeleteObjectTaggingInput, DeleteObjectTaggingOutput, GetObjectTaggingInput, GetObjectTaggingOutput,
    PutObjectTaggingInput, PutObjectTaggingOutput, Tag,
};
use s3s::{S3Request, S3Response, S3Result, s3_error};

use super::{Operations, only_ordinary};

/// Maximum number of an object's tags.
const MAX_TAGS: usize = 10;

/// Tags by bucket, and by the key of an object or the id of an upload.
#[derive(Default)]
pub(super) struct Tags(Mutex<HashMap<(String, String), Vec<Tag>>>);

impl Tags {
    pub(super) fn of(&self, bucket: &str, name: &str) -> Vec<Tag> {
        self.0.lock().get(&(bucket.to_owned(), name.to_owned())).cloned().unwrap_or_default()
    }

    /// Returns the former tags.
    pub(super) fn replace(&self, bucket: &str, name: &str, tags: Vec<Tag>) -> Vec<Tag> {
        let place = (bucket.to_owned(), name.to_owned());
        let former =
            if tags.is_empty() { self.0.lock().remove(&place) } else { self.0.lock().insert(place, tags) };
        former.unwrap_or_default()
    }
}

/// Parses the header `x-amz-tagging`, which has the form of a query.
pub(super) fn parse(header: Option<&str>) -> S3Result<Vec<Tag>> {
    let decode =
        |text: &str| Some(percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned());
    let pairs = header.unwrap_or_default().split('&').filter(|pair| !pair.is_empty());
    let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    checked(pairs.map(|(key, value)| Tag { key: decode(key), value: decode(value) }).collect())
}

fn checked(tags: Vec<Tag>) -> S3Result<Vec<Tag>> {
    if tags.len() > MAX_TAGS {
        return Err(s3_error!(InvalidTag, "an object has at most {MAX_TAGS} tags"));
    }
    if tags.iter().enumerate().any(|(at, tag)| tags[..at].iter().any(|earlier| earlier.key == tag.key)) {
        return Err(s3_error!(InvalidTag, "two tags have the same key"));
    }
    Ok(tags)
}

/// Adds the number of an object's tags to the response to a read.
pub(super) fn add_count(headers: &mut HeaderMap, tags: &[Tag]) {
    if !tags.is_empty() {
        headers.insert("x-amz-tagging-count", HeaderValue::from(tags.len()));
    }
}

impl Operations {
    pub(super) async fn get_tags(
        &self,
        request: S3Request<GetObjectTaggingInput>,
    ) -> S3Result<S3Response<GetObjectTaggingOutput>> {
        let GetObjectTaggingInput { bucket, key, .. } = &request.input;
        self.check_taggable(bucket, key).await?;
        Ok(S3Response::new(GetObjectTaggingOutput { tag_set: self.tags.of(bucket, key), version_id: None }))
    }

    pub(super) async fn put_tags(
        &self,
        request: S3Request<PutObjectTaggingInput>,
    ) -> S3Result<S3Response<PutObjectTaggingOutput>> {
        let PutObjectTaggingInput { bucket, key, tagging, .. } = request.input;
        self.check_taggable(&bucket, &key).await?;
        self.tags.replace(&bucket, &key, checked(tagging.tag_set)?);
        Ok(S3Response::new(PutObjectTaggingOutput::default()))
    }

    pub(super) async fn delete_tags(
        &self,
        request: S3Request<DeleteObjectTaggingInput>,
    ) -> S3Result<S3Response<DeleteObjectTaggingOutput>> {
        let DeleteObjectTaggingInput { bucket, key, .. } = &request.input;
        self.check_taggable(bucket, key).await?;
        self.tags.replace(bucket, key, Vec::new());
        Ok(S3Response::new(DeleteObjectTaggingOutput::default()))
    }

    async fn check_taggable(&self, bucket: &str, key: &str) -> S3Result<()> {
        only_ordinary(bucket, "object tags")?;
        self.stored(bucket, key).await.map(drop)
    }
}
