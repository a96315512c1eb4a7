//! The owner of a busy branch: `T | 0 | repository | 0 | branch` → its term and its address.
//!
//! Release 0.4 has rows of its own in this table, whose keys go on with a repository's name. Neither reads those of the other.

use braid_kv::Transaction;
use braid_types::Result;
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;
use crate::model::branch_address::BranchAddress;

#[derive(Clone, PartialEq, Eq, Message)]
pub(crate) struct OwnerRecord {
    /// Names one ownership. It is random, and never comes back.
    #[prost(fixed64, tag = "1")]
    pub(crate) term: u64,
    /// Where other processes reach the owner.
    #[prost(string, tag = "2")]
    pub(crate) address: String,
}

impl Row for OwnerRecord {
    const WHAT: &str = "owner of a branch";
}

/// The ownership under which a request was forwarded. The request may take effect only while that lasts.
#[derive(Debug, Clone)]
pub(crate) struct Term {
    pub(crate) key: Bytes,
    pub(crate) number: u64,
}

impl Term {
    /// Returns whether it lasts, given the row under its key.
    pub(crate) fn lasts(&self, row: Option<&Bytes>) -> Result<bool> {
        let owner = row.map(|row| OwnerRecord::from_row(row)).transpose()?;
        Ok(owner.is_some_and(|owner| owner.term == self.number))
    }

    /// Makes a transaction that has seen it last conflict with its end.
    pub(crate) fn rely_on(&self, txn: &mut dyn Transaction) {
        txn.lock(self.key.clone());
    }
}

pub(crate) fn key(at: &BranchAddress) -> Bytes {
    key::key(
        Table::BranchOwner,
        &[&[0], at.repository.as_str().as_bytes(), &[0], at.branch.as_str().as_bytes()],
    )
}
