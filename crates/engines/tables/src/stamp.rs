//! The time and the randomness of a change.

use braid_types::{Random, Time};

/// The time of a change, and an id that no other change has.
#[derive(Debug, Clone, Copy)]
pub struct Stamp {
    /// Milliseconds since 1970.
    pub(crate) millis: i64,
    pub(crate) id: [u8; 16],
}

pub(crate) fn format_uuid(id: [u8; 16]) -> String {
    [&id[..4], &id[4..6], &id[6..8], &id[8..10], &id[10..]].map(hex::encode).join("-")
}

impl Stamp {
    /// Creates a stamp.
    pub fn new(now: Time, random: &dyn Random) -> Self {
        Self {
            millis: now.seconds.saturating_mul(1000) + i64::from(now.nanos) / 1_000_000,
            id: random.bytes(),
        }
    }

    /// Returns the id as a UUID of version 4.
    pub fn uuid(&self) -> String {
        let mut id = self.id;
        (id[6], id[8]) = (id[6] & 0x0f | 0x40, id[8] & 0x3f | 0x80);
        format_uuid(id)
    }

    /// Returns the stamp of one of several snapshots or versions that a change writes.
    pub(crate) fn step(&self, index: usize) -> Self {
        Self { id: u128::from_be_bytes(self.id).wrapping_add(index as u128).to_be_bytes(), ..*self }
    }

    /// Returns the id as a positive number.
    pub(crate) fn number(&self) -> i64 {
        (u128::from_be_bytes(self.id) as i64 & i64::MAX).max(1)
    }
}
