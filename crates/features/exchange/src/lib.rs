//! Moving content into and out of repositories without copying data: imports of objects that are already in a bucket, dumps of
//! refs in lakeFS's format, and restores from a dump, a backup or a running lakeFS.
//!
//! * **Rows:** `import/record.rs` has the row of an import, and `import/progress.rs` what its runs have built. `restore/hidden.rs`
//!   keeps restored rows out of sight until they are published. `supplement.rs` has what Braid adds to a dump.
//! * **Requests:** `requests.rs` names their handlers, which are in `import/handlers.rs` and `dump.rs`.
//! * **Rules:** `import.rs`, `dump.rs` and `restore.rs` each begin with the words and the steps of their part.
//! * **Jobs:** `import/runner.rs` starts imports in the background, `import/run.rs` executes one, and workers compute
//!   `import/task.rs`.
//! * **Tests** are in `tests/`, and the fixtures that other crates share in `testing/`.
//!
//! The core calls this crate only through the step that `import/publish.rs` puts into a branch's queue. Imports list buckets
//! through the catalog's `ports/import_store.rs`.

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
pub use import::{ImportRequest, insert_import, load_import, mark_import_cancelled, run_import};
pub use requests::ExchangeRequests;
pub use restore::from_backup::{check_vacancy, restore_from_backup};
pub use restore::from_lakefs::{LakeFsRepository, copy_from_lakefs, discard_copy, finish_copy};
pub use restore::hidden::clean_up_restore;
pub use restore::start_restore;
pub use restore::unfinished_copies::{begin_rehearsal, probe_namespace, record_verification};
