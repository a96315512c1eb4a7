//! All metrics that Braid serves. `docs/reference/metrics.md` has the same list.

use std::fmt;

use Kind::{Counter, Gauge, Histogram};
use Unit::{Bytes, Count, Seconds};

/// A metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Metric {
    /// Its name.
    pub name: &'static str,
    /// Its type.
    pub kind: Kind,
    /// Its unit.
    pub unit: Unit,
    /// Its label names. Label values have low cardinality and never come from users.
    pub labels: &'static [&'static str],
    /// Its help text.
    pub help: &'static str,
}

/// The type of a metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A value that only increases.
    Counter,
    /// A value that goes up and down.
    Gauge,
    /// A distribution of values in buckets.
    Histogram,
}

/// The unit of a metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// A count of the things that the metric's name identifies.
    Count,
    /// Seconds.
    Seconds,
    /// Bytes.
    Bytes,
}

impl Metric {
    const fn new(
        name: &'static str,
        kind: Kind,
        unit: Unit,
        labels: &'static [&'static str],
        help: &'static str,
    ) -> Self {
        Self { name, kind, unit, labels, help }
    }

    /// Gives the help text to the current recorder.
    pub(super) fn describe(&self) {
        match self.kind {
            Counter => metrics::describe_counter!(self.name, self.help),
            Gauge => metrics::describe_gauge!(self.name, self.help),
            Histogram => metrics::describe_histogram!(self.name, self.help),
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Counter => "counter",
            Gauge => "gauge",
            Histogram => "histogram",
        })
    }
}

impl fmt::Display for Unit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Count => "count",
            Seconds => "seconds",
            Bytes => "bytes",
        })
    }
}

/// All metrics, by topic.
#[rustfmt::skip]
pub const METRICS: &[Metric] = &[
    // Requests.
    Metric::new("braid_requests_total", Counter, Count, &["api", "operation", "code"],
        "Requests that have ended, by API, operation and result"),
    Metric::new("braid_request_seconds", Histogram, Seconds, &["api", "operation"],
        "Time to the first byte of a response"),
    Metric::new("braid_requests_under_way", Gauge, Count, &["api"],
        "Requests in flight whose responses have not begun"),
    Metric::new("braid_requests_shed_total", Counter, Count, &["api", "reason"],
        "Requests by `grpc` or `http` that were refused unbegun: `queue_full`, `timeout` or `rate`"),
    Metric::new("braid_slow_requests_total", Counter, Count, &[],
        "Requests that took longer than `--slow-request`, also those that the log left out"),
    Metric::new("braid_audit_records_dropped_total", Counter, Count, &[],
        "Audit records that were dropped because they came faster than they were written"),

    // Branches.
    Metric::new("braid_changes_asked_total", Counter, Count, &["change"],
        "Commits, merges, reverts and cherry-picks that were requested"),
    Metric::new("braid_changes_made_total", Counter, Count, &["change"],
        "Commits, merges, reverts and cherry-picks that succeeded"),
    Metric::new("braid_check_runs_total", Counter, Count, &["event", "result"],
        "Runs of required checks and hooks that ended, also those that were repeated on a new head"),
    Metric::new("braid_hook_seconds", Histogram, Seconds, &["event"],
        "Time of one hook or one required script or webhook, whatever its result"),
    Metric::new("braid_branch_updates_under_way", Gauge, Count, &[],
        "Commits, merges and other updates of branches that are queued or in progress"),
    Metric::new("braid_fold_seconds", Histogram, Seconds, &[],
        "Time to fold uncommitted changes into a tree, for a commit or in the background"),
    Metric::new("braid_branches_to_fold", Gauge, Count, &[],
        "Branches with so many uncommitted changes that they wait to be folded in the background"),
    Metric::new("braid_background_folds_total", Counter, Count, &["result"],
        "Branches that were folded in the background, by result: folded, needless, failed"),
    Metric::new("braid_background_runs_total", Counter, Count, &["task", "result"],
        "Runs of background tasks, by result: done, elsewhere (another process does the task), failed"),
    Metric::new("braid_failed_deletions_total", Counter, Count, &[],
        "Objects that GC or the deletion of a repository could not delete; the job's error names some"),

    // The key-value store.
    Metric::new("braid_transactions_retried_total", Counter, Count, &[],
        "Transactions retried after a conflict"),
    Metric::new("braid_forwarded_calls_total", Counter, Count, &["result"],
        "Calls to the owners of busy branches, by result: answered, declined (the caller does the work), lost (the owner is replaced)"),
    Metric::new("braid_kv_writable", Gauge, Count, &[],
        "0 while the key-value store is known to refuse the writes of this process, or to leave them unanswered, else 1"),
    Metric::new("braid_kv_commits_total", Counter, Count, &["outcome"],
        "Commits to the embedded store or PostgreSQL, by outcome: committed, conflict, refused, unknown"),
    Metric::new("braid_kv_commit_seconds", Histogram, Seconds, &[],
        "Duration of commits to the embedded store or PostgreSQL"),
    Metric::new("braid_kv_mutations_total", Counter, Count, &[],
        "Keys that commits to the embedded store or PostgreSQL wrote or locked"),
    Metric::new("braid_postgres_statements_total", Counter, Count, &["kind"],
        "Round trips to PostgreSQL, by kind: read, scan, write, upkeep"),
    Metric::new("braid_postgres_errors_total", Counter, Count, &[],
        "Statements and connections to PostgreSQL that failed"),
    Metric::new("braid_tikv_calls_total", Counter, Count, &["call", "result"],
        "Calls to TiKV and PD, by result: answered, region_error, failed"),
    Metric::new("braid_tikv_call_seconds", Histogram, Seconds, &["call"],
        "Duration of calls to TiKV"),
    Metric::new("braid_tikv_retries_total", Counter, Count, &["operation"],
        "Calls to TiKV and PD retried after a failure"),
    Metric::new("braid_tikv_region_errors_total", Counter, Count, &["kind"],
        "Responses of TiKV that a region has moved, has split or is busy"),
    Metric::new("braid_tikv_lock_waits_total", Counter, Count, &["operation"],
        "Waits for locks of transactions that still run"),
    Metric::new("braid_tikv_locks_met_total", Counter, Count, &["state"],
        "Transactions whose locks were in the way, by state: committed, rolled_back, alive"),
    Metric::new("braid_tikv_commits_total", Counter, Count, &["outcome"],
        "Commits to TiKV, by outcome: committed, conflict, refused, unknown"),
    Metric::new("braid_tikv_commit_seconds", Histogram, Seconds, &["phases"],
        "Duration of commits to TiKV, by phases: one, two, async"),
    Metric::new("braid_tikv_mutations_total", Counter, Count, &[],
        "Keys that commits to TiKV wrote or locked"),
    Metric::new("braid_tikv_timestamp_batch", Histogram, Count, &[],
        "Timestamps that one request to PD fetched"),
    Metric::new("braid_tikv_region_lookups_total", Counter, Count, &[],
        "Region lookups at PD"),

    // The object store.
    Metric::new("braid_storage_requests_total", Counter, Count, &["storage", "operation"],
        "Requests of this process to the object store, by storage (local, s3, azure) and operation"),
    Metric::new("braid_storage_failures_total", Counter, Count, &["storage"],
        "Requests that the object store denied or could not answer"),
    Metric::new("braid_storage_read_bytes_total", Counter, Bytes, &["storage"],
        "Content read from the object store"),
    Metric::new("braid_storage_written_bytes_total", Counter, Bytes, &["storage"],
        "Content sent to the object store"),
    Metric::new("braid_s3_request_seconds", Histogram, Seconds, &["store"],
        "Time to the first byte of responses of S3, by region or directory bucket"),
    Metric::new("braid_s3_requests_under_way", Gauge, Count, &["store"],
        "Requests to S3 in flight"),
    Metric::new("braid_s3_requests_delayed_total", Counter, Count, &["store"],
        "Requests to S3 that had to wait for --s3-concurrency"),
    Metric::new("braid_s3_requests_hedged_total", Counter, Count, &["store"],
        "Reads from S3 sent a second time because they took unusually long"),
    Metric::new("braid_s3_requests_retried_total", Counter, Count, &["store"],
        "Requests to S3 retried after a failure"),
    Metric::new("braid_s3_retries_refused_total", Counter, Count, &["store"],
        "Failed requests to S3 that were not retried, since too many fail"),
    Metric::new("braid_express_reads_total", Counter, Count, &["outcome"],
        "Reads of trees from S3 Express, by outcome: found, missing, slow, failed, skipped"),
    Metric::new("braid_express_writes_total", Counter, Count, &["outcome"],
        "Files copied to S3 Express, by outcome: written, failed, slow (also sent to the durable bucket), skipped"),
    Metric::new("braid_express_files_pending", Gauge, Count, &[],
        "Committed files that are in S3 Express only, with --durability express"),
    Metric::new("braid_express_losses_total", Counter, Count, &[],
        "Commits, or batches of them, that were lost with S3 Express before they were durable"),
    Metric::new("braid_express_copy_lag_seconds", Gauge, Seconds, &[],
        "Age of the oldest committed file that is in S3 Express only"),

    // Caches.
    Metric::new("braid_cache_hits_total", Counter, Count, &["cache"],
        "Parts of trees found in memory, by cache: metaranges, indexes, blocks, files, decoded (files), changes (of commits)"),
    Metric::new("braid_cache_misses_total", Counter, Count, &["cache"],
        "Parts of trees that had to be read from a worker or the object store"),
    Metric::new("braid_cache_evictions_total", Counter, Count, &["cache"],
        "Parts of trees evicted from memory"),
    Metric::new("braid_cache_bytes", Gauge, Bytes, &["cache"],
        "Memory that a cache of parts of trees takes"),
    Metric::new("braid_cache_limit_bytes", Gauge, Bytes, &["cache"],
        "Memory that a cache of parts of trees may take"),

    // Workers and coordinators.
    Metric::new("braid_workers", Gauge, Count, &["state"],
        "Workers that this process knows, by state: used, resting (left alone for some seconds after failures)"),
    Metric::new("braid_worker_reads_total", Counter, Count, &["outcome"],
        "Reads sent to workers, by outcome: found, missing, slow, failed, skipped"),
    Metric::new("braid_worker_parts_total", Counter, Count, &["outcome"],
        "Parts of trees that workers were to compute, by outcome: found (computed), failed"),
    Metric::new("braid_worker_files_total", Counter, Count, &["from"],
        "Files requested from a worker, by place: memory, disk, store"),
    Metric::new("braid_worker_cache_bytes", Gauge, Bytes, &["place"],
        "Size of the files that a worker keeps, by place: memory, disk"),
    Metric::new("braid_worker_cache_limit_bytes", Gauge, Bytes, &["place"],
        "Size limit of the files that a worker keeps"),
    Metric::new("braid_data_cache_workers", Gauge, Count, &[],
        "Workers that cache data, and that this node hears"),
    Metric::new("braid_data_cache_requests_total", Counter, Count, &["status"],
        "Requests to a worker's data port, by HTTP status"),
    Metric::new("braid_data_cache_sent_bytes_total", Counter, Bytes, &[],
        "Data that a worker sent to clients"),
    Metric::new("braid_data_cache_blocks_total", Counter, Count, &["from"],
        "Blocks of data that a worker needed, by source: disk, store, worker, shared (another reader's fetch)"),
    Metric::new("braid_data_faults_total", Counter, Count, &["kind"],
        "Reads in which the object store did not send an object's data, by kind: missing, changed (size or ETag), checksum"),
    Metric::new("braid_data_cache_faults_total", Counter, Count, &["kind"],
        "Faults that cost a read of the object store, by kind: damaged (on disk), unwritten (to disk), worker"),
    Metric::new("braid_data_cache_evictions_total", Counter, Count, &[],
        "Blocks of data evicted from a worker's disk"),
    Metric::new("braid_data_cache_bytes", Gauge, Bytes, &[],
        "Disk space of the data that a worker keeps"),
    Metric::new("braid_data_cache_limit_bytes", Gauge, Bytes, &[],
        "Size limit of the data that a worker keeps"),
    Metric::new("braid_coordinators_heard", Gauge, Count, &[],
        "1 while a coordinator tells this process which workers there are, 0 while none can be reached"),
    Metric::new("braid_coordinator_leads", Gauge, Count, &[],
        "1 on the coordinator that leads, 0 on the others"),
    Metric::new("braid_coordinator_in_touch", Gauge, Count, &[],
        "1 while a coordinator belongs to a majority with a leader"),
    Metric::new("braid_coordinator_workers", Gauge, Count, &[],
        "Workers registered with the coordinators"),

    // Backups and the installation.
    Metric::new("braid_backup_last_success_timestamp_seconds", Gauge, Seconds, &[],
        "Time of the newest finished backup, in seconds since 1970; 0 if there is none"),
    Metric::new("braid_backup_interval_seconds", Gauge, Seconds, &[],
        "The value of --backup-interval; 0 without a schedule"),
    Metric::new("braid_backups_total", Counter, Count, &["result"],
        "Backups that have ended, by result: finished, failed, abandoned (their process was killed)"),
    Metric::new("braid_clock_skew_seconds", Gauge, Seconds, &[],
        "Seconds by which this machine's clock is ahead of the key-value store's; negative if it is behind"),
    Metric::new("braid_clock_standing_seconds", Gauge, Seconds, &[],
        "Seconds for which this process has seen PD's clock stand still; 0 while it runs"),
    Metric::new("braid_installation_standby", Gauge, Count, &[],
        "1 while a restored installation is on standby, else 0"),
    Metric::new("braid_installation_copied", Gauge, Count, &[],
        "1 while deletions wait for a take-over because a copy of the installation was noticed, else 0"),
    Metric::new("braid_installation_replaced", Gauge, Count, &[],
        "1 once another installation has taken over from this one, else 0"),

    // The memory budget.
    Metric::new("braid_memory_budget_bytes", Gauge, Bytes, &[],
        "Memory budget of the process, without a worker's --cache-memory"),
    Metric::new("braid_memory_pool_limit_bytes", Gauge, Bytes, &["pool"],
        "Size of a pool: bodies, appends, parts, spill (on disk), sending, scripts, streams, downloads, merges, small_merges"),
    Metric::new("braid_memory_pool_used_bytes", Gauge, Bytes, &["pool"],
        "Part of a pool that is reserved"),
    Metric::new("braid_memory_waits_total", Counter, Count, &["pool"],
        "Reservations that had to wait for a pool"),
    Metric::new("braid_memory_refusals_total", Counter, Count, &["pool"],
        "Requests and scripts that were refused because a pool was full"),

    // The process.
    Metric::new("braid_build_info", Gauge, Count, &["version"],
        "Always 1; the version is in the label"),
    Metric::new("braid_dependency_up", Gauge, Count, &["dependency"],
        "1 if a dependency (kv, storage) answered the last probe of /readyz within 2 seconds, else 0; absent a minute after that probe"),
    Metric::new("braid_process_cpu_seconds_total", Counter, Seconds, &[],
        "CPU time that the process has used"),
    Metric::new("braid_process_resident_memory_bytes", Gauge, Bytes, &[],
        "Memory in use by the process"),
    Metric::new("braid_process_virtual_memory_bytes", Gauge, Bytes, &[],
        "Size of the process's address space"),
    Metric::new("braid_process_open_fds", Gauge, Count, &[],
        "Open files and connections"),
    Metric::new("braid_process_max_fds", Gauge, Count, &[],
        "Limit of open files and connections; absent if there is none"),
    Metric::new("braid_process_threads", Gauge, Count, &[],
        "Threads of the process"),
    Metric::new("braid_process_start_time_seconds", Gauge, Seconds, &[],
        "When the process started, in seconds since 1970"),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_follow_the_conventions_of_prometheus() {
        for Metric { name, kind, unit, help, .. } in METRICS {
            let base = name.strip_suffix("_total").unwrap_or(name);
            assert!(name.starts_with("braid_"), "{name}");
            assert_eq!(*kind == Counter, name.ends_with("_total"), "{name}");
            assert_eq!(*unit == Seconds, base.ends_with("_seconds"), "{name}");
            assert_eq!(*unit == Bytes, base.ends_with("_bytes"), "{name}");
            assert!(!help.is_empty() && !help.contains(['\n', '\\']), "{name}");
        }
        let names: BTreeSet<&str> = METRICS.iter().map(|metric| metric.name).collect();
        assert_eq!(names.len(), METRICS.len(), "each name is there once");
    }
}
