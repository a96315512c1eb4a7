//! Transfer of folders to and from a repository: name checks, folder walks, uploads and downloads.

mod batch;
mod blocking;
mod error;
mod fetch;
mod filter;
mod git_ignored;
mod held;
mod ignores;
mod local_file;
mod meter;
mod named;
mod names;
mod own;
mod parallel;
mod present;
mod report;
mod send;
mod send_one;
mod surplus;
mod target;
mod transferred;
mod uncover;
mod unobeyed;
mod upload_log;
mod walk;

pub(crate) use blocking::on_disk;
pub(crate) use braid_ignores::{IGNORE_FILE, LINK_FILE};
pub(crate) use error::TransferError;
pub(crate) use fetch::{Fetching, fetch_all, fetch_one, fetch_partial, is_unchanged};
pub(crate) use filter::{Action, Filter, WILDCARDS};
pub(crate) use git_ignored::GitIgnored;
pub use git_ignored::apply_ignore_files;
pub(crate) use held::{describe_held, edit_list};
pub(crate) use local_file::{LocalFile, open};
pub(crate) use meter::Meter;
pub(crate) use named::{RulesAbove, locate};
pub(crate) use names::{
    LocalName, Refusal, SYMLINK_KEY, file_name, folders_above, is_disposable, is_of_a_tool, is_of_git,
    is_symlink, temporary_name,
};
pub(crate) use own::{OwnFiles, Owned, judge_entry, real_path, refuse_own};
pub(crate) use parallel::Parallel;
pub(crate) use present::{Skip, unchanged};
pub(crate) use report::{Outcome, Tally, next_after_flush};
pub(crate) use send::{Sending, send_all, send_files};
pub(crate) use send_one::{Attributes, send_one};
pub(crate) use surplus::{has_no_files, object_paths, surplus_files, surplus_objects};
pub(crate) use target::{Partial, Target};
pub(crate) use transferred::Transferred;
pub(crate) use uncover::is_missing;
pub(crate) use upload_log::UploadLog;
pub(crate) use walk::{Omission, Selection, WalkedEntry, git_bytes, walk};
