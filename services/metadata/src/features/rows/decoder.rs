//! The child processes that decode rows, and their limits.

use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::{fmt, io};

use braid_boxed::boxed;
use braid_checks::{ChildMemory, Outgrown};
use braid_memory_budget::budget;
use braid_preview::{DECODER_ARGUMENT, FromDecoder, Job, Progress, ToDecoder};
use braid_shares::{Capacity, Slot, Slots, Tenant};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};
use tokio::time::{Duration, Instant, sleep_until, timeout_at};

use super::blobs::{Blobs, FILE_MEMORY};
use super::page::{PageCache, page_cache};
use crate::service::Service;

/// Number of processes at once, beside the reserve, for pages, for short diffs and for long ones. No kind waits for another.
const AT_ONCE: usize = 2;
/// The longest time limit of a short diff.
const SHORT_SECONDS: u32 = 30;
/// Number of folders and tables that are listed at once.
const LISTINGS: usize = 4;
/// The most memory of a process, and the longest message that it may send.
const MEMORY_BYTES: usize = 512 << 20;
const MESSAGE_BYTES: u64 = 64 << 20;
/// A process that has lost its parent ends after its time limit on this many cores.
const CORES: u64 = 8;
/// The usual reason for which a process runs out of memory.
const LARGE_PAGES: &str = "A page of Parquet is decoded whole, so write large values in small pages";

/// What the requests for rows of one server share.
pub(crate) struct Decoders {
    program: Option<PathBuf>,
    pages: Slots,
    short_diffs: Slots,
    long_diffs: Slots,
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
}

/// Why a job ended early.
pub(super) enum Stop {
    /// A file or the request is at fault.
    Failed(String),
    Seconds(u32),
    Bytes(u64),
    Memory,
    /// It alone needs more than the pool for child processes, which has this many bytes.
    Pool(u64),
    /// Other work has taken the memory that it needs.
    Budget,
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
            Self::Memory => {
                write!(f, "it needs more than {} MiB of memory. {LARGE_PAGES}", MEMORY_BYTES >> 20)
            }
            Self::Pool(bytes) => write!(
                f,
                "it needs more than the {} MiB that the server's --memory-budget leaves for it. {LARGE_PAGES}",
                bytes >> 20
            ),
            Self::Budget => f.write_str(
                "the server has no memory left for it; try again later, or raise its --memory-budget",
            ),
        }
    }
}

impl Limits {
    pub(super) fn deadline(&self) -> Instant {
        self.began + Duration::from_secs(self.seconds.into())
    }
}

impl Service {
    /// Returns the decoders of this process.
    pub(crate) fn decoders(&self) -> &Arc<Decoders> {
        self.features.get()
    }
}

impl Decoders {
    /// `program` decodes rows when it is given [`DECODER_ARGUMENT`].
    pub(crate) fn new(program: Option<PathBuf>) -> Self {
        let [pages, short_diffs, long_diffs] = [Capacity::of_tasks(AT_ONCE); 3].map(Slots::new);
        let listings = Slots::new(Capacity::of_tasks(LISTINGS));
        Self { program, pages, short_diffs, long_diffs, listings, known_pages: page_cache() }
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
        let slots = match job {
            Job::Page(_) | Job::Pdf(_) => &self.pages,
            Job::Diff(_) if limits.seconds <= SHORT_SECONDS => &self.short_diffs,
            Job::Diff(_) => &self.long_diffs,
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
        let mut memory = ChildMemory::reserve().await?;
        let mut child = self.spawn()?;
        let outgrown = memory.outgrown(child.id().unwrap_or_default(), MEMORY_BYTES);
        let request = ToDecoder { job, cpu_seconds: u64::from(limits.seconds) * CORES };
        let cause = tokio::select! {
            ended = converse(&mut child, request, blobs, limits.bytes, status) => return ended,
            () = sleep_until(limits.deadline()) => return Ok(Some(Stop::Seconds(limits.seconds))),
            cause = outgrown => cause,
        };
        drop((child, memory));
        let pool = budget().scripts.usage();
        Ok(Some(match cause {
            Outgrown::Limit => Stop::Memory,
            Outgrown::Budget(_) if pool.used == 0 => Stop::Pool(pool.limit),
            Outgrown::Budget(_) => Stop::Budget,
        }))
    }

    fn spawn(&self) -> Result<Child> {
        let unable = |cause: String| {
            Error::new(Code::Unavailable, "", format!("this server cannot decode rows: {cause}"))
        };
        let mut command = Command::new(
            self.program.as_ref().ok_or_else(|| unable("it cannot find its own binary".to_owned()))?,
        );
        command.arg(DECODER_ARGUMENT).env_clear().current_dir("/").kill_on_drop(true);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        command.spawn().map_err(|error| unable(error.to_string()))
    }
}

/// Serves the reads of a child.
async fn converse(
    child: &mut Child,
    request: ToDecoder,
    mut blobs: Blobs,
    most_bytes: u64,
    status: &Mutex<Status>,
) -> Result<Option<Stop>> {
    let (mut to, from) = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
    let (mut from, mut left, mut last_read) = (BufReader::new(from), most_bytes, 0);
    let mut reply = Bytes::from(serde_json::to_string(&request).expect("it has no maps") + "\n");
    loop {
        let exchange = async {
            let mut line = Vec::new();
            to.write_all(&std::mem::take(&mut reply)).await?;
            (&mut from).take(MESSAGE_BYTES).read_until(b'\n', &mut line).await?;
            io::Result::Ok(serde_json::from_slice(&line)?)
        };
        let Ok(message) = exchange.await else { break };
        match message {
            FromDecoder::Read { length, .. } if length > left => return Ok(Some(Stop::Bytes(most_bytes))),
            FromDecoder::Read { blob, start, length } => {
                let Some(bytes) = blobs.read(blob, start, length).await? else { break };
                (reply, left, last_read) = (bytes, left - length, blob);
                status.lock().bytes_read += length;
            }
            FromDecoder::Progress(progress) => status.lock().progress = progress,
            FromDecoder::Schema(_) | FromDecoder::Partial(_) => status.lock().result = Some(message),
            FromDecoder::Page(_) | FromDecoder::Diff(_) | FromDecoder::Pdf(_) => {
                status.lock().result = Some(message);
                return Ok(None);
            }
            FromDecoder::Failed(cause) => return Ok(Some(Stop::Failed(cause))),
        }
    }
    let file = blobs.inputs.get(last_read).map_or("a file".to_owned(), |input| format!("'{}'", input.name));
    Ok(Some(Stop::Failed(format!("decoding failed after a read of {file}, which may be damaged"))))
}
