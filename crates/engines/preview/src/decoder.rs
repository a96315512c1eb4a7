//! The decoder process. Sizes and nesting are claims of a file, and a failed allocation or a stack overflow ends a process. So a child
//! process reads Parquet, rows and PDFs, which can open nothing and asks its parent for ranges of the files.

use std::io::{self, Read, StdoutLock, Write, stdin, stdout};
use std::sync::Arc;

use bytes::Bytes;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};

use crate::job::Job;
use crate::parquet::send_records;
use crate::row_diff::{Progress, RowDiff};
use crate::row_merge::RowMerge;
use crate::table::Table;

/// The only argument of the child process.
pub const DECODER_ARGUMENT: &str = "--serve-rows";

/// A line of JSON on the child's standard input, which begins a job. The next one may follow the job's last message.
#[derive(Debug, Serialize, Deserialize)]
pub struct ToDecoder {
    /// What to do.
    pub job: Job,
    /// The processor time of this job after which the process is ended.
    pub cpu_seconds: u64,
}

/// A message of the child process: one line of JSON on its standard output.
#[derive(Debug, Serialize, Deserialize)]
pub enum FromDecoder {
    /// Asks for a range on standard input. The next one is asked for only when this one has arrived.
    Read {
        /// The id of a [`Blob`](crate::Blob).
        blob: usize,
        /// The first byte.
        start: u64,
        /// The number of bytes, from 1 to 8 MiB.
        length: u64,
    },
    /// The columns of a page, to show if its rows fail.
    Schema(Table),
    /// How far a diff has come.
    Progress(Progress),
    /// What a diff has found so far, to show if it is ended at a limit. It says what it has not compared.
    Partial(RowDiff),
    /// The result of [`Job::Page`].
    Page(Table),
    /// The result of [`Job::Diff`].
    Diff(RowDiff),
    /// The result of [`Job::Merge`]. A merge that is refused ends with [`Self::Failed`].
    Merge(RowMerge),
    /// The result of [`Job::Pdf`], in Base64.
    Pdf(String),
    /// Records of [`Job::Records`], for [`for_each_record`](crate::for_each_record), or the next bytes of the file of a [`Job::Merge`].
    Batch {
        /// The number of bytes, which follow the line.
        length: usize,
        /// The bytes.
        #[serde(skip)]
        bytes: Vec<u8>,
    },
    /// The end of [`Job::Records`].
    Done,
    /// Why it cannot go on: a clause that names the file or the column.
    Failed(String),
}

/// What a job needs of the process that asked for it.
pub trait Parent: Send + Sync {
    /// Returns exactly these bytes of a blob.
    fn read(&self, blob: usize, start: u64, length: u64) -> io::Result<Bytes>;

    /// Takes a message that needs no answer.
    fn tell(&self, message: FromDecoder);
}

/// Does a job in this process, and returns its last message. A damaged file can end the process.
pub fn run_job(job: &Job, parent: &Arc<dyn Parent>) -> FromDecoder {
    let result = match job {
        Job::Page(job) => crate::page::page(job, parent).map(FromDecoder::Page),
        Job::Diff(job) => crate::compare::compare(job, parent).map(FromDecoder::Diff),
        Job::Merge(job) => crate::merge::merge(job, parent).map(FromDecoder::Merge),
        Job::Pdf(blob) => crate::pdf::inert_copy(blob, parent).map(FromDecoder::Pdf),
        Job::Records { contents, size } => {
            let mut deliver = |bytes: Vec<u8>| {
                parent.tell(FromDecoder::Batch { length: bytes.len(), bytes });
                Ok(())
            };
            send_records(contents, *size, parent, &mut deliver).map(|()| FromDecoder::Done)
        }
    };
    result.unwrap_or_else(FromDecoder::Failed)
}

/// Does the jobs that the parent sends to standard input, until that is closed.
pub fn serve_decoder() -> io::Result<()> {
    for resource in [Resource::Nofile, Resource::Fsize, Resource::Core] {
        setrlimit(resource, Rlimit { current: Some(0), maximum: Some(0) })?;
    }
    let parent: Arc<dyn Parent> = Arc::new(Pipes);
    loop {
        let Some(line) = stdin().lines().next().transpose()? else { return Ok(()) };
        let ToDecoder { job, cpu_seconds } = serde_json::from_str(&line)?;
        limit_processor_time(cpu_seconds)?;
        // Huge pages would make the process too large to wait for another job. If the kernel refuses, the job still works.
        #[cfg(target_os = "linux")]
        if matches!(job, Job::Records { .. }) {
            let _ = rustix::thread::disable_transparent_huge_pages(true);
        }
        send(&run_job(&job, &parent))?;
    }
}

/// The system counts the time of earlier jobs too.
fn limit_processor_time(seconds: u64) -> io::Result<()> {
    let used = clock_gettime(ClockId::ProcessCPUTime).tv_sec as u64;
    let maximum = getrlimit(Resource::Cpu).maximum;
    let current = Some((used + seconds).min(maximum.unwrap_or(u64::MAX)));
    Ok(setrlimit(Resource::Cpu, Rlimit { current, maximum })?)
}

struct Pipes;

impl Parent for Pipes {
    fn read(&self, blob: usize, start: u64, length: u64) -> io::Result<Bytes> {
        let mut bytes = vec![0; length as usize];
        // The lock keeps each answer with the thread that asked.
        let mut input = stdin().lock();
        send(&FromDecoder::Read { blob, start, length })?;
        input.read_exact(&mut bytes)?;
        Ok(bytes.into())
    }

    fn tell(&self, message: FromDecoder) {
        // If the parent is gone, the next read fails.
        let _ = send(&message);
    }
}

fn send(message: &FromDecoder) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    if let FromDecoder::Batch { bytes, .. } = message {
        line.extend_from_slice(bytes);
    }
    Unbuffered(stdout().lock()).write_all(&line)
}

/// Standard output without its buffer for lines, which searches all that is written for a line's end.
struct Unbuffered(StdoutLock<'static>);

impl Write for Unbuffered {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(rustix::io::write(&self.0, bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
