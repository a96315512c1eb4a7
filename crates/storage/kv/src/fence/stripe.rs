//! The stored form of a stripe: `version (1) | flags (1: sealed, 2: watched) | next (8, big endian) | ignored (8)`.

use super::FenceError;
use bytes::{Buf, BufMut, Bytes, BytesMut};

const VERSION: u8 = 1;
const LENGTH: usize = 18;
const SEALED: u8 = 1;
const WATCHED: u8 = 2;

/// The value of a lane's key. The default represents a missing key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stripe {
    /// Whether writers are rejected.
    pub sealed: bool,
    /// Whether a reader follows the lane's numbers, so that its writers need not tell of each. Whoever clears it writes the stripe,
    /// and so conflicts with the writers that rely on it.
    pub is_watched: bool,
    /// The number for the next writer.
    pub next: u64,
}

impl Stripe {
    /// Decodes what is stored under a lane's key.
    ///
    /// # Errors
    /// [`FenceError::Unreadable`].
    pub fn read(key: &Bytes, value: Option<Bytes>) -> Result<Self, FenceError> {
        match value {
            None => Ok(Self::default()),
            Some(value) => Self::decode(&value).ok_or_else(|| FenceError::Unreadable { key: key.clone() }),
        }
    }

    /// Returns the stored form.
    pub fn encode(self) -> Bytes {
        let mut out = BytesMut::with_capacity(LENGTH);
        out.put_u8(VERSION);
        out.put_u8(u8::from(self.sealed) * SEALED + u8::from(self.is_watched) * WATCHED);
        out.put_u64(self.next);
        out.put_u64(0);
        out.freeze()
    }

    /// Decodes a stripe; `None` if the bytes are not a stripe of this version.
    fn decode(mut bytes: &[u8]) -> Option<Self> {
        if bytes.len() != LENGTH || bytes.get_u8() != VERSION {
            return None;
        }
        let flags = bytes.get_u8();
        let stripe =
            Self { sealed: flags & SEALED != 0, is_watched: flags & WATCHED != 0, next: bytes.get_u64() };
        (flags <= SEALED | WATCHED).then_some(stripe)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn the_stored_form_is_fixed() {
        let stripe = Stripe { sealed: true, is_watched: false, next: 0x0102 };
        assert_eq!(&stripe.encode()[..], b"\x01\x01\0\0\0\0\0\0\x01\x02\0\0\0\0\0\0\0\0");
        let with_a_counter_at_the_end = b"\x01\x01\0\0\0\0\0\0\x01\x02\0\0\0\0\0\0\0\x03";
        assert_eq!(Stripe::decode(with_a_counter_at_the_end), Some(stripe));
        assert_eq!(Stripe { is_watched: true, ..Stripe::default() }.encode()[1], 2);
    }

    #[test]
    fn other_versions_and_torn_values_are_refused() {
        let good = Stripe::default().encode();
        assert_eq!(Stripe::decode(&good[..17]), None);
        for (at, byte) in [(0, 2), (1, 4)] {
            let mut bad = good.to_vec();
            bad[at] = byte;
            assert_eq!(Stripe::decode(&bad), None, "byte {at} = {byte}");
        }
    }

    proptest! {
        #[test]
        fn encoding_round_trips(sealed: bool, is_watched: bool, next: u64) {
            let stripe = Stripe { sealed, is_watched, next };
            prop_assert_eq!(Stripe::decode(&stripe.encode()), Some(stripe));
        }
    }
}
