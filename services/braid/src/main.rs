//! The `braid` binary.

use std::process::ExitCode;

use mimalloc::MiMalloc;

/// Calls make many small things that live shortly, on many threads: the standard allocator waits for locks then.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> ExitCode {
    braid::run(braid::Braid::of_process())
}
