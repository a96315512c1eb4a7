//! Why a process has ended within a job.

use std::fmt;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use braid_tables::out_of_memory;
use braid_types::{Code, Error, Reason};
use rustix::process::Signal;

/// The most memory of a process.
pub(crate) const MEMORY_BYTES: usize = 512 << 20;
/// The usual reason for which a process runs out of memory.
const LARGE_PAGES: &str = "A page of Parquet is decoded whole, so write large values in small pages";

/// Why a process has ended within a job. It is shown as a clause about the job's file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ended {
    /// It needs more memory than any process may have.
    Memory,
    /// It alone needs more than the pool for child processes, which has this many bytes.
    Pool(u64),
    /// Other work has taken the memory that it needs.
    Budget,
    /// It has used up its processor time.
    Time,
    /// An allocation has failed, its stack has overflowed, or it has broken the protocol.
    Crashed,
    /// Something else has ended it, so its file may be sound.
    Lost,
}

impl Ended {
    pub(crate) fn of_status(status: ExitStatus) -> Self {
        match status.signal().and_then(Signal::from_named_raw) {
            Some(Signal::XCPU) => Self::Time,
            Some(Signal::ABORT | Signal::SEGV | Signal::BUS | Signal::ILL) => Self::Crashed,
            _ => Self::Lost,
        }
    }
}

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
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
            Self::Time => f.write_str("it takes far longer to decode than a file of its size should"),
            Self::Crashed => f.write_str("it is damaged, or nested too deeply to be decoded"),
            Self::Lost => f.write_str("the process that decoded it was ended; try again"),
        }
    }
}

/// Only what any server would meet is the fault of the file. A merge takes that for a conflict, which a strategy may resolve.
impl From<Ended> for Error {
    fn from(ended: Ended) -> Self {
        let error = |code| Self::new(code, "file", ended.to_string());
        match ended {
            Ended::Memory | Ended::Time | Ended::Crashed => error(Code::InvalidArgument),
            Ended::Pool(_) => out_of_memory(ended),
            Ended::Budget => error(Code::Busy).with_reason(Reason::Overloaded),
            Ended::Lost => error(Code::Unavailable),
        }
    }
}
