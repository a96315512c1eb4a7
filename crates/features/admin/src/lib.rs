//! Running an installation: backups, the clean-up, `fsck`, the audit log, the list of jobs and the processes of a cluster.

mod audit;
mod backups;
mod clean_up;
mod cluster;
mod data_cache;
mod fsck;
mod jobs;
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
pub use backups::take_over::{adopt_move, take_over};
pub use backups::{adopt_backup, forget_backup, record_stored_backups};
pub use clean_up::clean_up;
pub use fsck::{FsckEvent, FsckRequest, start_fsck};
pub use jobs::{JobFilter, list_jobs};
pub use requests::AdminRequests;
