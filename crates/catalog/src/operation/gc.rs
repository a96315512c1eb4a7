//! Garbage collection.
//!
//! A run *expires* the commits that the rules no longer keep, and *marks*: it brings the ledger up to date, which condemns what has no
//! references. What has been condemned for a whole quarantine is then *swept*: the run announces that, passes a *barrier* behind which
//! every writer obeys the [guards](crate::gc_guards), marks once more, and deletes what is still condemned. Each step can be repeated.

mod barrier;
mod borrowers;
mod control;
mod export;
mod job;
mod mark;
mod plan;
mod roots;
mod run;
mod sweep;

use crate::operation::exchange::import::ImportStore;
use crate::operation::maintenance::data::DataStore;

/// Where a collection lists and deletes objects.
pub trait GcStore: DataStore + ImportStore {}

impl<T: DataStore + ImportStore> GcStore for T {}
