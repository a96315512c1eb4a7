//! A branch as a file system, for WebHDFS and the clients that need directories, renames and appends.

mod content;
mod handlers;
mod requests;
mod uploads;

pub use content::{name_version, rewrite_file, write_file};
pub use requests::FilesRequests;
