//! Exit codes.

use std::process::ExitCode;

/// The exit codes of the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// 0: success.
    Done,
    /// 1: the server refused the command or was unreachable, or a local operation failed.
    Refused,
    /// 2: invalid usage; no request was sent.
    Usage,
    /// 3: some files of a folder were not transferred, some rows not compared, or some content not erased; they were listed.
    Partial,
    /// 4: a check found faults, or rows differ; they were listed.
    Faulty,
    /// 130: interrupted by the user, as shells report it.
    Interrupted,
}

impl Exit {
    /// Returns the process exit code.
    pub const fn code(self) -> u8 {
        match self {
            Self::Done => 0,
            Self::Refused => 1,
            Self::Usage => 2,
            Self::Partial => 3,
            Self::Faulty => 4,
            Self::Interrupted => 130,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.code())
    }
}
