//! Erasures: finding all entries that share some data, and the rows of the job that erases it.
//!
//! Trees never change. An erasure publishes a *tombstone* for each piece of data, which readers obey, and then deletes the files.
//! The service writes its plan and its receipt, and does the deleting.

mod adoption;
mod bucket;
mod caches;
pub(crate) mod check_logs;
mod checksums;
mod documents;
mod filters;
mod finder;
mod former_paths;
mod handlers;
mod held_paths;
pub(crate) mod holders;
pub(crate) mod job;
mod meant_paths;
mod places;
mod planning;
mod record;
mod remnants;
mod reports;
mod requests;
pub(crate) mod rules;
mod run;
mod runner;
mod search;
mod selection;
pub(crate) mod sharing;
mod sources;
mod survey;
mod tables;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod verification;
mod wanted;
pub(crate) mod workers;

pub use adoption::{
    adopt_all_erasures, adopt_erasures, adopt_erasures_on_standby, honour_erasures, load_erasures,
};
pub use job::{ErasureOutcome, cancel_erasure, get_erasure, take_erasure};
pub use record::{ErasureRecord, ErasureState};
pub use requests::ErasureRequests;
pub use run::resume_erasures;
pub use runner::{Erasures, get_erasure_runner};
