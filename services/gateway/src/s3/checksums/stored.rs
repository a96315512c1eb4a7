//! The stored form of checksums, as `docs/internals/formats/range.md` describes it. No bytes mean that nothing is kept.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_s3_server::protocol::Algorithm;
use bytes::{Buf, BufMut, Bytes};
use s3s::dto::Checksum;
use s3s::{S3Result, s3_error as refuse};

use super::{Kept, KeptPart, Method, SentPart};

const FORMAT: u8 = 1;

impl Kept {
    /// Encodes `format | algorithm | is composite | value | (size | value)…`.
    pub(in crate::s3) fn encode(&self) -> Bytes {
        if *self == Self::default() {
            return Bytes::new();
        }
        let method =
            self.method.map_or([0, 0], |method| [method.algorithm as u8, method.is_composite.into()]);
        let mut stored = vec![FORMAT, method[0], method[1]];
        put_value(&mut stored, &self.value);
        for part in &self.parts {
            stored.put_u64(part.size);
            put_value(&mut stored, &part.value);
        }
        stored.into()
    }

    pub(in crate::s3) fn decode(stored: &[u8]) -> S3Result<Self> {
        let kept = decode(stored, |rest| {
            let (number, is_composite) = (rest.try_get_u8().ok()?, rest.try_get_u8().ok()? == 1);
            let method =
                if number == 0 { None } else { Some(Method { algorithm: algorithm(number)?, is_composite }) };
            let mut kept = Self { method, value: take_value(rest)?, parts: Vec::new() };
            while !rest.is_empty() {
                kept.parts.push(KeptPart { size: rest.try_get_u64().ok()?, value: take_value(rest)? });
            }
            Some(kept)
        });
        kept.map(Option::unwrap_or_default)
    }
}

impl SentPart {
    /// Encodes `format | size | (algorithm | value)…`.
    pub(in crate::s3) fn encode(&self) -> Bytes {
        let mut stored = vec![FORMAT];
        stored.put_u64(self.size);
        for algorithm in Algorithm::ALL {
            if let Some(value) = algorithm.bytes(&self.checksums) {
                stored.push(algorithm as u8);
                put_value(&mut stored, &value);
            }
        }
        stored.into()
    }

    /// Decodes a part; `None` for one that did not pass through this API.
    pub(in crate::s3) fn decode(stored: &[u8]) -> S3Result<Option<Self>> {
        decode(stored, |rest| {
            let mut part = Self { size: rest.try_get_u64().ok()?, checksums: Checksum::default() };
            while let Ok(number) = rest.try_get_u8() {
                algorithm(number)?.set(&mut part.checksums, STANDARD.encode(take_value(rest)?));
            }
            Some(part)
        })
    }
}

fn decode<T>(stored: &[u8], read: impl FnOnce(&mut &[u8]) -> Option<T>) -> S3Result<Option<T>> {
    match stored.split_first() {
        None => Ok(None),
        Some((&FORMAT, mut rest)) => read(&mut rest)
            .map(Some)
            .ok_or_else(|| refuse!(InternalError, "the stored checksums cannot be read")),
        Some((other, _)) => Err(refuse!(
            InternalError,
            "checksums are stored in format {other}; this version reads up to {FORMAT}"
        )),
    }
}

fn algorithm(number: u8) -> Option<Algorithm> {
    Algorithm::ALL.into_iter().find(|algorithm| *algorithm as u8 == number)
}

fn put_value(stored: &mut Vec<u8>, value: &[u8]) {
    stored.push(u8::try_from(value.len()).expect("a checksum is short"));
    stored.extend_from_slice(value);
}

fn take_value(rest: &mut &[u8]) -> Option<Vec<u8>> {
    let length = usize::from(rest.try_get_u8().ok()?);
    rest.split_off(..length).map(<[u8]>::to_vec)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_format_1_are_fixed() {
        let kept = Kept {
            method: Some(Method { algorithm: Algorithm::Crc32c, is_composite: true }),
            value: b"wxyz".to_vec(),
            parts: vec![KeptPart { size: 258, value: b"abcd".to_vec() }],
        };
        let stored = b"\x01\x02\x01\x04wxyz\0\0\0\0\0\0\x01\x02\x04abcd";
        assert_eq!((&kept.encode()[..], &Kept::decode(stored).unwrap()), (&stored[..], &kept));
        let checksums = Checksum { checksum_crc32: Some("YWJjZA==".to_owned()), ..Checksum::default() };
        let (part, stored) = (SentPart { size: 3, checksums }, b"\x01\0\0\0\0\0\0\0\x03\x01\x04abcd");
        assert_eq!(&part.encode()[..], stored);
        assert_eq!(SentPart::decode(stored).unwrap(), Some(part));
        assert!(Kept::default().encode().is_empty());
        assert_eq!(Kept::decode(b"").unwrap(), Kept::default());
    }

    #[test]
    fn what_is_cut_short_or_newer_is_refused() {
        for stored in [&b"\x01"[..], b"\x01\x09\0\0", b"\x01\x01\0\x04abc", b"\x01\x01\0\0\0"] {
            assert!(Kept::decode(stored).is_err(), "{stored:?}");
        }
        assert!(Kept::decode(b"\x02").unwrap_err().message().unwrap().contains("format 2"));
    }
}
