//! Options of a worker's cache.

use std::path::{Path, PathBuf};

use anyhow::Context;
use braid_cache::{FileCache, FileCacheOptions};
use clap::Args;

use crate::values::size;

const DEFAULT_MEMORY: &str = "1GiB";

/// Size and location of a worker's cache.
#[derive(Debug, Args)]
pub(crate) struct CacheOptions {
    /// Memory of the worker for trees, such as 4GiB
    #[arg(long, value_name = "SIZE", default_value = DEFAULT_MEMORY, env = "BRAID_CACHE_MEMORY", value_parser = size::<usize>)]
    cache_memory: usize,

    /// Folder on a local disk for caching more trees; its contents survive a restart
    #[arg(long, value_name = "DIR", env = "BRAID_CACHE_DIR")]
    cache_dir: Option<PathBuf>,

    /// Size of the cache on the disk
    #[arg(long, value_name = "SIZE", default_value = "16GiB", env = "BRAID_CACHE_DISK", requires = "cache_dir",
          value_parser = size::<usize>)]
    cache_disk: usize,
}

impl CacheOptions {
    /// Returns whether the options leave the cache as it is by default.
    pub(crate) fn are_default(&self) -> bool {
        self.cache_dir.is_none() && size(DEFAULT_MEMORY) == Ok(self.cache_memory)
    }

    pub(crate) fn folder(&self) -> Option<&Path> {
        self.cache_dir.as_deref()
    }

    /// Returns the options for a process with a memory budget of `budget` bytes. The default size shrinks to half of it.
    pub(crate) fn within(&self, budget: u64) -> FileCacheOptions {
        let (mut memory_bytes, half) = (self.cache_memory, (budget / 2) as usize);
        if memory_bytes > half && size(DEFAULT_MEMORY) == Ok(memory_bytes) {
            tracing::warn!(bytes = half, "--cache-memory is reduced to half of the memory budget");
            memory_bytes = half;
        } else if memory_bytes > half {
            tracing::warn!(
                budget,
                "--cache-memory is above half of the memory budget, so the process may be killed"
            );
        }
        let disk = self.cache_dir.clone().map(|folder| (folder, self.cache_disk));
        FileCacheOptions { memory_bytes, disk }
    }
}

/// Opens the cache. Errors name its folder.
pub(crate) async fn open(options: FileCacheOptions) -> anyhow::Result<FileCache> {
    let failure = match &options.disk {
        Some((folder, _)) => format!("cannot use the cache in '{}'", folder.display()),
        None => "cannot create the memory cache".to_owned(),
    };
    FileCache::open(options).await.context(failure)
}
