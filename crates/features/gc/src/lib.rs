//! Garbage collection, which deletes the files that a repository no longer needs. This crate also deletes all data of a repository
//! on request (`repository_data.rs`), and old versions in the key-value store (`garbage.rs`).
//!
//! A run *expires* the idle branches and the commits that the rules no longer keep, then *marks*: it updates the ledger, which
//! condemns unreferenced objects. Objects condemned for a whole quarantine are then *swept*: the run
//! announces the sweep, passes a *barrier* after which every writer obeys the guards,
//! marks again, and deletes what is still condemned. Each step is idempotent.
//!
//! * **Rows:** `control.rs` writes the record of a collection, and `job.rs` its lease and its progress. The catalog defines that
//!   record, because writers read it.
//! * **Requests:** `requests.rs` names their handlers, which are in `handlers.rs` and `repository_data/handlers.rs`.
//! * **Rules:** `retention.rs` and `idle_branches.rs` decide what expires. `roots.rs`, `borrowers.rs`, `imported_files.rs`,
//!   `latest_dump.rs` and `table_files.rs` decide what stays.
//! * **Jobs:** `schedule.rs` and `runner.rs` start collections. `run.rs` has their steps in order, among them `mark.rs`,
//!   `barrier.rs` and `sweep.rs`.
//! * **Dry runs:** `dry_run.rs` marks without a trace. On that, `plan.rs` reports the garbage, and `space.rs` all that takes space.
//! * **Tests** are in `tests/`, and the fixtures that other crates share in `testing/`.
//!
//! The core never starts a collection. Its writers protect their data through the catalog's `guards/gc.rs`, `guards/reuse.rs` and
//! `guards/used_branches.rs`, and a sweep asks `guards/deletion.rs` before it deletes.

mod barrier;
mod borrowers;
pub(crate) mod control;
mod dry_run;
mod garbage;
mod handlers;
pub(crate) mod idle_branches;
mod imported_files;
mod imports;
mod job;
mod kept_files;
mod latest_dump;
mod mark;
mod memory;
mod packing;
pub(crate) mod plan;
mod ref_shares;
pub(crate) mod release;
mod repository_data;
mod requests;
mod retention;
mod roots;
pub(crate) mod run;
mod runner;
pub(crate) mod schedule;
mod space;
mod staged;
mod sweep;
mod table_files;
pub(crate) mod tasks;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod worker_tasks;

use braid_catalog::{DataStore, ImportStore};

pub use control::{find_collections_to_run, insert_gc_run, load_gc_status, set_gc_paused, undo_expiry};
pub use garbage::collect_garbage;
pub use idle_branches::store_branch_expiry;
pub use release::release_files;
pub use repository_data::deletion::delete_data;
pub use requests::GcRequests;
pub use runner::resume_collections;
pub use schedule::start_due_collections;
pub use space::SpaceMeasurements;
pub use worker_tasks::compute_task;

/// The object store in which a collection lists and deletes objects.
pub trait GcStore: DataStore + ImportStore {}

impl<T: DataStore + ImportStore> GcStore for T {}
