//! Imports, dumps and restores.

pub(crate) mod dump;
pub mod import;
mod requests;
pub(crate) mod restore;
mod supplement;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use dump::inspect_namespace;
pub use dump::start_dump;
pub use import::record::{self, ImportRecord, ImportState};
pub use import::run::find_imports_to_run;
pub use import::runner::{Imports, resume_imports};
pub use import::task::compute_import_task;
pub use import::{ImportRequest, cancel_import, get_import, run_import, start_import};
pub use requests::ExchangeRequests;
pub use restore::from_backup::{check_vacancy, restore_from_backup};
pub use restore::from_lakefs::{LakeFsRepository, copy_from_lakefs, discard_copy, finish_copy};
pub use restore::hidden::clean_up_restore;
pub use restore::start_restore;
pub use restore::unfinished_copies::{begin_rehearsal, probe_namespace, record_verification};
