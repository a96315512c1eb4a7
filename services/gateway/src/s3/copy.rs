//! Copying objects, within and between repositories.

use braid_client::Client;
use braid_objects::protocol::{ReadConditions, copied_output};
use s3s::dto::{CopyObjectInput, CopyObjectOutput, CopySource, MetadataDirective, TaggingDirective};
use s3s::{S3Error, S3Request, S3Response, S3Result, s3_error as refuse};

use super::address::write_address;
use super::error::data_error;
use super::read::{Found, find};
use super::write::{Described, check_condition, condition_in, stage};
use super::{LakeS3, metadata, tags};

impl LakeS3 {
    pub(super) async fn copy(
        &self,
        request: S3Request<CopyObjectInput>,
    ) -> S3Result<S3Response<CopyObjectOutput>> {
        let client = self.client(&request);
        let S3Request { input, headers, .. } = request;
        let at = write_address(&input.bucket, &input.key)?;
        let source = source(&client, &input.copy_source, &ReadConditions::from(&input)).await?;
        let replaces =
            input.metadata_directive.is_some_and(|said| said.as_str() == MetadataDirective::REPLACE);
        let condition = condition_in(&headers)?;
        let entry = &source.object.entry;
        let mut described = if replaces {
            let content_type = input.content_type.unwrap_or_default();
            Described { content_type, metadata: metadata::kept(input.metadata, &headers)?, condition }
        } else {
            let (content_type, metadata) = (entry.content_type.clone(), entry.metadata.clone());
            Described { content_type, metadata, condition }
        };
        match input.tagging_directive.is_some_and(|said| said.as_str() == TaggingDirective::REPLACE) {
            true => tags::copy(&tags::in_headers(&headers)?, &mut described.metadata),
            false => tags::copy(&entry.metadata, &mut described.metadata),
        }
        check_condition(&client, &at, &described.condition).await?;
        let mut fresh = self.fresh(&client, &at, &described.content_type, Some(entry.size)).await?;
        let typed = Some(described.content_type.clone()).filter(|content_type| !content_type.is_empty());
        let copied = fresh.copy(&self.stored(&source)?, typed).await;
        let copied = copied.map_err(|error| data_error(&error, &source.key))?;
        stage(client, at, fresh, described, entry.size, copied.clone()).await?;
        Ok(S3Response::new(copied_output(&copied, self.shared.parts.clock.now().seconds)))
    }
}

/// Finds the source object and checks its conditions.
pub(super) async fn source(
    client: &Client,
    source: &CopySource,
    conditions: &ReadConditions,
) -> S3Result<Found> {
    let CopySource::Bucket { bucket, key, version_id: None } = source else {
        return Err(refuse!(
            NotImplemented,
            "the copy source must be an object in a repository, without a version id"
        ));
    };
    let found = find(client, bucket, key).await?;
    let other = |_: S3Error| refuse!(PreconditionFailed, "the copy source does not match the precondition");
    // A copy has no "not modified" response, so any unmet condition is a failed precondition.
    found.check(conditions).map_err(other)?;
    Ok(found)
}
