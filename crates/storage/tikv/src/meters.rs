//! Metric names. Labels never contain keys or values.

/// Calls to stores and PD, by `call` and `result` (`answered`, `region_error`, `failed`).
pub(crate) const CALLS: &str = "braid_tikv_calls_total";
/// Duration of calls, in seconds, by `call`.
pub(crate) const CALL_SECONDS: &str = "braid_tikv_call_seconds";
/// Retries, by `operation`. Steady growth without store failures means that regions move or split often.
pub(crate) const RETRIES: &str = "braid_tikv_retries_total";
/// Region errors, by `kind`.
pub(crate) const REGION_ERRORS: &str = "braid_tikv_region_errors_total";
/// Waits for locks of live transactions, by `operation`.
pub(crate) const LOCK_WAITS: &str = "braid_tikv_lock_waits_total";
/// Transactions checked because of an encountered lock, by `state` (`committed`, `rolled_back`, `alive`).
pub(crate) const LOCKS_MET: &str = "braid_tikv_locks_met_total";
/// Commits, by `outcome` (`committed`, `conflict`, `refused`, `unknown`). Unknown outcomes should be
/// investigated.
pub(crate) const COMMITS: &str = "braid_tikv_commits_total";
/// Keys that commits wrote or locked.
pub(crate) const MUTATIONS: &str = "braid_tikv_mutations_total";
/// Duration of commits, in seconds, by `phases` (`one`, `two`).
pub(crate) const COMMIT_SECONDS: &str = "braid_tikv_commit_seconds";
/// Number of timestamps fetched per request to PD.
pub(crate) const TIMESTAMP_BATCH: &str = "braid_tikv_timestamp_batch";
/// Look-ups of regions at PD.
pub(crate) const REGION_LOOKUPS: &str = "braid_tikv_region_lookups_total";

/// Counts a call by its result.
pub(crate) fn called(call: &'static str, result: &'static str) {
    metrics::counter!(CALLS, "call" => call, "result" => result).increment(1);
}
