//! The jobs that decode rows: their turns and their limits.

use std::fmt;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_checks::ChildMemory;
use braid_decoders::{Decoder, DecoderPool, Ended};
use braid_preview::api::MAX_MEMORY;
use braid_preview::{FromDecoder, Job, Progress};
use braid_resources::memory_budget::budget;
use braid_resources::shares::{Capacity, Slot, Slots, Tenant};
use braid_service::Service;
use braid_types::{Code, Error, Result};
use parking_lot::Mutex;
use tokio::time::{Duration, Instant, timeout_at};

use super::blobs::{Blobs, FILE_MEMORY};
use super::merged_bytes::MergedBytes;
use super::page::{PageCache, page_cache};

/// Number of processes at once, beside the reserve, for pages, for short diffs, for short merges, and for long diffs and merges. No
/// kind waits for another.
const AT_ONCE: usize = 2;
/// The longest time limit of a short diff.
const SHORT_SECONDS: u32 = 30;
/// The most data of a short merge. Those run in the queues of branches.
const SHORT_MERGE_BYTES: u64 = 16 << 20;
/// Number of folders and tables that are listed at once.
const LISTINGS: usize = 4;
/// A process that has lost its parent ends after its time limit on this many cores.
const CORES: u64 = 8;
/// The least memory that a decoder plans with.
const LEAST_MEMORY: u64 = 16 << 20;

/// What the requests for rows of one server share.
pub struct Decoders {
    pool: DecoderPool,
    pages: Slots,
    short_diffs: Slots,
    long_diffs: Slots,
    short_merges: Slots,
    listings: Slots,
    pub(super) known_pages: PageCache,
}

/// The limits of one job.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    pub(super) began: Instant,
    pub(super) seconds: u32,
    pub(super) bytes: u64,
}

/// What is known of a job while it runs.
#[derive(Default)]
pub(super) struct Status {
    pub(super) progress: Progress,
    pub(super) bytes_read: u64,
    /// The latest result, which is preliminary unless the job ended by itself.
    pub(super) result: Option<FromDecoder>,
    /// Whether the process has ended without saying why. Its files may then be sound.
    pub(super) has_broken_off: bool,
}

/// Why a job ended early.
pub(super) enum Stop {
    /// A file or the request is at fault.
    Failed(String),
    Seconds(u32),
    Bytes(u64),
    /// Its process has run out of memory.
    Ended(Ended),
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(cause) => f.write_str(cause),
            Self::Seconds(seconds) => write!(f, "it takes more than the limit of {seconds} s"),
            Self::Bytes(bytes) if *bytes > 0 && bytes.is_multiple_of(1 << 20) => {
                write!(f, "it reads more than the limit of {} MiB", bytes >> 20)
            }
            Self::Bytes(bytes) => write!(f, "it reads more than the limit of {bytes} bytes"),
            Self::Ended(ended) => ended.fmt(f),
        }
    }
}

impl Limits {
    pub(super) fn deadline(&self) -> Instant {
        self.began + Duration::from_secs(self.seconds.into())
    }
}

/// Returns the memory that a diff or a merge plans with. Two long ones leave a third of the pool to previews, scripts and another user.
pub(super) fn plan_decoder_memory() -> u64 {
    (budget().scripts.usage().limit / 3).clamp(LEAST_MEMORY, MAX_MEMORY)
}

/// Returns the decoders of this process.
pub(crate) fn get_decoders(service: &Service) -> &Arc<Decoders> {
    service.features.get()
}

impl Decoders {
    /// Creates the shared state for jobs that take their decoders from `pool`.
    pub fn new(pool: DecoderPool) -> Self {
        let [pages, short_diffs, long_diffs, short_merges] = [Capacity::of_tasks(AT_ONCE); 4].map(Slots::new);
        let listings = Slots::new(Capacity::of_tasks(LISTINGS));
        Self { pool, pages, short_diffs, long_diffs, short_merges, listings, known_pages: page_cache() }
    }

    pub(super) async fn turn_to_list(&self) -> Slot {
        self.listings.take(Tenant::current(), 1).await
    }

    /// Does a job, and leaves its result in `status`. Errors are the server's or the store's. Dropping this kills the process.
    #[boxed]
    pub(super) async fn run(
        &self,
        job: Job,
        blobs: Blobs,
        limits: Limits,
        status: &Mutex<Status>,
    ) -> Result<Option<Stop>> {
        self.run_with_output(job, blobs, limits, status, None).await
    }

    /// Like [`run`](Self::run). `output` takes the file that a merge sends.
    #[boxed]
    pub(super) async fn run_with_output(
        &self,
        job: Job,
        blobs: Blobs,
        limits: Limits,
        status: &Mutex<Status>,
        output: Option<&mut MergedBytes>,
    ) -> Result<Option<Stop>> {
        let bytes = blobs.inputs.iter().map(|input| input.size).fold(0, u64::saturating_add);
        let slots = match job {
            Job::Page(_) | Job::Pdf(_) | Job::Records { .. } => &self.pages,
            Job::Merge(_) if bytes <= SHORT_MERGE_BYTES => &self.short_merges,
            Job::Diff(_) if limits.seconds <= SHORT_SECONDS => &self.short_diffs,
            Job::Diff(_) | Job::Merge(_) => &self.long_diffs,
        };
        let _files = budget().streams.reserve(blobs.inputs.len() as u64 * FILE_MEMORY).await?;
        let _slot = timeout_at(limits.deadline(), slots.take(Tenant::current(), 1)).await.map_err(|_| {
            Error::new(
                Code::Unavailable,
                "",
                "the server is busy with the rows of other requests: try again later",
            )
        })?;
        let _buffers = budget().downloads.reserve(blobs.buffer_bytes()).await?;
        let memory = ChildMemory::reserve().await?;
        let decoder = self.pool.start(job, u64::from(limits.seconds) * CORES, memory)?;
        let ended =
            timeout_at(limits.deadline(), converse(decoder, blobs, limits.bytes, status, output)).await;
        ended.unwrap_or(Ok(Some(Stop::Seconds(limits.seconds))))
    }
}

/// Serves the reads of a child.
async fn converse(
    mut decoder: Decoder,
    mut blobs: Blobs,
    most_bytes: u64,
    status: &Mutex<Status>,
    mut output: Option<&mut MergedBytes>,
) -> Result<Option<Stop>> {
    let (mut left, mut last_read) = (most_bytes, 0);
    loop {
        let message = match decoder.receive().await {
            Ok(message) => message,
            Err(ended @ (Ended::Memory | Ended::Pool(_) | Ended::Budget)) => {
                return Ok(Some(Stop::Ended(ended)));
            }
            Err(Ended::Time | Ended::Crashed | Ended::Lost) => break,
        };
        match message {
            FromDecoder::Read { length, .. } if length > left => return Ok(Some(Stop::Bytes(most_bytes))),
            FromDecoder::Read { blob, start, length } => {
                let Some(bytes) = blobs.read(blob, start, length).await? else { break };
                decoder.reply(bytes);
                (left, last_read) = (left - length, blob);
                status.lock().bytes_read += length;
            }
            FromDecoder::Progress(progress) => status.lock().progress = progress,
            FromDecoder::Schema(_) | FromDecoder::Partial(_) => status.lock().result = Some(message),
            FromDecoder::Page(_) | FromDecoder::Diff(_) | FromDecoder::Merge(_) | FromDecoder::Pdf(_) => {
                status.lock().result = Some(message);
                return Ok(None);
            }
            FromDecoder::Failed(cause) => return Ok(Some(Stop::Failed(cause))),
            FromDecoder::Batch { bytes, .. } => match &mut output {
                Some(output) => output.push(bytes.into()).await,
                None => break,
            },
            FromDecoder::Done => break,
        }
    }
    status.lock().has_broken_off = true;
    let file = blobs.inputs.get(last_read).map_or("a file".to_owned(), |input| format!("'{}'", input.name));
    Ok(Some(Stop::Failed(format!("decoding failed after a read of {file}, which may be damaged"))))
}
