//! Options of a worker's cache.

use std::path::PathBuf;

use anyhow::Context;
use braid_cache::{FileCache, FileCacheOptions};
use clap::Args;

/// Size and location of a worker's cache.
#[derive(Debug, Args)]
pub(crate) struct CacheOptions {
    /// Memory of the worker for trees, such as 4GiB
    #[arg(long, value_name = "SIZE", default_value = "1GiB", env = "BRAID_CACHE_MEMORY", value_parser = size)]
    cache_memory: usize,

    /// Folder on a local disk for caching more trees; its contents survive a restart
    #[arg(long, value_name = "DIR", env = "BRAID_CACHE_DIR")]
    cache_dir: Option<PathBuf>,

    /// Size of the cache on the disk
    #[arg(long, value_name = "SIZE", default_value = "16GiB", env = "BRAID_CACHE_DISK", requires = "cache_dir",
          value_parser = size)]
    cache_disk: usize,
}

impl CacheOptions {
    pub(crate) fn given(&self) -> FileCacheOptions {
        let disk = self.cache_dir.clone().map(|folder| (folder, self.cache_disk));
        FileCacheOptions { memory_bytes: self.cache_memory, disk }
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

/// Parses a size such as `512MiB`, `4Gi`, `100GB` or a number of bytes.
fn size(text: &str) -> Result<usize, String> {
    let invalid = || format!("'{text}' is not a size such as 512MiB, 4GiB or 100GB");
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    let unit = unit.trim().to_ascii_lowercase();
    let unit = unit.strip_suffix('b').unwrap_or(&unit);
    let (prefix, base) = unit.strip_suffix('i').map_or((unit, 1000), |prefix| (prefix, 1024));
    let power = ["", "k", "m", "g", "t"].iter().position(|known| *known == prefix).ok_or_else(invalid)?;
    let unit = (0..power).fold(1usize, |unit, _| unit * base);
    number.parse::<usize>().ok().and_then(|number| number.checked_mul(unit)).ok_or_else(invalid)
}

#[cfg(test)]
mod tests {
    use super::size;

    #[test]
    fn sizes_are_read_as_people_write_them() {
        for (text, bytes) in [
            ("0", 0),
            ("1000", 1000),
            ("512MiB", 512 << 20),
            ("4Gi", 4 << 30),
            ("4 gib", 4 << 30),
            ("100GB", 100_000_000_000),
            ("3k", 3_000),
        ] {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
        for text in ["", "GiB", "-1", "1.5GiB", "5X", "99999999999TiB"] {
            assert!(size(text).unwrap_err().contains("is not a size"), "{text}");
        }
    }
}
