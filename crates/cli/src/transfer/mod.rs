//! Transfer of folders to and from a repository: name checks, folder walks, uploads and downloads.

mod batch;
mod error;
mod fetch;
mod filter;
mod local_file;
mod meter;
mod names;
mod present;
mod report;
mod send;
mod send_one;
mod target;
mod transferred;
mod upload_log;
mod walk;

pub(crate) use error::TransferError;
pub(crate) use fetch::{Fetching, fetch_all, fetch_one, is_unchanged};
pub(crate) use filter::{Action, Filter};
pub(crate) use local_file::{LocalFile, open};
pub(crate) use meter::Meter;
pub(crate) use names::LocalName;
pub(crate) use present::Skip;
pub(crate) use report::{Outcome, Tally};
pub(crate) use send::{Sending, send_all, send_files};
pub(crate) use send_one::{MODIFIED_KEY, send_one};
pub(crate) use target::Target;
pub(crate) use transferred::Transferred;
pub(crate) use upload_log::UploadLog;
pub(crate) use walk::{Found, Selection, git_bytes, walk};
