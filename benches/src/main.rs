//! `make bench [PARTS="range tree tree/PART service merging gateway"]`: prints the figures of
//! the named suites, or of all suites.

use mimalloc::MiMalloc;

/// The same allocator as in the `braid` binary.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> anyhow::Result<()> {
    let names: Vec<String> = std::env::args().skip(1).collect();
    braid_benches::run(&names)
}
