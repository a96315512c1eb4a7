//! `O` → what tells a restored installation from its original.

use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;

/// The default is that of an installation that was never restored.
#[derive(Clone, Copy, PartialEq, Message)]
pub(crate) struct Ownership {
    /// What it writes into the storage namespaces that it takes over.
    #[prost(fixed64, tag = "1")]
    pub(crate) id: u64,
    /// Whether it was restored, and has not taken over yet.
    #[prost(bool, tag = "2")]
    pub(crate) is_standby: bool,
}

impl Row for Ownership {
    const WHAT: &str = "record of a restore";
}

pub(crate) fn key() -> Bytes {
    key::key(Table::Ownership, &[])
}
