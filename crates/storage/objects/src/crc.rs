//! The CRCs that S3 keeps of objects, and how those of parts give that of the whole.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crc_fast::CrcAlgorithm;

/// The header of the checksum that S3 computes if a writer sends none.
pub(crate) const CRC64_HEADER: &str = "x-amz-checksum-crc64nvme";

pub(crate) fn crc64(bytes: &[u8]) -> u64 {
    crc_fast::checksum(CrcAlgorithm::Crc64Nvme, bytes)
}

/// Returns the value of [`CRC64_HEADER`].
pub(crate) fn encode_crc64(crc: u64) -> String {
    STANDARD.encode(crc.to_be_bytes())
}

/// Arithmetic modulo the polynomial of a reflected CRC, in which the highest bit stands for 1 and the next for x.
#[derive(Debug, Clone, Copy)]
pub struct CrcPolynomial {
    polynomial: u64,
    /// The length of a checksum in bits.
    pub bits: usize,
}

impl CrcPolynomial {
    /// That of CRC32.
    pub const CRC32: Self = Self { polynomial: 0xedb8_8320, bits: 32 };
    /// That of CRC32C.
    pub const CRC32C: Self = Self { polynomial: 0x82f6_3b78, bits: 32 };
    /// That of CRC64NVME.
    pub const CRC64NVME: Self = Self { polynomial: 0x9a6c_9329_ac4b_c9b5, bits: 64 };

    /// Returns the checksum of content that had the checksum `before`, after `bytes` more bytes with the checksum `part`.
    /// Empty content has the checksum 0.
    #[must_use]
    pub fn append(&self, before: u64, part: u64, bytes: u64) -> u64 {
        self.shift(before, bytes) ^ part
    }

    /// Returns what a checksum contributes to that of content with `bytes` more bytes: itself times x to the power of their bits.
    fn shift(&self, mut checksum: u64, mut bytes: u64) -> u64 {
        let mut factor = 1 << (self.bits - 1 - 8);
        while bytes != 0 {
            if bytes & 1 == 1 {
                checksum = self.multiply(checksum, factor);
            }
            factor = self.multiply(factor, factor);
            bytes >>= 1;
        }
        checksum
    }

    fn multiply(&self, left: u64, mut right: u64) -> u64 {
        let mut product = 0;
        for bit in (0..self.bits).rev() {
            if left >> bit & 1 == 1 {
                product ^= right;
            }
            right = if right & 1 == 1 { right >> 1 ^ self.polynomial } else { right >> 1 };
        }
        product
    }
}
