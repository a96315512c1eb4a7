//! The checksum of a multipart upload, from those of its parts, and its comparison with what the caller states.

use braid_s3_server::protocol::Algorithm;
use s3s::dto::Checksum;
use s3s::{S3Result, s3_error as refuse};

use super::{Kept, KeptPart, Method, SentPart, is_composite};

/// What a completion states.
#[derive(Default)]
pub(in crate::s3) struct Stated {
    /// The checksum of the object, and its type.
    pub(in crate::s3) checksum: Checksum,
    /// The size of the object in bytes.
    pub(in crate::s3) size: Option<i64>,
    /// The number and the checksum of each part.
    pub(in crate::s3) parts: Vec<(u32, Checksum)>,
}

/// Returns what to keep of an upload that was started with `method`. `sent` has an item for each stated part.
///
/// # Errors
/// `InvalidPart`, `BadDigest` or `InvalidRequest` if something that is stated is untrue, or cannot be checked.
pub(in crate::s3) fn of_completion(
    method: Option<Method>,
    sent: Vec<Option<SentPart>>,
    stated: &Stated,
) -> S3Result<Kept> {
    if let Some(unknown) = sent.iter().position(Option::is_none) {
        if method.is_none() && algorithms(&stated.checksum).next().is_none() {
            // Such as parts that were put by presigned URL. The object store judges whether they exist.
            return Ok(Kept::default());
        }
        let number = stated.parts[unknown].0;
        return Err(refuse!(
            InvalidPart,
            "no checksum is known of part {number} with this etag: upload it again"
        ));
    }
    let sent: Vec<SentPart> = sent.into_iter().flatten().collect();
    check_parts(&sent, stated)?;
    let method = method.map_or_else(|| likely_method(&sent, &stated.checksum), |method| Ok(Some(method)))?;
    let kept = assemble(method, &sent)?;
    check_checksum(&kept, &stated.checksum)?;
    Ok(kept)
}

fn algorithms(all: &Checksum) -> impl Iterator<Item = Algorithm> {
    Algorithm::ALL.into_iter().filter(|algorithm| algorithm.value(all).is_some())
}

fn check_parts(sent: &[SentPart], stated: &Stated) -> S3Result<()> {
    for (part, (number, checksums)) in sent.iter().zip(&stated.parts) {
        if let Some(other) =
            algorithms(checksums).find(|one| one.value(checksums) != one.value(&part.checksums))
        {
            return Err(refuse!(InvalidPart, "part {number} was not uploaded with this {}", other.name()));
        }
    }
    let size: u64 = sent.iter().map(|part| part.size).sum();
    match stated.size {
        Some(stated) if u64::try_from(stated) != Ok(size) => Err(refuse!(
            InvalidRequest,
            "the parts have {size} bytes, and x-amz-mp-object-size says {stated}"
        )),
        _ => Ok(()),
    }
}

/// Chooses the method of an upload that was started without one: by the stated checksum, or else by those that all parts have.
fn likely_method(sent: &[SentPart], stated: &Checksum) -> S3Result<Option<Method>> {
    let is_common =
        |algorithm: &Algorithm| sent.iter().all(|part| algorithm.value(&part.checksums).is_some());
    let algorithm = algorithms(stated).next().or_else(|| Algorithm::ALL.into_iter().find(is_common));
    let is_hash = |algorithm| matches!(algorithm, Algorithm::Sha1 | Algorithm::Sha256);
    match &stated.checksum_type {
        Some(kind) => Method::asked(algorithm, Some(kind)),
        None => Ok(algorithm.map(|algorithm| Method { algorithm, is_composite: is_hash(algorithm) })),
    }
}

fn assemble(method: Option<Method>, sent: &[SentPart]) -> S3Result<Kept> {
    let part = |part: &SentPart| {
        let value = method.map(|Method { algorithm, .. }| {
            let missing =
                || refuse!(InvalidRequest, "not all parts were uploaded with a {}", algorithm.name());
            algorithm.bytes(&part.checksums).ok_or_else(missing)
        });
        Ok(KeptPart { size: part.size, value: value.transpose()?.unwrap_or_default() })
    };
    let parts = sent.iter().map(part).collect::<S3Result<Vec<_>>>()?;
    let value = match method {
        None => Vec::new(),
        Some(Method { algorithm, is_composite: true }) => {
            algorithm.digest(&parts.iter().flat_map(|part| &part.value).copied().collect::<Vec<_>>())
        }
        Some(Method { algorithm, is_composite: false }) => {
            let combined = algorithm.combine(parts.iter().map(|part| (part.size, &part.value[..])));
            combined.ok_or_else(|| {
                refuse!(InvalidRequest, "{} of parts gives no checksum of the data", algorithm.name())
            })?
        }
    };
    Ok(Kept { method, value, parts })
}

fn check_checksum(kept: &Kept, stated: &Checksum) -> S3Result<()> {
    let Some(method) = kept.method else { return Ok(()) };
    if stated.checksum_type.as_ref().is_some_and(|kind| is_composite(kind) != method.is_composite) {
        return Err(refuse!(
            BadDigest,
            "the upload was started with the checksum type {}",
            method.kind().as_str()
        ));
    }
    let (found, bare) = (kept.checksum(), kept.bare_checksum());
    for algorithm in algorithms(stated) {
        let Some(value) = algorithm.value(&found) else {
            return Err(refuse!(
                InvalidRequest,
                "the upload has a {}, not a {}",
                method.algorithm.name(),
                algorithm.name()
            ));
        };
        if ![Some(value), algorithm.value(&bare)].contains(&algorithm.value(stated)) {
            return Err(refuse!(
                BadDigest,
                "the object's {} is {value}, not the one declared",
                algorithm.header()
            ));
        }
    }
    Ok(())
}
