//! Review of changes: pull requests, required checks, hooks and their secrets, and the previews of changes.
//!
//! * **Rows:** `pulls/record.rs`, `pulls/numbers.rs`, `pulls/comments.rs` and `pulls/reviews.rs` have those of pull requests.
//!   `checks/settings.rs` and `checks/stored_runs.rs` reach the settings and the runs of checks, which the catalog defines.
//! * **Requests:** `requests.rs` names their handlers, which are in `pulls/handlers.rs` and its folder, `checks/handlers.rs`,
//!   `secrets.rs` and, for previews, `publish.rs`.
//! * **Rules:** `checks/required.rs` runs required checks, `checks/approvals.rs` decides whether an approval counts, and
//!   `checks/actions.rs` which hooks run. `checks/identity.rs` and `checks/clearance.rs` decide what a script may do.
//!   `pulls/merge.rs` merges a pull request.
//! * **Jobs:** `checks/due.rs` and `checks/due_hooks.rs` run the hooks that follow a change.
//! * **Tests** are in `tests/`, and the fixtures that other crates share in `testing/`.
//!
//! The core calls this crate through the catalog's `ports/checker.rs`, which `checks.rs` implements, and through the step that
//! `pulls/merge.rs` puts into a branch's queue. The catalog's `guards/checks.rs` reads the settings and stores the runs.

mod checks;
mod publish;
pub mod pulls;
mod requests;
mod secrets;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use braid_wire::PullRequestFilter;
pub use checks::due::resume_hooks;
pub use checks::host::RestApi;
pub use checks::settings::store_check_settings;
pub use checks::stored_runs::load_check_run;
pub use checks::trees::open_commit_files;
pub use checks::{Checks, get_shared_checks};
pub use pulls::handlers::branches::ListOpenPulls;
pub use pulls::handlers::of_runs::ListPullsOfRuns;
pub use pulls::numbers::complete_pull_numbers;
pub use pulls::record::{self, PullRecord, PullState};
pub use pulls::{create_pull, get_pull, list_pulls, update_pull};
pub use requests::ReviewRequests;
