//! Records on their way from a decoder to its parent.
//!
//! Each is its length and then MessagePack, because most of a checkpoint is JSON in strings, which JSON would have to escape.

use braid_tables::delta::{EachStored, UriFilter};
use braid_types::{Code, Error};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::rows::Result;

/// A batch is sent at this size. Several fit into the pipe, so both processes work at once.
const BATCH_BYTES: usize = 192 << 10;
/// The most memory of one record.
pub(crate) const RECORD_BYTES: usize = 16 << 20;
const LENGTH_BYTES: usize = size_of::<u32>();
/// No batch is larger.
pub const BATCH_LIMIT_BYTES: usize = 2 * BATCH_BYTES + RECORD_BYTES;

/// The records of a file may take this many times its size, within the two bounds below.
const EXPANSION: u64 = 2_000;
const MIN_TOTAL_BYTES: u64 = 64 << 20;
const MAX_TOTAL_BYTES: u64 = 16 << 30;

pub(crate) type Deliver<'a> = dyn FnMut(Vec<u8>) -> Result<()> + 'a;

/// Collects the records of one file.
pub(crate) struct Batches<'a, 'd> {
    deliver: &'a mut Deliver<'d>,
    batch: Vec<u8>,
    total_bytes: u64,
    most_bytes: u64,
}

impl<'a, 'd> Batches<'a, 'd> {
    pub(crate) fn new(file_size: u64, deliver: &'a mut Deliver<'d>) -> Self {
        let most_bytes = file_size.saturating_mul(EXPANSION).clamp(MIN_TOTAL_BYTES, MAX_TOTAL_BYTES);
        Self { deliver, batch: Vec::new(), total_bytes: 0, most_bytes }
    }

    /// Adds a record, for which the parent needs this much memory.
    pub(crate) fn push(&mut self, record: &impl Serialize, bytes: usize) -> Result<()> {
        self.push_with(bytes, |batch| rmp_serde::encode::write(batch, record))
    }

    /// Adds an action of a checkpoint: first its name, with the URI of its file if that alone identifies it, and then its fields.
    pub(crate) fn push_action(
        &mut self,
        name: &str,
        uri: Option<&str>,
        fields: &impl Serialize,
        bytes: usize,
    ) -> Result<()> {
        self.push_with(bytes, |batch| {
            rmp_serde::encode::write(batch, &(name, uri))?;
            rmp_serde::encode::write(batch, fields)
        })
    }

    fn push_with(
        &mut self,
        bytes: usize,
        write: impl FnOnce(&mut Vec<u8>) -> std::result::Result<(), rmp_serde::encode::Error>,
    ) -> Result<()> {
        if bytes > RECORD_BYTES {
            return Err(format!("it has a row of more than {} MiB", RECORD_BYTES >> 20));
        }
        self.total_bytes += bytes as u64;
        if self.total_bytes > self.most_bytes {
            return Err(format!("it expands to more than {} bytes", self.most_bytes));
        }
        let start = self.batch.len() + LENGTH_BYTES;
        self.batch.resize(start, 0);
        write(&mut self.batch).map_err(|error| error.to_string())?;
        let (before, encoded) = self.batch.split_at_mut(start);
        before[start - LENGTH_BYTES..].copy_from_slice(&(encoded.len() as u32).to_le_bytes());
        if self.batch.len() < BATCH_BYTES {
            return Ok(());
        }
        (self.deliver)(std::mem::replace(&mut self.batch, Vec::with_capacity(BATCH_BYTES + BATCH_BYTES / 8)))
    }

    pub(crate) fn finish(self) -> Result<()> {
        if self.batch.is_empty() { Ok(()) } else { (self.deliver)(self.batch) }
    }
}

/// Calls `each` with the records of a batch, or of several that were joined.
pub fn for_each_record<R: DeserializeOwned>(
    batch: &[u8],
    mut each: impl FnMut(R) -> braid_types::Result<()>,
) -> braid_types::Result<()> {
    split(batch).try_for_each(|record| each(rmp_serde::from_slice(record?).map_err(|_| damaged())?))
}

/// Calls `each` with the actions in a batch of a checkpoint. Most reads want few of its files, so those that `may_want` refuses are
/// not built.
pub fn for_each_action(
    batch: &[u8],
    may_want: &UriFilter<'_>,
    each: &mut EachStored<'_>,
) -> braid_types::Result<()> {
    for record in split(batch) {
        let mut parts = rmp_serde::Deserializer::from_read_ref(record?);
        let (name, uri) = <(&str, Option<&str>)>::deserialize(&mut parts).map_err(|_| damaged())?;
        if uri.is_none_or(may_want) {
            each(name, Value::deserialize(&mut parts).map_err(|_| damaged())?)?;
        }
    }
    Ok(())
}

fn split(mut batch: &[u8]) -> impl Iterator<Item = braid_types::Result<&[u8]>> {
    std::iter::from_fn(move || {
        let (length, rest) = batch.split_first_chunk()?;
        let parts = rest.split_at_checked(u32::from_le_bytes(*length) as usize);
        batch = parts.map_or(&[], |(_, later)| later);
        Some(parts.map(|(record, _)| record).ok_or_else(damaged))
    })
}

fn damaged() -> Error {
    Error::new(Code::Internal, "decoder", "the decoder has sent a damaged record")
}
