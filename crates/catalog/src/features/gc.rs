//! Garbage collection.
//!
//! A run *expires* the idle branches and the commits that the rules no longer keep, then *marks*: it updates the ledger, which
//! condemns unreferenced objects. Objects condemned for a whole quarantine are then *swept*: the run
//! announces the sweep, passes a *barrier* after which every writer obeys the [guards](crate::guards::gc),
//! marks again, and deletes what is still condemned. Each step is idempotent.

mod barrier;
mod borrowers;
pub(crate) mod control;
pub(crate) mod idle_branches;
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
mod retention;
mod roots;
pub(crate) mod run;
pub(crate) mod schedule;
mod staged;
mod sweep;
mod table_files;
pub(crate) mod tasks;

pub use self::control::Abandoned;
pub use self::idle_branches::IdleBranch;
pub use self::plan::{GcPlanOptions, GcPlanReport};
pub use self::ref_shares::RefShare;
use crate::features::exchange::import::ImportStore;
use crate::ports::data_store::DataStore;

/// The object store in which a collection lists and deletes objects.
pub trait GcStore: DataStore + ImportStore {}

impl<T: DataStore + ImportStore> GcStore for T {}
