//! What is kept of an object's data beside its entry: its checksum, and the size and checksum of each part.
//!
//! Every checksum that is kept was computed here from the data. One that a caller states is only compared with it.

mod completion;
mod stored;

use std::ops::Range;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_metadata::ObjectData;
use braid_s3_server::protocol::Algorithm;
use futures::TryStreamExt;
use s3s::dto::{Checksum, ChecksumAlgorithm, ChecksumType};
use s3s::{S3Result, s3_error as refuse};

pub(super) use completion::{Stated, of_completion};

use super::error::{data_error, store_error};

/// Sets the checksums of a response. A macro, because responses share these fields but no trait.
macro_rules! set_checksums {
    ($output:expr, $all:expr) => {{
        let all: s3s::dto::Checksum = $all;
        $output.checksum_crc32 = all.checksum_crc32;
        $output.checksum_crc32c = all.checksum_crc32c;
        $output.checksum_crc64nvme = all.checksum_crc64nvme;
        $output.checksum_sha1 = all.checksum_sha1;
        $output.checksum_sha256 = all.checksum_sha256;
    }};
}
pub(super) use set_checksums;

/// Returns the checksums that a request states.
macro_rules! stated_checksums {
    ($input:expr) => {
        s3s::dto::Checksum {
            checksum_crc32: $input.checksum_crc32.clone(),
            checksum_crc32c: $input.checksum_crc32c.clone(),
            checksum_crc64nvme: $input.checksum_crc64nvme.clone(),
            checksum_sha1: $input.checksum_sha1.clone(),
            checksum_sha256: $input.checksum_sha256.clone(),
            ..Default::default()
        }
    };
}
pub(super) use stated_checksums;

/// The way an object's checksum is made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Method {
    pub(super) algorithm: Algorithm,
    /// Whether it is the checksum of the parts' checksums, and not of the data.
    pub(super) is_composite: bool,
}

/// What is kept of an object. That of an upload in progress has only the method.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Kept {
    /// `None` if there is no checksum; all values are then empty.
    pub(super) method: Option<Method>,
    value: Vec<u8>,
    /// Empty unless the object was uploaded in parts.
    pub(super) parts: Vec<KeptPart>,
}

/// A part of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct KeptPart {
    pub(super) size: u64,
    /// Empty if it is not known.
    value: Vec<u8>,
}

/// A part of an upload in progress, with all checksums that were computed of it.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct SentPart {
    pub(super) size: u64,
    pub(super) checksums: Checksum,
}

impl Method {
    /// Returns the method that a request asks for. Without a type it is composite, as in S3, if the algorithm allows that.
    pub(super) fn asked(algorithm: Option<Algorithm>, kind: Option<&ChecksumType>) -> S3Result<Option<Self>> {
        let Some(algorithm) = algorithm else {
            return match kind {
                Some(_) => Err(refuse!(InvalidRequest, "x-amz-checksum-type needs x-amz-checksum-algorithm")),
                None => Ok(None),
            };
        };
        let method =
            Self { algorithm, is_composite: kind.map_or(algorithm != Algorithm::Crc64Nvme, is_composite) };
        match (algorithm, method.is_composite) {
            (Algorithm::Crc64Nvme, true) | (Algorithm::Sha1 | Algorithm::Sha256, false) => Err(refuse!(
                InvalidRequest,
                "an upload with {} cannot have the checksum type {}",
                algorithm.name(),
                method.kind().as_str()
            )),
            _ => Ok(Some(method)),
        }
    }

    pub(super) fn name(self) -> ChecksumAlgorithm {
        ChecksumAlgorithm::from_static(self.algorithm.name())
    }

    pub(super) fn kind(self) -> ChecksumType {
        ChecksumType::from_static(if self.is_composite {
            ChecksumType::COMPOSITE
        } else {
            ChecksumType::FULL_OBJECT
        })
    }
}

fn is_composite(kind: &ChecksumType) -> bool {
    kind.as_str().eq_ignore_ascii_case(ChecksumType::COMPOSITE)
}

/// Returns the algorithm that a request names. The front has refused those that are not supported.
pub(super) fn algorithm(asked: Option<&ChecksumAlgorithm>) -> Option<Algorithm> {
    Algorithm::named(asked?.as_str())
}

impl Kept {
    /// Returns what is kept of an upload that is to have a checksum of this method.
    pub(super) fn of_upload(method: Option<Method>) -> Self {
        Self { method, ..Self::default() }
    }

    /// Returns the same with the strongest of these checksums of all the data, in place of any other.
    pub(super) fn with_checksum(mut self, computed: &Checksum) -> Self {
        let found =
            Algorithm::ALL.into_iter().find_map(|algorithm| Some((algorithm, algorithm.bytes(computed)?)));
        let Some((algorithm, value)) = found else { return self };
        self.parts.iter_mut().for_each(|part| part.value.clear());
        Self { method: Some(Method { algorithm, is_composite: false }), value, ..self }
    }

    /// Returns the object's checksum for a response. A composite one ends with the number of parts.
    pub(super) fn checksum(&self) -> Checksum {
        let is_composite = self.method.is_some_and(|method| method.is_composite);
        self.shown(&self.value, &if is_composite { format!("-{}", self.parts.len()) } else { String::new() })
    }

    /// As [`checksum`](Self::checksum), without the number of parts.
    pub(super) fn bare_checksum(&self) -> Checksum {
        self.shown(&self.value, "")
    }

    /// Returns the checksum of one of the object's parts for a response.
    pub(super) fn checksum_of(&self, part: &KeptPart) -> Checksum {
        self.shown(&part.value, "")
    }

    fn shown(&self, value: &[u8], suffix: &str) -> Checksum {
        let Some(method) = self.method.filter(|_| !value.is_empty()) else { return Checksum::default() };
        let mut shown = Checksum { checksum_type: Some(method.kind()), ..Checksum::default() };
        method.algorithm.set(&mut shown, STANDARD.encode(value) + suffix);
        shown
    }
}

/// Computes a checksum of an object's data, or of a range of it.
pub(super) async fn compute(
    data: &ObjectData,
    range: Option<Range<u64>>,
    algorithm: Algorithm,
    key: &str,
) -> S3Result<Checksum> {
    let mut body = data.read_for_copy(range).await.map_err(|error| data_error(&error, key))?;
    let mut hasher = Algorithm::hasher([algorithm]);
    while let Some(chunk) = body.try_next().await.map_err(|error| store_error(&error, key))? {
        hasher.update(&chunk);
    }
    Ok(hasher.finalize())
}
