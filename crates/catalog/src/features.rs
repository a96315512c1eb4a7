//! What is built on refs, staging, commits, merges and reads. None of those uses anything in here.

pub(crate) mod backups;
pub(crate) mod checks;
pub(crate) mod erasure;
pub(crate) mod exchange;
pub(crate) mod feed;
pub(crate) mod gc;
pub(crate) mod preview;
pub(crate) mod pulls;
pub(crate) mod search;
pub(crate) mod tables;
