//! The write-ahead log: a batch of commits is durable after one write to it and one sync.
//!
//! The log has a fixed size. A *checkpoint* makes the database durable and begins the next *epoch*, whose records overwrite the log from
//! its start. Replaying an epoch twice gives the same state as replaying it once. `docs/internals/formats/embedded-store.md` has the layout.

use super::stamp::{PLACE, Stamp};
use crate::Timestamp;
use redb::StorageBackend;
use std::io;

/// Epoch (8), checksum (4), length of the changes (4), greatest timestamp (8).
const HEADER: usize = 24;
/// The length of a value that stands for a deletion.
const DELETED: u32 = u32::MAX;

/// The log's file, and the place of its next record.
pub(super) struct Log {
    file: Box<dyn StorageBackend>,
    capacity: usize,
    epoch: u64,
    end: usize,
    /// The place of the next stamp: 0 or 1.
    place: usize,
}

/// The changes of one batch, as far as the log has room for them.
pub(super) struct Record {
    bytes: Vec<u8>,
    room: usize,
    fits: bool,
}

/// A record that was read back.
pub(super) struct Logged<'a> {
    /// The greatest timestamp of its commits.
    pub(super) last: Timestamp,
    changes: &'a [u8],
}

impl Log {
    /// Makes the file durably long enough for `capacity` bytes of records, and the stamps. Its content stays.
    pub(super) fn new(
        file: Box<dyn StorageBackend>,
        capacity: usize,
        epoch: u64,
        place: usize,
    ) -> io::Result<Self> {
        file.set_len(file.len()?.max((capacity + 2 * PLACE) as u64))?;
        file.sync_data()?;
        Ok(Self { file, capacity, epoch, end: 0, place })
    }

    /// Overwrites records that are no longer needed. Their blocks are allocated then: appends sync faster, and need no free space.
    pub(super) fn clear(&self) -> io::Result<()> {
        self.file.write(0, &vec![0; self.capacity])?;
        self.file.sync_data()
    }

    /// Returns the bytes for records.
    pub(super) fn capacity(&self) -> usize {
        self.capacity
    }

    /// Durably announces a checkpoint that skips `leap` epochs. Returns the epoch that it begins.
    pub(super) fn stamp(&self, leap: u64) -> io::Result<u64> {
        let stamp = Stamp { previous: self.epoch, next: self.epoch.wrapping_add(leap).wrapping_add(1) };
        self.file.write((self.capacity + self.place * PLACE) as u64, &stamp.encode())?;
        self.file.sync_data()?;
        Ok(stamp.next)
    }

    /// Begins the next record.
    pub(super) fn record(&self) -> Record {
        let room = self.capacity - self.end;
        Record { bytes: vec![0; HEADER], room, fits: HEADER <= room }
    }

    /// Makes a record durable that [fits](Record::fits).
    pub(super) fn append(&mut self, record: Record, last: Timestamp) -> io::Result<()> {
        let mut bytes = record.bytes;
        let length = length(bytes.len() - HEADER);
        bytes[..8].copy_from_slice(&self.epoch.to_be_bytes());
        bytes[12..16].copy_from_slice(&length.to_be_bytes());
        bytes[16..HEADER].copy_from_slice(&u64::from(last).to_be_bytes());
        let checksum = checksum(self.epoch, &bytes[12..]);
        bytes[8..12].copy_from_slice(&checksum.to_be_bytes());
        self.file.write(self.end as u64, &bytes)?;
        self.file.sync_data()?;
        self.end += bytes.len();
        Ok(())
    }

    /// Begins the epoch that a checkpoint has made durable.
    pub(super) fn restart(&mut self, epoch: u64) {
        (self.epoch, self.end, self.place) = (epoch, 0, 1 - self.place);
    }
}

/// Reads the whole log.
pub(super) fn read(file: &dyn StorageBackend) -> io::Result<Vec<u8>> {
    let mut content = vec![0; usize::try_from(file.len()?).map_err(io::Error::other)?];
    file.read(0, &mut content)?;
    Ok(content)
}

/// Returns the records of an epoch, in order, up to the first that is not whole.
pub(super) fn intact(content: &[u8], epoch: u64) -> Vec<Logged<'_>> {
    let (mut records, mut end) = (Vec::new(), 0);
    while let Some(record) = parse(&content[end..], epoch) {
        end += HEADER + record.changes.len();
        records.push(record);
    }
    records
}

/// Checks that no record follows a damaged one. A last one that was not written whole was never acknowledged.
pub(super) fn check(content: &[u8], epoch: u64) -> Result<(), String> {
    let end: usize = intact(content, epoch).iter().map(|record| HEADER + record.changes.len()).sum();
    // A record is written only when the one before it is durable.
    if (end..content.len()).any(|at| parse(&content[at..], epoch).is_some()) {
        return Err(format!("the write-ahead log is damaged at byte {end}"));
    }
    Ok(())
}

fn parse(bytes: &[u8], epoch: u64) -> Option<Logged<'_>> {
    let (stored, covered) = bytes.strip_prefix(&epoch.to_be_bytes())?.split_first_chunk()?;
    let (length, rest) = covered.split_first_chunk()?;
    let (last, rest) = rest.split_first_chunk()?;
    let changes = rest.get(..u32::from_be_bytes(*length) as usize)?;
    let is_whole = u32::from_be_bytes(*stored) == checksum(epoch, &covered[..12 + changes.len()]);
    is_whole.then(|| Logged { last: u64::from_be_bytes(*last).into(), changes })
}

fn checksum(epoch: u64, covered: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&epoch.to_be_bytes()), covered)
}

fn length(bytes: usize) -> u32 {
    u32::try_from(bytes).expect("a log is smaller than 4 GiB")
}

impl Record {
    /// Adds a key with its stored value, or its deletion.
    pub(super) fn push(&mut self, key: &[u8], value: Option<&[u8]>) {
        self.fits &= self.bytes.len() + 8 + key.len() + value.map_or(0, <[u8]>::len) <= self.room;
        if self.fits {
            self.bytes.extend(length(key.len()).to_be_bytes());
            self.bytes.extend(value.map_or(DELETED, |value| length(value.len())).to_be_bytes());
            self.bytes.extend_from_slice(key);
            self.bytes.extend_from_slice(value.unwrap_or_default());
        }
    }

    /// Returns whether the log has room for all that was added.
    pub(super) fn fits(&self) -> bool {
        self.fits
    }
}

impl<'a> Logged<'a> {
    /// Returns the keys with their stored values, in the order of writing; no value is a deletion.
    pub(super) fn changes(&self) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> {
        let mut rest = self.changes;
        std::iter::from_fn(move || {
            let (key, after) = rest.split_first_chunk()?;
            let (value, after) = after.split_first_chunk()?;
            let (key, after) = after.split_at_checked(u32::from_be_bytes(*key) as usize)?;
            let length = Some(u32::from_be_bytes(*value)).filter(|length| *length != DELETED);
            let (value, after) = after.split_at_checked(length.unwrap_or_default() as usize)?;
            rest = after;
            Some((key, length.map(|_| value)))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use redb::backends::InMemoryBackend;

    type Changes = Vec<(Vec<u8>, Option<Vec<u8>>)>;

    fn log(capacity: usize) -> Log {
        Log::new(Box::new(InMemoryBackend::new()), capacity, 7, 0).unwrap()
    }

    fn append(log: &mut Log, changes: &Changes) {
        let mut record = log.record();
        changes.iter().for_each(|(key, value)| record.push(key, value.as_deref()));
        assert!(record.fits());
        log.append(record, 9.into()).unwrap();
    }

    fn replayed(content: &[u8], epoch: u64) -> Result<Vec<Changes>, String> {
        check(content, epoch)?;
        let owned = |(key, value): (&[u8], Option<&[u8]>)| (key.to_vec(), value.map(<[u8]>::to_vec));
        Ok(intact(content, epoch).iter().map(|record| record.changes().map(owned).collect()).collect())
    }

    fn batch() -> Changes {
        vec![(b"a".to_vec(), Some(b"new".to_vec())), (b"b".to_vec(), None)]
    }

    #[test]
    fn the_stored_form_is_fixed() {
        let mut log = log(45);
        append(&mut log, &batch());
        let content = read(&*log.file).unwrap();
        let content = &content[..45];
        assert_eq!(content[..8], 7_u64.to_be_bytes());
        assert_eq!(content[8..12], crc32c::crc32c(&[&content[..8], &content[12..]].concat()).to_be_bytes());
        let changes = b"\0\0\0\x01\0\0\0\x03anew\0\0\0\x01\xff\xff\xff\xffb";
        assert_eq!(content[12..], [b"\0\0\0\x15\0\0\0\0\0\0\0\x09", &changes[..]].concat());
        assert!(!log.record().fits());
    }

    #[test]
    fn records_of_an_earlier_epoch_are_not_replayed() {
        let mut log = log(1000);
        (0..3).for_each(|_| append(&mut log, &batch()));
        log.restart(8);
        append(&mut log, &batch());
        assert_eq!(replayed(&read(&*log.file).unwrap(), 8), Ok(vec![batch()]));
    }

    #[test]
    fn a_damaged_record_is_left_out_only_if_it_is_the_last() {
        let mut log = log(100);
        (0..2).for_each(|_| append(&mut log, &batch()));
        let content = read(&*log.file).unwrap();
        for bit in 0..90 * 8 {
            let mut damaged = content.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            let named = "the write-ahead log is damaged at byte 0".to_owned();
            assert_eq!(replayed(&damaged, 7), if bit < 45 * 8 { Err(named) } else { Ok(vec![batch()]) });
        }
    }

    proptest! {
        #[test]
        fn what_was_appended_is_replayed(batches in prop::collection::vec(prop::collection::vec(any::<(Vec<u8>, Option<Vec<u8>>)>(), 0..4), 0..4)) {
            let mut log = log(4000);
            batches.iter().for_each(|changes| append(&mut log, changes));
            prop_assert_eq!(replayed(&read(&*log.file).unwrap(), 7), Ok(batches));
        }
    }
}
