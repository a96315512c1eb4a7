//! Multipart uploads that copy one whole object of their own repository, as S3 clients copy every large one.
//!
//! Such an upload shares the data of its source, as a plain copy does. So a move keeps its address whatever its size, and merges
//! can follow it. Each copied part has a second note, which says where it is from.

use braid_catalog::{CompletedUpload, RequestContext, put_upload};
use braid_types::{Error, ObjectPath, RefExpression};
use braid_wire::{CompleteMultipartUpload, CompletedPart, CopyObject, Object, ObjectMetadata};
use bytes::Bytes;
use prost::Message;

use super::{LocatedUpload, find_upload_with_notes, give_up};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{CopyData, PartSource};
use crate::uploads::copies::share_data;
use crate::uploads::multipart::compute_expiry;

/// The size that S3 demands of each part but the last.
const LEAST_PART_BYTES: u64 = 5 << 20;

/// Returns the part under whose key the source of a part is noted. No entity tag has a NUL.
pub(super) fn source_key(part: &CompletedPart) -> CompletedPart {
    CompletedPart { number: part.number, etag: format!("{}\0source", part.etag) }
}

/// Returns the source of which these parts are all bytes, in order.
fn whole_source(notes: &[Bytes]) -> Option<PartSource> {
    let parts: Vec<_> = notes.iter().map(|note| PartSource::decode(&note[..]).ok()).collect::<Option<_>>()?;
    let (last, others) = parts.split_last()?;
    let mut offset = 0;
    for part in &parts {
        if part.generation == 0 || (part.generation, part.start) != (last.generation, offset) {
            return None;
        }
        offset = part.end;
    }
    let are_valid = others.iter().all(|part| part.end - part.start >= LEAST_PART_BYTES);
    (are_valid && offset == last.object_size).then(|| last.clone())
}

/// Returns an upload, and the object of which the parts are a whole copy, if they are one.
pub(super) async fn find_upload_with_source(
    service: &Service,
    asked: &CompleteMultipartUpload,
) -> Result<(LocatedUpload, Option<PartSource>), Error> {
    let keys: Vec<_> = asked.parts.iter().map(source_key).collect();
    let (found, notes) = find_upload_with_notes(service, &asked.upload, &keys).await?;
    Ok((found, whole_source(&notes)))
}

/// Completes an upload as a plain copy. Returns `None` if it has ended, or if its source has changed or gone since.
pub(super) async fn complete_copy(
    service: &Service,
    caller: &Caller,
    found: &mut LocatedUpload,
    asked: &CompleteMultipartUpload,
    source: PartSource,
    checksums: &Bytes,
    by: &RequestContext,
) -> Result<Option<Object>, Error> {
    let LocatedUpload { place, record, .. } = &*found;
    let expires = compute_expiry(service, record);
    if record.completed.is_some() || expires < service.clock.now() {
        return Ok(None);
    }
    let copy = CopyObject {
        repository: asked.upload.repository.clone(),
        reference: RefExpression::parse(&source.reference)?,
        source: ObjectPath::new(source.path)?,
        branch: place.branch.clone(),
        path: place.path.clone(),
        metadata: Some(ObjectMetadata { entries: record.metadata.clone() }),
        if_absent: asked.if_absent,
        if_etag: asked.if_etag.clone(),
        if_generation: asked.if_generation,
    };
    let (generation, content_type) = (source.generation, record.content_type.clone());
    let object = match share_data(
        service,
        caller,
        CopyData { copy, generation, content_type, checksums: checksums.clone() },
        by,
    )
    .await
    {
        // The parts have the data too. A fault of the destination recurs with them.
        Err(error) if !error.is_retryable() && !error.may_have_happened() => return Ok(None),
        object => object?,
    };
    // Without a hash of the parts, a repeated request is answered from the branch, and stages nothing again.
    let (etag, size, mtime) = (object.entry.checksum.clone(), object.entry.size, object.entry.mtime);
    found.record.completed = Some(CompletedUpload { etag, size, mtime, parts: None });
    put_upload(&service.catalog, &found.place, &found.record).await.map_err(Error::that_may_have_happened)?;
    give_up(&found.location, &found.place).await;
    Ok(Some(object))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_all_bytes_of_one_version_in_order_are_a_copy() {
        let part = |&(generation, start, end): &(u64, u64, u64)| {
            let (start, end, object_size) = (start << 20, end << 20, 12 << 20);
            Bytes::from(
                PartSource { generation, start, end, object_size, ..PartSource::default() }.encode_to_vec(),
            )
        };
        for (parts, is_copy) in [
            (&[(7, 0, 12)][..], true),
            (&[(7, 0, 5), (7, 5, 10), (7, 10, 12)], true),
            (&[(7, 0, 5), (7, 5, 10)], false),
            (&[(7, 6, 12), (7, 0, 6)], false),
            (&[(7, 0, 6), (8, 6, 12)], false),
            (&[(7, 0, 6), (7, 5, 12)], false),
            (&[(7, 0, 1), (7, 1, 12)], false),
            (&[], false),
        ] {
            assert_eq!(
                whole_source(&parts.iter().map(part).collect::<Vec<_>>()).is_some(),
                is_copy,
                "{parts:?}"
            );
        }
        assert_eq!(whole_source(&[part(&(7, 0, 12)), Bytes::new()]), None);
        assert_eq!(whole_source(&[Bytes::new()]), None);
    }
}
