//! `cache`: the files that working copies keep for a switch back.

use std::fmt;

use clap::{Args, Subcommand};
use serde::Serialize;

use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{Count, Plain, Size};

/// Arguments of `cache`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid cache
  braid cache clear

A checkout, a pull or a reset moves the unchanged files that it deletes or replaces into this cache, so that switching back downloads
nothing. The cache takes at most 10 GiB. BRAID_FILE_CACHE_SIZE, or file_cache_size in the configuration file, sets another size, and 0
turns it off.")]
pub struct Cache {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Delete all cached files; working copies stay as they are
    #[command(after_help = "Example:
  braid cache clear")]
    Clear,
}

#[derive(Serialize)]
struct CacheView {
    folder: String,
    files: u64,
    bytes: u64,
    max_bytes: u64,
}

#[derive(Serialize)]
struct ClearedCacheView {
    deleted_files: u64,
    deleted_bytes: u64,
}

impl Cache {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let missing = || Failure::Setting("there is no cache folder: set HOME or XDG_CACHE_HOME".into());
        let cache = session.file_cache.ok_or_else(missing)?;
        let folder = cache.folder.display().to_string();
        match self.action {
            None => {
                let usage = cache.measure().map_err(Failure::local(format!("read '{folder}'")))?;
                let view =
                    CacheView { folder, files: usage.files, bytes: usage.bytes, max_bytes: cache.max_bytes };
                session.console.show(&view).await?;
            }
            Some(Action::Clear) => {
                let usage = cache.clear().map_err(Failure::local(format!("empty '{folder}'")))?;
                let view = ClearedCacheView { deleted_files: usage.files, deleted_bytes: usage.bytes };
                session.console.report(&view).await?;
            }
        }
        Ok(Exit::Done)
    }
}

impl fmt::Display for CacheView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} has {} ({}), ", Plain(&self.folder), Count(self.files, "file"), Size(self.bytes))?;
        match self.max_bytes {
            0 => write!(f, "and is turned off"),
            most => write!(f, "and takes at most {}", Size(most)),
        }
    }
}

impl fmt::Display for ClearedCacheView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "deleted {} ({})", Count(self.deleted_files, "cached file"), Size(self.deleted_bytes))
    }
}
