//! The `braid` binary with an allocator that counts.
//!
//! It connects to the Unix socket in `ALLOCATIONS_SOCKET`, and answers each byte with two little-endian numbers of 8 bytes: its
//! allocations so far, and their bytes. Growing an allocation counts as one.

use std::alloc::System;
use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

fn main() -> io::Result<ExitCode> {
    if let Some(path) = std::env::var_os("ALLOCATIONS_SOCKET") {
        let socket = UnixStream::connect(path)?;
        std::thread::spawn(move || report(socket));
    }
    Ok(braid::run(braid::Braid::of_process()))
}

/// Answers until the socket is closed, without allocating.
fn report(mut socket: UnixStream) -> io::Result<()> {
    loop {
        socket.read_exact(&mut [0])?;
        let stats = ALLOCATOR.stats();
        for number in [stats.allocations + stats.reallocations, stats.bytes_allocated] {
            socket.write_all(&(number as u64).to_le_bytes())?;
        }
    }
}
