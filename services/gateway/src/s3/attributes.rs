//! `GetObjectAttributes`: the checksum, parts and size of an object, without its data.

use axum::body::{Body, to_bytes};
use braid_s3_server::protocol::{page_limit, timestamp, xml_etag};
use http::Response;
use s3s::dto::{
    GetObjectAttributesInput, GetObjectAttributesOutput, GetObjectAttributesParts, ObjectAttributes,
    ObjectPart, StorageClass,
};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::checksums::{Kept, set_checksums};
use super::read::{find, signed};

impl LakeS3 {
    pub(super) async fn attributes(
        &self,
        request: S3Request<GetObjectAttributesInput>,
    ) -> S3Result<S3Response<GetObjectAttributesOutput>> {
        let (service, input) = (self.service(&request), request.input);
        let found = find(&service, &input.bucket, &input.key).await?;
        let (entry, kept) = (&found.data.object.entry, found.kept()?);
        let last_modified = Some(timestamp(entry.mtime.seconds));
        let mut output = GetObjectAttributesOutput { last_modified, ..GetObjectAttributesOutput::default() };
        // The protocol library does not split the header at its commas.
        for asked in input.object_attributes.iter().flat_map(|list| list.as_str().split(',')) {
            match asked.trim() {
                ObjectAttributes::CHECKSUM => output.checksum = kept.method.map(|_| kept.bare_checksum()),
                ObjectAttributes::ETAG => output.e_tag = Some(xml_etag(&entry.checksum)),
                ObjectAttributes::OBJECT_PARTS => output.object_parts = parts(&kept, &input)?,
                ObjectAttributes::OBJECT_SIZE => output.object_size = Some(signed(entry.size)?),
                ObjectAttributes::STORAGE_CLASS => {
                    output.storage_class = Some(StorageClass::from_static(StorageClass::STANDARD));
                }
                other => {
                    let known = "ETag, Checksum, ObjectParts, StorageClass and ObjectSize";
                    return Err(refuse!(
                        InvalidArgument,
                        "there is no attribute \"{other}\": there are {known}"
                    ));
                }
            }
        }
        Ok(S3Response::new(output))
    }
}

/// Returns a page of an object's parts; `None` if they are not known.
fn parts(kept: &Kept, input: &GetObjectAttributesInput) -> S3Result<Option<GetObjectAttributesParts>> {
    let (limit, marker) = (page_limit(input.max_parts)?, input.part_number_marker.unwrap_or(0));
    let after = usize::try_from(marker)
        .map_err(|_| refuse!(InvalidArgument, "x-amz-part-number-marker must not be negative"))?;
    let mut page = Vec::new();
    for (number, part) in (1..).zip(&kept.parts).skip(after).take(limit) {
        let mut listed =
            ObjectPart { part_number: Some(number), size: Some(signed(part.size)?), ..ObjectPart::default() };
        set_checksums!(listed, kept.checksum_of(part));
        page.push(listed);
    }
    Ok((!kept.parts.is_empty()).then(|| GetObjectAttributesParts {
        is_truncated: Some(after + limit < kept.parts.len()),
        max_parts: i32::try_from(limit).ok(),
        next_part_number_marker: page.last().and_then(|last| last.part_number),
        part_number_marker: Some(marker),
        parts: Some(page),
        total_parts_count: i32::try_from(kept.parts.len()).ok(),
    }))
}

/// Removes the quotes that the protocol library puts around the entity tag. In this response alone, S3 has none.
pub(super) async fn with_bare_etag(response: Response<Body>) -> Response<Body> {
    let (parts, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.expect("the library does not stream attributes");
    let text =
        String::from_utf8_lossy(&body).replacen("<ETag>\"", "<ETag>", 1).replacen("\"</ETag>", "</ETag>", 1);
    Response::from_parts(parts, text.into())
}
