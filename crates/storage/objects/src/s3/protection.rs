//! How the store finds out that the body of a write has changed on its way.
//!
//! A signature can cover the body's SHA-256, which takes longer than all the rest of a large write. It covers only a CRC where
//! the store is known to compare that, and in two cases:
//!
//! * With TLS, which prevents deliberate changes.
//! * For a tree file. The hash would not protect a tree from whoever can change traffic: responses are not signed, and a commit
//!   stores what it has read from them.

use std::sync::atomic::{AtomicBool, Ordering};

use aws_sdk_s3::config::http::HttpResponse;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;

use super::config::S3Config;
use crate::Transport;
use crate::crc::{CRC64_HEADER, crc64, encode_crc64};
use crate::presign::Payload;

/// When a store is sent checksums.
#[derive(Debug)]
pub(super) enum Checksums {
    Always {
        /// Another store may ignore them, as SeaweedFS 4.18 does.
        is_aws: bool,
    },
    /// Only where S3 requires one, which it does not for a write.
    Required,
    /// Some stores refuse checksums, and others ignore them. The value is whether this one answered the latest write with the
    /// right CRC64NVME, which shows that it does neither.
    IfComputed(AtomicBool),
}

/// The body of a write, and its checksums.
pub(super) struct Protected {
    pub(super) payload: Payload,
    /// The name of an algorithm, that of its header, and the checksum to send.
    checksum: Option<(&'static str, &'static str, String)>,
    /// What a store that computes CRC64NVME answers with, if that matters.
    expected_crc64: Option<String>,
}

impl Checksums {
    pub(super) fn new(config: &S3Config) -> Self {
        match config.checksums {
            _ if config.sends_checksums() => Self::Always { is_aws: config.endpoint_url.is_none() },
            Some(_) => Self::Required,
            None => Self::IfComputed(AtomicBool::new(false)),
        }
    }

    pub(super) fn protect(&self, body: Bytes, transport: Transport, is_tree_file: bool) -> Protected {
        let has_tls = transport == Transport::Tls;
        match self {
            Self::Always { is_aws } => {
                let crc = STANDARD.encode(crc32c::crc32c(&body).to_be_bytes());
                let payload =
                    if has_tls && *is_aws { Payload::Unsigned(body) } else { Payload::Signed(body) };
                let checksum = Some(("CRC32C", "x-amz-checksum-crc32c", crc));
                Protected { payload, checksum, expected_crc64: None }
            }
            Self::IfComputed(is_computed) if has_tls || is_tree_file => {
                let crc = encode_crc64(crc64(&body));
                let checksum =
                    is_computed.load(Ordering::Relaxed).then(|| ("CRC64NVME", CRC64_HEADER, crc.clone()));
                let payload =
                    if checksum.is_some() { Payload::Unsigned(body) } else { Payload::Signed(body) };
                Protected { payload, checksum, expected_crc64: Some(crc) }
            }
            Self::IfComputed(_) | Self::Required => {
                Protected { payload: Payload::Signed(body), checksum: None, expected_crc64: None }
            }
        }
    }

    /// Takes note of the response to a successful write.
    pub(super) fn learn(&self, written: &Protected, response: &HttpResponse) {
        if let (Self::IfComputed(is_computed), Some(expected)) = (self, &written.expected_crc64) {
            is_computed.store(response.headers().get(CRC64_HEADER) == Some(expected), Ordering::Relaxed);
        }
    }
}

impl Protected {
    /// Returns the headers to sign and send.
    pub(super) fn headers(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.checksum.iter().flat_map(|(algorithm, header, value)| {
            [("x-amz-sdk-checksum-algorithm", *algorithm), (*header, value.as_str())]
        })
    }
}

#[cfg(test)]
mod tests {
    use aws_sdk_s3::primitives::SdkBody;

    use super::*;

    const BODY: Bytes = Bytes::from_static(b"123456789");

    /// Returns whether the body is signed, and the checksum that is sent.
    fn sent(checksums: &Checksums, transport: Transport, is_tree_file: bool) -> (bool, Option<String>) {
        let protected = checksums.protect(BODY, transport, is_tree_file);
        let checksum = protected.headers().last().map(|(_, value)| value.to_owned());
        (matches!(protected.payload, Payload::Signed(_)), checksum)
    }

    #[test]
    fn a_body_is_unsigned_only_with_a_checksum_that_protects_as_well() {
        let crc32c = || Some("4waSgw==".to_owned());
        let crc64 = || Some("rosUhgp5mIg=".to_owned());
        let computed = |is_computed| Checksums::IfComputed(AtomicBool::new(is_computed));
        assert_eq!(sent(&Checksums::Always { is_aws: true }, Transport::Tls, false), (false, crc32c()));
        assert_eq!(sent(&Checksums::Always { is_aws: false }, Transport::Tls, true), (true, crc32c()));
        assert_eq!(sent(&Checksums::Required, Transport::Tls, true), (true, None));
        assert_eq!(sent(&computed(false), Transport::Tls, true), (true, None));
        assert_eq!(sent(&computed(true), Transport::Tls, false), (false, crc64()));
        assert_eq!(sent(&computed(true), Transport::Plain, true), (false, crc64()));
        assert_eq!(sent(&computed(true), Transport::Plain, false), (true, None));
    }

    #[test]
    fn a_store_is_trusted_only_while_it_answers_with_the_right_crc() {
        let checksums = Checksums::IfComputed(AtomicBool::new(false));
        let right = Some("rosUhgp5mIg=");
        for answer in [None, Some("AAAAAAAAAAA="), right, None, right] {
            let mut response = HttpResponse::new(200.try_into().unwrap(), SdkBody::empty());
            if let Some(answer) = answer {
                response.headers_mut().insert(CRC64_HEADER, answer);
            }
            checksums.learn(&checksums.protect(BODY, Transport::Plain, true), &response);
            assert_eq!(sent(&checksums, Transport::Plain, true).0, answer != right, "{answer:?}");
        }
    }
}
