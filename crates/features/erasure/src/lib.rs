//! Erasures, which remove the data of objects from all history and from every repository that shares it.
//!
//! Trees never change. An erasure writes a plan, publishes a *tombstone* for each piece of data, which readers obey, deletes the
//! files, and signs a receipt. `runner.rs` defines these words.
//!
//! * **Rows:** `record.rs` has the row of an erasure, and `workers.rs` those of the workers that have cached data. `documents.rs`
//!   has the files that an erasure writes to the bucket.
//! * **Requests:** `requests.rs` names their handlers, which are in `handlers.rs`.
//! * **Rules:** `selection.rs` decides which versions are meant, `sharing.rs` what shares their data, and `planning.rs` whether
//!   the plan may run. `rules.rs` has legal holds and approvals, `tables.rs` the rules for the files of tables, and `places.rs`
//!   the verdict.
//! * **Jobs:** `job.rs` has the states and the lease of an erasure, and `run.rs` its steps. `adoption.rs` applies erasures again
//!   after a restore.
//! * **Tests** are in `tests/`, and the fixtures that other crates share in `testing/`.
//!
//! The core never calls this crate. It obeys erasures through the catalog's `guards/erased_data.rs` and `guards/legal_holds.rs`,
//! and records copies for them in `guards/known_copies.rs`.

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
pub use job::{ErasureOutcome, cancel_erasure, load_erasure, take_erasure};
pub use record::{ErasureRecord, ErasureState};
pub use requests::ErasureRequests;
pub use run::resume_erasures;
pub use runner::{Erasures, get_erasure_runner};
