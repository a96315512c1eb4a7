//! A branch as a file system, for WebHDFS and the clients that need directories, renames and appends.
//!
//! * **Rows and jobs:** it has none. Files and directories are the catalog's entries.
//! * **Requests:** `requests.rs` names their handlers. `handlers.rs` has those about names, `content.rs` those whose data passes
//!   through this process, and `uploads.rs` those for presigned URLs.
//! * **Rules:** what each operation does to a branch is decided in the catalog's `model/file_rules.rs`.
//! * **Tests** call the whole service, in `services/metadata/tests/`.
//!
//! The core calls this crate through `FileGuard`, which `handlers.rs` implements with the caller's permissions.

mod content;
mod handlers;
mod requests;
mod uploads;

pub use content::{name_version, rewrite_file, write_file};
pub use requests::FilesRequests;
