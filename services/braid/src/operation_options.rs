//! Options for limits on requests, and for schedules.

use std::num::NonZeroU32;
use std::time::Duration;

use braid_metadata::{LoadSettings, Schedule};
use braid_objects::StorageUri;
use braid_types::parse_duration;
use clap::Args;

use crate::config::OperationConfig;

/// Options of the servers that users call. Give all of them the same.
#[derive(Debug, Args)]
pub(crate) struct OperationOptions {
    /// Maximum number of requests that this process works on; as many more may wait
    #[arg(long, value_name = "N", env = "BRAID_MAX_REQUESTS", default_value = "4096", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    max_requests: u32,

    /// Maximum requests a second of each user, to this process [default: no limit]
    #[arg(long, value_name = "N", env = "BRAID_USER_RATE")]
    user_rate: Option<NonZeroU32>,

    /// Maximum requests a second for each repository, to this process [default: no limit]
    #[arg(long, value_name = "N", env = "BRAID_REPOSITORY_RATE")]
    repository_rate: Option<NonZeroU32>,

    /// Where backups are written [default: _backups/ under --storage]
    #[arg(long, value_name = "URI", env = "BRAID_BACKUP_STORAGE")]
    backup_storage: Option<StorageUri>,

    /// Make a backup this often, such as 1d [default: only by `braid backup`]
    #[arg(long, value_name = "DURATION", env = "BRAID_BACKUP_INTERVAL", value_parser = interval)]
    backup_interval: Option<Duration>,

    /// Number of scheduled backups to keep
    #[arg(long, value_name = "N", env = "BRAID_BACKUP_KEEP", default_value = "7")]
    backup_keep: NonZeroU32,

    /// Collect the garbage of each repository that has retention rules this often, such as 7d [default: only by `braid gc run`]
    #[arg(long, value_name = "DURATION", env = "BRAID_GC_INTERVAL", value_parser = interval)]
    gc_interval: Option<Duration>,
}

fn interval(text: &str) -> Result<Duration, &'static str> {
    parse_duration(text)
        .filter(|interval| interval.as_secs() >= 60)
        .ok_or("it must be at least 1m, such as 1d")
}

impl OperationOptions {
    pub(crate) fn given(&self) -> OperationConfig {
        let Self {
            max_requests, user_rate, repository_rate, backup_interval, backup_keep, gc_interval, ..
        } = *self;
        OperationConfig {
            load: LoadSettings { max_requests: max_requests as usize, user_rate, repository_rate },
            schedule: Schedule {
                backup_storage: self.backup_storage.clone(),
                backup_interval,
                backup_keep: backup_keep.get() as usize,
                gc_interval,
            },
        }
    }
}
