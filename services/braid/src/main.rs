//! The `braid` binary.

use std::process::ExitCode;

use mimalloc::MiMalloc;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Calls make many small, short-lived allocations on many threads, which causes lock contention in the
/// standard allocator.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// The most open files that macOS allows whatever the hard limit says.
const OPEN_MAX: u64 = 10_240;

fn main() -> ExitCode {
    raise_open_files();
    braid::run(braid::Braid::of_process())
}

/// Raises the soft limit of open files to the hard one. The usual 1,024 are too few for connections and a cache on disk.
fn raise_open_files() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let raise_to = |current| setrlimit(Resource::Nofile, Rlimit { current, maximum });
    if raise_to(maximum).is_err() && current.is_some_and(|current| current < OPEN_MAX) {
        // The old limit stays if this fails too.
        let _ = raise_to(Some(OPEN_MAX));
    }
}
