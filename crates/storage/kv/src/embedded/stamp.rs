//! Stamps, which show that a log belongs to a database file.
//!
//! Before each checkpoint the log is stamped with the epoch that ends and the one that begins. It has two places for
//! stamps, used in turn, so after any crash it names the epoch that the database has.

use super::{format::LogState, log};

const MAGIC: &[u8; 8] = b"braidlog";
/// Bytes of one place: a block of the disk, so that writing one cannot harm the other.
pub(super) const PLACE: usize = 4096;

/// The announcement of a checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) previous: u64,
    pub(super) next: u64,
}

impl Stamp {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut bytes = [*MAGIC, self.previous.to_be_bytes(), self.next.to_be_bytes()].concat();
        bytes.extend(crc32c::crc32c(&bytes).to_be_bytes());
        bytes
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let (previous, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
        let stamp =
            Self { previous: u64::from_be_bytes(*previous), next: u64::from_be_bytes(*rest.first_chunk()?) };
        bytes.starts_with(&stamp.encode()).then_some(stamp)
    }
}

/// Returns what is in the two places of a log with `capacity` bytes for records.
fn stamps(content: &[u8], capacity: usize) -> [Option<Stamp>; 2] {
    [0, 1].map(|place| Stamp::parse(content.get(capacity + place * PLACE..)?))
}

/// Returns the place that may be overwritten while the database has this epoch.
pub(super) fn free_place(content: &[u8], capacity: usize, epoch: u64) -> usize {
    usize::from(stamps(content, capacity)[0].is_some_and(|stamp| stamp.next == epoch))
}

/// Checks that a log is whole and belongs to the database that records `state`. The error says what is wrong.
pub(super) fn check(content: &[u8], capacity: usize, state: LogState) -> Result<(), String> {
    let length = capacity + if state.sizes.is_some() { 2 * PLACE } else { 0 };
    if state.is_open && content.len() < length {
        let fault = match content.len() {
            0 => "is missing".to_owned(),
            found => format!("was cut short: it has {found} of {length} bytes"),
        };
        return Err(format!("the store was not closed, and its write-ahead log {fault}"));
    }
    if state.sizes.is_none() {
        return Ok(());
    }
    let stamps: Vec<Stamp> = stamps(content, capacity).into_iter().flatten().collect();
    let ends = |epoch| stamps.iter().any(|stamp| stamp.previous == epoch);
    let was_used = |epoch| ends(epoch) || !log::intact(content, epoch).is_empty();
    if stamps.iter().any(|stamp| stamp.previous == state.epoch && was_used(stamp.next)) {
        return Err("the database file is older than its write-ahead log".to_owned());
    }
    // A closed store needs no log, and may have begun a new one.
    let is_new = !state.is_open && (stamps.is_empty() || ends(state.epoch));
    if is_new || stamps.iter().any(|stamp| stamp.next == state.epoch) {
        return Ok(());
    }
    Err("the database file and the write-ahead log are from different times or stores".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_form_is_fixed_and_any_changed_bit_is_found() {
        let stamp = Stamp { previous: 7, next: 8 };
        let stored = stamp.encode();
        assert_eq!(stored[..24], *b"braidlog\0\0\0\0\0\0\0\x07\0\0\0\0\0\0\0\x08");
        assert_eq!(stored[24..], crc32c::crc32c(&stored[..24]).to_be_bytes());
        assert_eq!(Stamp::parse(&stored), Some(stamp));
        for bit in 0..stored.len() * 8 {
            let mut changed = stored.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(Stamp::parse(&changed), None, "bit {bit}");
        }
    }
}
