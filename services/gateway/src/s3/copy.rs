//! Copying objects. A copy shares the data that its repository owns. Imported data, and that of another repository, is copied.

use braid_metadata::{CopyData, Service};
use braid_s3_server::protocol::{ReadConditions, copied_output};
use braid_types::{Code, Entry, Error};
use braid_wire::{CopyObject, ObjectMetadata};
use http::HeaderMap;
use s3s::dto::{CopyObjectInput, CopyObjectOutput, CopySource, MetadataDirective, TaggingDirective};
use s3s::{S3Error, S3Request, S3Response, S3Result, s3_error as refuse};

use super::address::{WriteAddress, write_address};
use super::checksums::{self, Kept, Method, set_checksums};
use super::conditions::Conditions;
use super::error::{data_error, s3_error, write_error};
use super::read::{FoundObject, find};
use super::write::{Described, begin, stage};
use super::{LakeS3, metadata, tags};
use crate::bound_service::BoundService;

/// Maximum number of attempts to copy a source that is being replaced.
const ATTEMPTS: usize = 8;

impl LakeS3 {
    pub(super) async fn copy(
        &self,
        request: S3Request<CopyObjectInput>,
    ) -> S3Result<S3Response<CopyObjectOutput>> {
        let service = self.service(&request);
        let S3Request { input, headers, .. } = request;
        let at = write_address(&input.bucket, &input.key)?;
        for _ in 0..ATTEMPTS {
            let source = source(&service, &headers, &ReadConditions::from(&input)).await?;
            let described = described(&input, &headers, &source.data.object.entry)?;
            described.conditions.check(&service, &at).await?;
            check_change(&input, &source, &at)?;
            let kept = checksums_of_copy(&input, &source).await?;
            if source.repository != at.repository || !source.data.is_owned() {
                let tag = copy_data(&service, &at, &source, described, &kept).await?;
                return Ok(response(&tag, self.shared.parts.clock.now().seconds, &kept));
            }
            match share_data(&service, &at, &source, described, &kept).await {
                Ok(entry) => return Ok(response(&entry.checksum, entry.mtime.seconds, &kept)),
                // The source or the destination was replaced. The next attempt checks the conditions of both.
                Err(error) if error.code() == Code::PreconditionFailed => {}
                Err(error) => return Err(write_error(&error)),
            }
        }
        Err(refuse!(SlowDown, "the source or the destination of the copy keeps being replaced: try again"))
    }
}

/// Refuses a copy of an object onto itself that asks for no change, as S3 does: a rename by copy and delete would lose the object.
fn check_change(input: &CopyObjectInput, source: &FoundObject, at: &WriteAddress) -> S3Result<()> {
    let is_itself = source.repository == at.repository
        && source.reference.text() == at.branch.as_str()
        && source.data.object.path == at.path;
    let asks_for_change = replaces_metadata(input)
        || replaces_tags(input)
        || input.checksum_algorithm.is_some()
        || input.storage_class.is_some()
        || input.server_side_encryption.is_some();
    if is_itself && !asks_for_change {
        return Err(refuse!(
            InvalidRequest,
            "a copy of \"{}\" onto itself must change something: to replace its metadata, send x-amz-metadata-directive: REPLACE",
            input.key
        ));
    }
    Ok(())
}

fn replaces_metadata(input: &CopyObjectInput) -> bool {
    input
        .metadata_directive
        .as_ref()
        .is_some_and(|said| said.as_str().eq_ignore_ascii_case(MetadataDirective::REPLACE))
}

fn replaces_tags(input: &CopyObjectInput) -> bool {
    input
        .tagging_directive
        .as_ref()
        .is_some_and(|said| said.as_str().eq_ignore_ascii_case(TaggingDirective::REPLACE))
}

/// Returns the checksums of the source, unless the request asks for another: then its data is read.
async fn checksums_of_copy(input: &CopyObjectInput, source: &FoundObject) -> S3Result<Kept> {
    let kept = source.kept()?;
    match checksums::algorithm(input.checksum_algorithm.as_ref()) {
        Some(algorithm) if kept.method != Some(Method { algorithm, is_composite: false }) => {
            Ok(kept.with_checksum(&checksums::compute(&source.data, None, algorithm, &source.key).await?))
        }
        _ => Ok(kept),
    }
}

/// Stages a copy of the source's data, and returns its entity tag.
async fn copy_data(
    service: &BoundService,
    at: &WriteAddress,
    source: &FoundObject,
    described: Described,
    kept: &Kept,
) -> S3Result<String> {
    let mut upload = begin(service, at, &described.content_type, Some(source.data.object.entry.size)).await?;
    upload.copy(&service.service, &source.data).await.map_err(|error| data_error(&error, &source.key))?;
    stage(service, at, upload, described, kept).await
}

/// Stages an object with the data of exactly this version of the source.
async fn share_data(
    service: &BoundService,
    at: &WriteAddress,
    source: &FoundObject,
    described: Described,
    kept: &Kept,
) -> Result<Entry, Error> {
    let (if_absent, if_etag) = described.conditions.for_staging(service, at).await?;
    let copy = CopyObject {
        repository: at.repository.clone(),
        reference: source.reference.clone(),
        source: source.data.object.path.clone(),
        branch: at.branch.clone(),
        path: at.path.clone(),
        metadata: Some(ObjectMetadata { entries: described.metadata }),
        if_absent,
        if_etag,
        if_generation: None,
    };
    let (generation, content_type) = (source.data.object.generation, described.content_type);
    Ok(service
        .call(Service::copy_data, CopyData { copy, generation, content_type, checksums: kept.encode() })
        .await?
        .entry)
}

/// Returns the properties of a copy: those of the source, or those of the request where its directives say so.
fn described(input: &CopyObjectInput, headers: &HeaderMap, source: &Entry) -> S3Result<Described> {
    let conditions = Conditions::of_write(headers)?;
    let (content_type, mut metadata) = match replaces_metadata(input) {
        true => {
            (input.content_type.clone().unwrap_or_default(), metadata::kept(input.metadata.clone(), headers)?)
        }
        false => (source.content_type.clone(), source.metadata.clone()),
    };
    match replaces_tags(input) {
        true => tags::copy(&tags::in_headers(headers)?, &mut metadata),
        false => tags::copy(&source.metadata, &mut metadata),
    }
    Ok(Described { content_type, metadata, conditions })
}

fn response(tag: &str, modified: i64, kept: &Kept) -> S3Response<CopyObjectOutput> {
    let mut output = copied_output(tag, modified);
    let result = output.copy_object_result.get_or_insert_default();
    result.checksum_type = kept.method.map(Method::kind);
    set_checksums!(result, kept.checksum());
    S3Response::new(output)
}

/// Finds the source object and checks its conditions.
pub(super) async fn source(
    service: &BoundService,
    headers: &HeaderMap,
    conditions: &ReadConditions,
) -> S3Result<FoundObject> {
    let source = braid_s3_server::protocol::copy_source(headers)?;
    let (bucket, key) = match &source {
        CopySource::Bucket { bucket, key, version_id }
            if version_id.as_deref().is_none_or(|id| id == "null") =>
        {
            (bucket, key)
        }
        _ => {
            return Err(refuse!(
                NotImplemented,
                "the copy source must be an object in a repository, without a version id"
            ));
        }
    };
    let found = find(service, bucket, key).await?;
    found.data.refuse_erased().map_err(|error| s3_error(&error))?;
    let other = |_: S3Error| refuse!(PreconditionFailed, "the copy source does not match the precondition");
    // A copy has no "not modified" response, so any unmet condition is a failed precondition.
    found.check(conditions).map_err(other)?;
    Ok(found)
}
