//! Running an installation: backups, the clean-up, `fsck`, the audit log, the list of jobs and the processes of a cluster.
//!
//! * **Rows:** `backups.rs` and `backups/records.rs` write the records of backups, and `nodes.rs` those of nodes. The other parts read
//!   and delete the rows of the core and of other features.
//! * **Requests:** `requests.rs` names their handlers, which are in `backups/handlers.rs`, `fsck/handlers.rs`, `jobs/handlers.rs`,
//!   `audit.rs`, `cluster.rs`, `nodes.rs` and `data_cache.rs`.
//! * **Rules:** `backups/take_over.rs` decides how a restored installation replaces its original, `clean_up/due.rs` which
//!   deletions are due, and `fsck/` what counts as a fault.
//! * **Jobs:** `backups/runner.rs` starts backups, `clean_up.rs` deletes the rows that are no longer needed, and `audit.rs` seals
//!   the audit log. `jobs.rs` lists the jobs of all features.
//! * **Tests** are in `tests/`. This crate may use every other feature, so it also has the tests of the core and of other features
//!   that need a clean-up, a backup or `fsck`. Tests of the whole service are in `services/metadata/tests/`.
//!
//! The core never calls this crate. It respects backups and take-overs through the catalog's `guards/backup_list.rs`,
//! `guards/deletion.rs` and `guards/ownership.rs`.

mod audit;
mod backups;
mod clean_up;
mod cluster;
mod data_cache;
mod fsck;
mod jobs;
mod nodes;
mod requests;
#[cfg(test)]
mod tests;

pub use audit::{SealedHour, maintain_audit_files, seal_audit_log};
pub use backups::removal::remove_backup;
pub use backups::restore_check::{
    BackupFault, CheckScope, CheckTotals, check_restored, check_restored_audit_log, find_holder_of_namespaces,
};
pub use backups::runner::{backup_place, begin_backup, follow_schedule, report_backups, resume_backup};
pub use backups::store_usage::StoreUsage;
pub use backups::take_over::{adopt_move, take_over_as_primary};
pub use backups::{adopt_backup, forget_backup, record_stored_backups};
pub use clean_up::clean_up;
pub use fsck::{FsckEvent, FsckRequest, start_fsck};
pub use jobs::{JobFilter, scan_jobs};
pub use nodes::{announce_node, withdraw_node};
pub use requests::AdminRequests;
