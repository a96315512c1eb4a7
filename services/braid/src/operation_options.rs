//! Options for limits on requests and hooks, and for schedules.

use std::num::{NonZeroU16, NonZeroU32};
use std::time::Duration;

use braid_checks::VARIABLE_PREFIX;
use braid_decoders::own_program;
use braid_metadata::{HookSettings, LoadSettings, Schedule};
use braid_objects::StorageUri;
use braid_types::{parse_duration, parse_size};
use clap::Args;

use crate::config::OperationConfig;
use crate::values::switch;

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

    /// Log a line for each request that takes longer than this, with where its time went; `off` logs none
    #[arg(long, value_name = "DURATION", env = "BRAID_SLOW_REQUEST", default_value = "5s", value_parser = parse_threshold)]
    slow_request: SlowThreshold,

    /// Longest time that one hook may run, even if its own timeout is longer. The hooks that a request waits for have at most 15
    /// minutes together
    #[arg(long, value_name = "DURATION", env = "BRAID_HOOK_TIMEOUT", default_value = "10m", value_parser = hook_time)]
    hook_timeout: Duration,

    /// Memory of one Lua script
    #[arg(long, value_name = "SIZE", env = "BRAID_HOOK_MEMORY", default_value = "256MiB", value_parser = hook_memory)]
    hook_memory: usize,

    /// Number of Lua scripts that this process runs at once. When all are busy, it runs up to a quarter more for users who have no
    /// script running
    #[arg(long, value_name = "N", env = "BRAID_HOOK_PROCESSES", default_value = "32")]
    hook_processes: NonZeroU16,

    /// Where backups are written [default: _backups/ under --storage]
    #[arg(long, value_name = "URI", env = "BRAID_BACKUP_STORAGE", value_parser = crate::azure_options::storage_uri)]
    backup_storage: Option<StorageUri>,

    /// Make a backup this often, such as 1d [default: only by `braid backup`]
    #[arg(long, value_name = "DURATION", env = "BRAID_BACKUP_INTERVAL", value_parser = interval)]
    backup_interval: Option<Duration>,

    /// Number of scheduled backups to keep
    #[arg(long, value_name = "N", env = "BRAID_BACKUP_KEEP", default_value = "7")]
    backup_keep: NonZeroU32,

    /// Write full backups, whose folders can be copied alone; they are slower, and are not resumed
    #[arg(long, env = "BRAID_BACKUP_FULL", value_parser = switch)]
    backup_full: bool,

    /// Turn on incremental backups in an installation that was upgraded from 0.4 or earlier; newer ones have them by default. To
    /// copy such a backup, also copy the folder `_parts/`
    #[arg(long, env = "BRAID_BACKUP_INCREMENTAL", value_parser = switch)]
    backup_incremental: bool,

    /// Collect the garbage of each repository that has retention rules this often, such as 7d [default: only by `braid gc run`]
    #[arg(long, value_name = "DURATION", env = "BRAID_GC_INTERVAL", value_parser = interval)]
    gc_interval: Option<Duration>,

    /// Time for which GC keeps a new file of an Iceberg table; must exceed the longest write [default: 25h]
    #[arg(long, value_name = "DURATION", env = "BRAID_TABLE_GRACE", value_parser = grace)]
    table_grace: Option<Duration>,
}

/// `None` stands for `off`.
#[derive(Debug, Clone, Copy)]
struct SlowThreshold(Option<Duration>);

fn parse_threshold(text: &str) -> Result<SlowThreshold, &'static str> {
    if text == "off" {
        return Ok(SlowThreshold(None));
    }
    let time = parse_duration(text).filter(|time| !time.is_zero());
    time.map(|time| SlowThreshold(Some(time)))
        .ok_or("it must be a duration above 0, such as 5s or 200ms, or `off`")
}

fn interval(text: &str) -> Result<Duration, &'static str> {
    parse_duration(text)
        .filter(|interval| interval.as_secs() >= 60)
        .ok_or("it must be at least 1m, such as 1d")
}

fn grace(text: &str) -> Result<Duration, &'static str> {
    parse_duration(text).ok_or("it must be a duration such as 25h")
}

/// A prepared commit can be read for two hours.
fn hook_time(text: &str) -> Result<Duration, &'static str> {
    parse_duration(text).filter(|time| (1..=3600).contains(&time.as_secs())).ok_or("it must be 1s to 1h")
}

fn hook_memory(text: &str) -> Result<usize, &'static str> {
    let bytes = parse_size(text).filter(|bytes| (1 << 20..=1 << 40).contains(bytes));
    bytes.and_then(|bytes| bytes.try_into().ok()).ok_or("it must be 1MiB to 1TiB")
}

impl OperationOptions {
    pub(crate) fn given(&self) -> OperationConfig {
        let Self {
            max_requests, user_rate, repository_rate, backup_interval, backup_keep, gc_interval, ..
        } = *self;
        let variables = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        OperationConfig {
            table_grace: self.table_grace,
            owner_lease: None,
            hooks: HookSettings {
                timeout: self.hook_timeout,
                memory: self.hook_memory,
                processes: self.hook_processes.get().into(),
                variables: variables.filter(|(name, _)| name.starts_with(VARIABLE_PREFIX)).collect(),
                s3_endpoint: None,
                glue_endpoint: None,
                program: own_program(),
            },
            load: LoadSettings {
                max_requests: max_requests as usize,
                user_rate,
                repository_rate,
                slow_request: self.slow_request.0,
            },
            schedule: Schedule {
                backup_storage: self.backup_storage.clone(),
                backup_interval,
                backup_keep: backup_keep.get() as usize,
                backup_full: self.backup_full,
                backup_incremental: self.backup_incremental,
                gc_interval,
            },
        }
    }
}
