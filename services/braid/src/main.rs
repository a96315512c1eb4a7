//! The `braid` binary.

use std::process::ExitCode;

use mimalloc::MiMalloc;

/// Calls make many small, short-lived allocations on many threads, which causes lock contention in the
/// standard allocator.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> ExitCode {
    braid::run(braid::Braid::of_process())
}
