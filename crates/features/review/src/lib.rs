//! Review of changes: pull requests, required checks, hooks and their secrets, and the previews of changes.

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
pub use checks::settings::set_checks;
pub use checks::stored_runs::get_check_run;
pub use checks::trees::open_commit_files;
pub use checks::{Checks, get_shared_checks};
pub use pulls::handlers::branches::ListOpenPulls;
pub use pulls::handlers::of_runs::ListPullsOfRuns;
pub use pulls::numbers::complete_pull_numbers;
pub use pulls::record::{self, PullRecord, PullState};
pub use pulls::{create_pull, get_pull, list_pulls, update_pull};
pub use requests::ReviewRequests;
