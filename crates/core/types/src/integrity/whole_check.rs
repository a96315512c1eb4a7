//! Checking all bytes of an object with the cheapest checksum that proves them right.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crc_fast::CrcAlgorithm;
use md5::{Digest, Md5};

use super::{ObservedObject, Recorded, Verdict};

/// The CRC that a store keeps of a whole object, and the running CRC of the bytes that have arrived.
#[derive(Debug, Clone)]
pub struct Crc {
    header: (&'static str, String),
    expected: u64,
    running: Box<crc_fast::Digest>,
}

impl Crc {
    /// Takes the first usable value of the headers `x-amz-checksum-crc64nvme`, `-crc32c` and `-crc32`. A composite checksum, which
    /// ends in the number of parts, is not usable.
    pub fn from_headers(crc64nvme: Option<&str>, crc32c: Option<&str>, crc32: Option<&str>) -> Option<Self> {
        let parse = |name, value: Option<&str>, algorithm, length: usize| {
            let bytes = STANDARD.decode(value?).ok().filter(|bytes| bytes.len() == length)?;
            let expected = bytes.iter().fold(0_u64, |sum, byte| (sum << 8) | u64::from(*byte));
            Some(Self {
                header: (name, value?.to_owned()),
                expected,
                running: Box::new(crc_fast::Digest::new(algorithm)),
            })
        };
        parse("x-amz-checksum-crc64nvme", crc64nvme, CrcAlgorithm::Crc64Nvme, 8)
            .or_else(|| parse("x-amz-checksum-crc32c", crc32c, CrcAlgorithm::Crc32Iscsi, 4))
            .or_else(|| parse("x-amz-checksum-crc32", crc32, CrcAlgorithm::Crc32IsoHdlc, 4))
    }

    /// Returns the CRC of the whole object that a response names. `header` looks up its headers, by names in lower case.
    pub fn of_response<'r>(header: impl Fn(&'static str) -> Option<&'r str>) -> Option<Self> {
        Self::from_headers(
            header("x-amz-checksum-crc64nvme"),
            header("x-amz-checksum-crc32c"),
            header("x-amz-checksum-crc32"),
        )
        .filter(|_| header("x-amz-checksum-type") != Some("COMPOSITE"))
    }

    /// Returns the name and the value of the header that it came from.
    pub fn to_header(&self) -> (&'static str, &str) {
        (self.header.0, &self.header.1)
    }

    /// Adds the bytes that `next` has got. It must be a clone from before the first update.
    pub fn append(&mut self, next: &Self) {
        self.running.combine(&next.running);
    }

    /// Adds the next bytes.
    pub fn update(&mut self, bytes: &[u8]) {
        crc_fast::Digest::update(&mut self.running, bytes);
    }

    /// Returns whether the bytes so far have the store's CRC.
    pub fn is_right(&self) -> bool {
        crc_fast::Digest::finalize(&self.running) == self.expected
    }
}

/// The running checksums of an object that is read from its first byte.
///
/// The recorded ETag shows that the store was given the right bytes, and the store's own checksum that the same ones came back.
/// MD5 is many times slower than a CRC, so it is computed only if one of these is missing.
#[derive(Debug)]
pub struct WholeCheck {
    crc: Option<Crc>,
    md5: Option<Md5>,
}

impl WholeCheck {
    /// Chooses the checksums for a response. `is_checked_by_store` says that the store is in this process and checks what it reads.
    pub fn new(
        recorded: &Recorded,
        found: &ObservedObject,
        crc: Option<Crc>,
        is_checked_by_store: bool,
    ) -> Self {
        let needs_md5 = recorded.needs_md5(found, crc.is_some() || is_checked_by_store);
        Self { crc, md5: needs_md5.then(Md5::new) }
    }

    /// Returns whether it computes any checksum.
    pub fn has_checksum(&self) -> bool {
        self.crc.is_some() || self.md5.is_some()
    }

    /// Adds the next bytes.
    pub fn update(&mut self, bytes: &[u8]) {
        if let Some(crc) = &mut self.crc {
            crc.update(bytes);
        }
        if let Some(md5) = &mut self.md5 {
            md5.update(bytes);
        }
    }

    /// Judges the object after its last byte.
    pub fn finish(self, recorded: &Recorded, found: &ObservedObject) -> Verdict {
        if self.crc.is_some_and(|crc| !crc.is_right()) {
            return Verdict::Other;
        }
        match self.md5 {
            Some(md5) => recorded.judge_whole(found, &hex::encode(md5.finalize())),
            None => recorded.judge(found),
        }
    }
}
