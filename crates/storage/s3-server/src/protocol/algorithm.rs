//! The checksum algorithms of S3's protocol that are supported, and the checksum of an object from those of its parts.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_objects::CrcPolynomial;
use s3s::checksum::ChecksumHasher;
use s3s::crypto::{Checksum as _, Crc32, Crc32c, Crc64Nvme, Sha1, Sha256};
use s3s::dto::Checksum;

/// A checksum algorithm. Its number is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Algorithm {
    /// CRC-32 of zlib.
    Crc32 = 1,
    /// CRC-32C.
    Crc32c = 2,
    /// CRC-64/NVME.
    Crc64Nvme = 3,
    /// SHA-1.
    Sha1 = 4,
    /// SHA-256.
    Sha256 = 5,
}

impl Algorithm {
    /// All algorithms, the strongest first.
    pub const ALL: [Self; 5] = [Self::Sha256, Self::Sha1, Self::Crc64Nvme, Self::Crc32c, Self::Crc32];

    /// Returns the algorithm with this name, in any case.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|algorithm| algorithm.name().eq_ignore_ascii_case(name))
    }

    /// Returns its name in the protocol.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Crc32 => "CRC32",
            Self::Crc32c => "CRC32C",
            Self::Crc64Nvme => "CRC64NVME",
            Self::Sha1 => "SHA1",
            Self::Sha256 => "SHA256",
        }
    }

    /// Returns the header or trailer that has its checksum.
    #[must_use]
    pub const fn header(self) -> &'static str {
        match self {
            Self::Crc32 => "x-amz-checksum-crc32",
            Self::Crc32c => "x-amz-checksum-crc32c",
            Self::Crc64Nvme => "x-amz-checksum-crc64nvme",
            Self::Sha1 => "x-amz-checksum-sha1",
            Self::Sha256 => "x-amz-checksum-sha256",
        }
    }

    /// Returns its checksum among `all`, in base64.
    #[must_use]
    pub fn value(self, all: &Checksum) -> Option<&str> {
        match self {
            Self::Crc32 => all.checksum_crc32.as_deref(),
            Self::Crc32c => all.checksum_crc32c.as_deref(),
            Self::Crc64Nvme => all.checksum_crc64nvme.as_deref(),
            Self::Sha1 => all.checksum_sha1.as_deref(),
            Self::Sha256 => all.checksum_sha256.as_deref(),
        }
    }

    /// Returns its checksum among `all`, decoded.
    #[must_use]
    pub fn bytes(self, all: &Checksum) -> Option<Vec<u8>> {
        STANDARD.decode(self.value(all)?).ok()
    }

    /// Sets its checksum among `all`.
    pub fn set(self, all: &mut Checksum, value: String) {
        let field = match self {
            Self::Crc32 => &mut all.checksum_crc32,
            Self::Crc32c => &mut all.checksum_crc32c,
            Self::Crc64Nvme => &mut all.checksum_crc64nvme,
            Self::Sha1 => &mut all.checksum_sha1,
            Self::Sha256 => &mut all.checksum_sha256,
        };
        *field = Some(value);
    }

    /// Returns a hasher of these algorithms.
    pub fn hasher(algorithms: impl IntoIterator<Item = Self>) -> ChecksumHasher {
        let mut hasher = ChecksumHasher::default();
        for algorithm in algorithms {
            match algorithm {
                Self::Crc32 => hasher.crc32 = Some(Crc32::new()),
                Self::Crc32c => hasher.crc32c = Some(Crc32c::new()),
                Self::Crc64Nvme => hasher.crc64nvme = Some(Crc64Nvme::new()),
                Self::Sha1 => hasher.sha1 = Some(Sha1::new()),
                Self::Sha256 => hasher.sha256 = Some(Sha256::new()),
            }
        }
        hasher
    }

    /// Returns the checksum of these bytes.
    #[must_use]
    pub fn digest(self, bytes: &[u8]) -> Vec<u8> {
        let mut hasher = Self::hasher([self]);
        hasher.update(bytes);
        self.bytes(&hasher.finalize()).expect("it was computed")
    }

    /// Returns the checksum of the content of consecutive parts, from the size and the checksum of each. Only a CRC can do that.
    pub fn combine<'a>(self, parts: impl IntoIterator<Item = (u64, &'a [u8])>) -> Option<Vec<u8>> {
        let crc = match self {
            Self::Crc32 => CrcPolynomial::CRC32,
            Self::Crc32c => CrcPolynomial::CRC32C,
            Self::Crc64Nvme => CrcPolynomial::CRC64NVME,
            Self::Sha1 | Self::Sha256 => return None,
        };
        let number = |bytes: &[u8]| bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        let whole = parts.into_iter().fold(0, |before, (size, part)| crc.append(before, number(part), size));
        Some(whole.to_be_bytes()[8 - crc.bits / 8..].to_vec())
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_crcs_of_parts_give_that_of_the_whole(parts in vec(vec(any::<u8>(), 0..600), 0..4)) {
            for algorithm in Algorithm::ALL {
                let digests: Vec<_> = parts.iter().map(|part| (part.len() as u64, algorithm.digest(part))).collect();
                let combined = algorithm.combine(digests.iter().map(|(size, digest)| (*size, &digest[..])));
                let expected = algorithm.name().starts_with("CRC").then(|| algorithm.digest(&parts.concat()));
                prop_assert_eq!(combined, expected, "{:?}", algorithm);
            }
        }
    }
}
