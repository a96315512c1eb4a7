//! The option for a server's memory budget.

use std::path::PathBuf;

use braid_resources::memory_budget::{Budget, budget};
use braid_resources::system_memory::{find_default_budget, find_memory_limit, is_folder_in_memory};
use braid_types::parse_size;
use clap::Args;

/// With huge pages, the allocator holds hundreds of MiB that it does not use. A smaller budget has no room for that.
#[cfg(target_os = "linux")]
const HUGE_PAGES_FROM_BYTES: u64 = 8 << 30;

/// Options for the memory of this process.
#[derive(Debug, Default, Args)]
pub(crate) struct MemoryOptions {
    /// Memory that this process divides among caches, uploads, listings and scripts, such as 4GiB [default: the container's
    /// limit, or else the machine's memory]
    #[arg(long, value_name = "SIZE", env = "BRAID_MEMORY_BUDGET", value_parser = budget_size)]
    memory_budget: Option<u64>,
}

fn budget_size(text: &str) -> Result<u64, &'static str> {
    parse_size(text).filter(|bytes| *bytes >= 256 << 20).ok_or("it must be at least 256MiB, such as 4GiB")
}

impl MemoryOptions {
    /// Returns the budget in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.memory_budget.unwrap_or_else(find_default_budget)
    }

    /// Sets the budget of this process, less the `worker_cache` bytes that have an option of their own.
    pub(crate) fn apply(&self, worker_cache: usize) -> anyhow::Result<()> {
        let (bytes, spill_folder) = (self.bytes(), spill_folder());
        if let Some(limit) = find_memory_limit().filter(|limit| *limit < bytes) {
            tracing::warn!(
                limit,
                "--memory-budget is above the memory that this process can get, so it may be killed"
            );
        }
        #[cfg(target_os = "linux")]
        if bytes < HUGE_PAGES_FROM_BYTES
            && let Err(error) = rustix::thread::disable_transparent_huge_pages(true)
        {
            tracing::warn!(%error, "huge pages cannot be turned off, so the process may exceed its memory budget");
        }
        let left = bytes.saturating_sub(worker_cache as u64).max(bytes / 4);
        anyhow::ensure!(
            Budget::new(left, spill_folder).install(),
            "the memory budget was used before it was set"
        );
        Ok(())
    }
}

/// Logs the budget. A server does so once it is up, so that this line does not precede an error of its start.
pub(crate) fn log_budget() {
    tracing::info!(bytes = budget().bytes(), spill_folder = ?budget().spill_folder(), "memory budget");
}

/// Returns a temporary folder that is writable and on a disk.
fn spill_folder() -> Option<PathBuf> {
    let fallback = std::env::var_os("TMPDIR").is_none().then(|| PathBuf::from("/var/tmp"));
    let folders = std::iter::once(std::env::temp_dir()).chain(fallback);
    folders
        .filter_map(|folder| folder.canonicalize().ok())
        .find(|folder| !is_folder_in_memory(folder) && tempfile::tempfile_in(folder).is_ok())
}
