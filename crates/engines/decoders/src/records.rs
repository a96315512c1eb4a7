//! Jobs that read all records of one file.

use std::ops::Range;

use braid_boxed::boxed;
use braid_checks::ChildMemory;
use braid_preview::{Contents, Element, FromDecoder, Job, for_each_record};
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::decoder::Decoder;
use crate::ended::Ended;
use crate::pool::DecoderPool;

/// The processor time of a job, and what each MiB of its file adds. A slow or busy machine must not make a file look damaged, so
/// this is generous, and the time that passes does not count.
const CPU_SECONDS: u64 = 20;
const CPU_SECONDS_PER_MIB: u64 = 10;
const MAX_CPU_SECONDS: u64 = 3600;
/// Maximum size of one read.
const READ_BYTES: u64 = 8 << 20;

/// A job that reads the records of a file. Dropping it before its end kills the process.
pub struct Records<'a> {
    pool: &'a DecoderPool,
    /// It is `None` after the end.
    decoder: Option<Decoder>,
    size: u64,
}

/// What a job wants of its caller.
pub enum Step {
    /// To [reply](Records::reply) with these bytes of the file.
    Read(Range<u64>),
    /// To take these records, which [`for_each_record`] reads.
    Batch(Vec<u8>),
}

#[boxed]
impl DecoderPool {
    /// Begins to read the records of a file of this size. The caller has reserved `page_bytes` for its pages.
    pub async fn start_records<'p>(
        &'p self,
        contents: Contents,
        size: u64,
        page_bytes: u64,
    ) -> Result<Records<'p>> {
        let seconds = (CPU_SECONDS + (size >> 20) * CPU_SECONDS_PER_MIB).min(MAX_CPU_SECONDS);
        let memory = ChildMemory::reserve_beside(page_bytes).await?;
        let decoder = self.start(Job::Records { contents, size }, seconds, memory)?;
        Ok(Records { pool: self, decoder: Some(decoder), size })
    }

    /// Calls `each` with the batches of a file that is in memory.
    pub(crate) async fn read_batches(
        &self,
        contents: Contents,
        file: Bytes,
        page_bytes: u64,
        each: &mut (dyn FnMut(&[u8]) -> Result<()> + Send + '_),
    ) -> Result<()> {
        let mut records = self.start_records(contents, file.len() as u64, page_bytes).await?;
        while let Some(step) = records.next_step().await? {
            match step {
                Step::Read(range) => records.reply(file.slice(range.start as usize..range.end as usize)),
                Step::Batch(batch) => each(&batch)?,
            }
        }
        Ok(())
    }

    /// Returns the schema at the start of a footer.
    pub async fn read_schema(&self, footer: Bytes) -> Result<Vec<Element>> {
        let mut elements = Vec::new();
        let mut take = |batch: &[u8]| {
            for_each_record(batch, |element| {
                elements.push(element);
                Ok(())
            })
        };
        self.read_batches(Contents::Footer, footer, 0, &mut take).await?;
        Ok(elements)
    }
}

#[boxed]
impl Records<'_> {
    /// Returns `None` after the last record.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if the file is damaged or exceeds a limit. Other codes are not the fault of the file.
    pub async fn next_step(&mut self) -> Result<Option<Step>> {
        let Some(mut decoder) = self.decoder.take() else { return Ok(None) };
        let step = match decoder.receive().await? {
            FromDecoder::Read { start, length: length @ ..=READ_BYTES, .. }
                if start.saturating_add(length) <= self.size =>
            {
                Step::Read(start..start + length)
            }
            FromDecoder::Batch { bytes, .. } => Step::Batch(bytes),
            FromDecoder::Done => {
                self.pool.keep(decoder).await;
                return Ok(None);
            }
            FromDecoder::Failed(cause) => {
                self.pool.keep(decoder).await;
                return Err(Error::new(Code::InvalidArgument, "file", cause));
            }
            _ => return Err(Ended::Crashed.into()),
        };
        self.decoder = Some(decoder);
        Ok(Some(step))
    }

    /// Answers a [`Step::Read`].
    pub fn reply(&mut self, bytes: Bytes) {
        if let Some(decoder) = &mut self.decoder {
            decoder.reply(bytes);
        }
    }
}
