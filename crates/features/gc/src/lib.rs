//! Garbage collection.
//!
//! A run *expires* the idle branches and the commits that the rules no longer keep, then *marks*: it updates the ledger, which
//! condemns unreferenced objects. Objects condemned for a whole quarantine are then *swept*: the run
//! announces the sweep, passes a *barrier* after which every writer obeys the guards,
//! marks again, and deletes what is still condemned. Each step is idempotent.

mod barrier;
mod borrowers;
pub(crate) mod control;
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

pub use control::{find_collections_to_run, get_gc_status, pause_gc, start_gc, undo_gc};
pub use garbage::collect_garbage;
pub use idle_branches::set_branch_expiry;
pub use release::release_files;
pub use repository_data::deletion::delete_data;
pub use requests::GcRequests;
pub use runner::resume_collections;
pub use schedule::start_due_collections;
pub use worker_tasks::compute_task;

/// The object store in which a collection lists and deletes objects.
pub trait GcStore: DataStore + ImportStore {}

impl<T: DataStore + ImportStore> GcStore for T {}
