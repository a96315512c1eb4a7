//! Object tags: the tag `KEY` is the attribute `tag.KEY`.

use std::collections::BTreeMap;

use braid_metadata::Service;
use braid_s3_server::protocol::xml_text;
use braid_types::AttributeEdit;
use braid_wire::{ApplyStep, ApplyWithAttributes, EditAttributes};
use http::{HeaderMap, HeaderValue};
use s3s::dto::{
    DeleteObjectTaggingInput, DeleteObjectTaggingOutput, GetObjectTaggingInput, GetObjectTaggingOutput,
    PutObjectTaggingInput, PutObjectTaggingOutput, Tag,
};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::{WriteAddress, write_address};
use super::error::write_error;
use super::read::find;
use crate::bound_service::BoundService;

const PREFIX: &str = "tag.";
/// S3's limits.
const MOST: usize = 10;
const KEY_CHARS: usize = 128;
const VALUE_CHARS: usize = 256;

type Metadata = BTreeMap<String, String>;

impl LakeS3 {
    pub(super) async fn tags(
        &self,
        request: S3Request<GetObjectTaggingInput>,
    ) -> S3Result<S3Response<GetObjectTaggingOutput>> {
        let found = find(&self.service(&request), &request.input.bucket, &request.input.key).await?;
        // Other protocols can set any text.
        let tag = |(key, value): (String, String)| {
            Some(Tag { key: Some(xml_text(key.strip_prefix(PREFIX)?)), value: Some(xml_text(&value)) })
        };
        Ok(S3Response::new(GetObjectTaggingOutput {
            tag_set: found.data.object.entry.metadata.into_iter().filter_map(tag).collect(),
            version_id: None,
        }))
    }

    pub(super) async fn put_tags(
        &self,
        request: S3Request<PutObjectTaggingInput>,
    ) -> S3Result<S3Response<PutObjectTaggingOutput>> {
        let (service, input) = (self.service(&request), request.input);
        let tags = input
            .tagging
            .tag_set
            .into_iter()
            .map(|tag| (tag.key.unwrap_or_default(), tag.value.unwrap_or_default()));
        replace(&service, &input.bucket, &input.key, checked(tags)?).await
    }

    pub(super) async fn delete_tags(
        &self,
        request: S3Request<DeleteObjectTaggingInput>,
    ) -> S3Result<S3Response<DeleteObjectTaggingOutput>> {
        replace(&self.service(&request), &request.input.bucket, &request.input.key, Metadata::new()).await
    }
}

async fn replace<T: Default>(
    service: &BoundService,
    bucket: &str,
    key: &str,
    set: Metadata,
) -> S3Result<S3Response<T>> {
    let WriteAddress { repository, branch, path } = write_address(bucket, key)?;
    // In S3, a directory is not an object unless it has a marker.
    if key.ends_with('/') {
        find(service, bucket, key).await?;
    }
    let edit = AttributeEdit { set, remove: vec![format!("{PREFIX}*")] };
    let steps =
        vec![ApplyStep::Attributes(EditAttributes { repository, branch, path, edit, if_matches: None })];
    let request = ApplyWithAttributes { preconditions: Vec::new(), conditions: Vec::new(), steps };
    service.call(Service::apply_with_attributes, request).await.map_err(|error| write_error(&error))?;
    Ok(S3Response::new(T::default()))
}

/// Parses the tags in a write's headers.
pub(super) fn in_headers(headers: &HeaderMap) -> S3Result<Metadata> {
    checked(
        form_urlencoded::parse(headers.get("x-amz-tagging").map_or(&[], HeaderValue::as_bytes)).into_owned(),
    )
}

/// Copies the tags of `source` to `metadata`.
pub(super) fn copy(source: &Metadata, metadata: &mut Metadata) {
    metadata.retain(|key, _| !key.starts_with(PREFIX));
    metadata.extend(source.clone().into_iter().filter(|(key, _)| key.starts_with(PREFIX)));
}

pub(super) fn count(metadata: &Metadata) -> Option<i32> {
    Some(metadata.keys().filter(|key| key.starts_with(PREFIX)).count() as i32).filter(|count| *count > 0)
}

fn checked(tags: impl Iterator<Item = (String, String)>) -> S3Result<Metadata> {
    let mut kept = Metadata::new();
    for (key, value) in tags {
        if !(1..=KEY_CHARS).contains(&key.chars().count()) || value.chars().count() > VALUE_CHARS {
            return Err(refuse!(
                InvalidTag,
                "a tag needs a key of 1 to {KEY_CHARS} characters and a value of up to {VALUE_CHARS}"
            ));
        }
        if [&key, &value].into_iter().any(|text| xml_text(text) != *text) {
            return Err(refuse!(InvalidTag, "the tag {key:?} has a control character"));
        }
        if kept.insert(format!("{PREFIX}{key}"), value).is_some() || kept.len() > MOST {
            return Err(refuse!(InvalidTag, "an object can have at most {MOST} tags, with unique keys"));
        }
    }
    Ok(kept)
}
