//! Erasures: finding all entries that share some data, and the rows of the job that erases it.
//!
//! Trees never change. An erasure publishes a *tombstone* for each piece of data, which readers obey, and then deletes the files.
//! The service writes its plan and its receipt, and does the deleting.

pub(crate) mod check_logs;
pub(crate) mod copies;
mod filters;
mod finder;
pub(crate) mod holders;
pub(crate) mod job;
pub(crate) mod rules;
mod search;
pub(crate) mod sharing;
mod sources;
pub(crate) mod tombstones;
mod wanted;
pub(crate) mod workers;

pub use self::check_logs::CheckLogs;
pub use self::holders::{HoldingRef, RefEntry};
pub use self::job::{ErasureOutcome, ErasureRun};
pub use self::rules::ErasedPaths;
pub use self::sharing::{AffectedRepository, SharedData, Sharing};
pub use self::wanted::WantedData;
