//! The process's limit of open files. foyer keeps a file open for each block of a cache on disk.

use braid_types::{Code, Error};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The most open files that macOS allows whatever the hard limit says.
const OPEN_MAX: u64 = 10_240;

/// Open files that a process needs at least, besides those of the cache.
const OTHER_FILES: usize = 64;

/// Raises the soft limit to the hard one. The usual 1,024 are too few for a cache on disk, or for many connections.
pub fn raise_open_file_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let raise_to = |current| setrlimit(Resource::Nofile, Rlimit { current, maximum });
    if raise_to(maximum).is_err() && current.is_some_and(|current| current < OPEN_MAX) {
        // The old limit stays if this fails too.
        let _ = raise_to(Some(OPEN_MAX));
    }
}

/// Refuses more blocks than the process may open.
pub(crate) fn check_open_files(blocks: usize) -> Result<(), Error> {
    let limit = getrlimit(Resource::Nofile).current;
    let Some(limit) = limit.filter(|limit| *limit < (blocks + OTHER_FILES) as u64) else { return Ok(()) };
    let message = format!(
        "it keeps {blocks} files open, and this process may open {limit} in all: raise the hard limit (ulimit -Hn, \
         LimitNOFILE= of systemd), or lower --cache-disk"
    );
    Err(Error::new(Code::LimitExceeded, "cache", message))
}
