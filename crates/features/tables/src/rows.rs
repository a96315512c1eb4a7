//! The rows of files, folders and tables: a page of them, how they differ between two refs, and their merge.
//!
//! A path at a ref is resolved to a *side*, which is a list of files. A *plan* drops the files that both sides have. The rest goes to
//! a *decoder*: a child process that can open nothing, and asks this one for ranges of those files. It also copies PDFs for
//! previews.

mod blobs;
pub(crate) mod decoder;
mod diff;
mod folder;
pub(crate) mod handlers;
pub(crate) mod merge;
mod merged_bytes;
pub(crate) mod page;
mod pdf;
mod permissions;
mod plan;
mod report;
mod side;
mod source;

use braid_types::{Code, Error};

pub(crate) use self::diff::RowComparison;
pub(crate) use self::page::ReadRows;

fn invalid(subject: &str, message: impl Into<String>) -> Error {
    Error::new(Code::InvalidArgument, subject, message.into())
}
