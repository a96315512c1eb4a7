//! Attributes of branches and commits: `z | repository id | b | name` and `z | repository id | c | id`.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, RepositoryId};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct AttributesRecord {
    #[prost(btree_map = "string, string", tag = "1")]
    pub(crate) values: BTreeMap<String, String>,
}

impl Row for AttributesRecord {
    const WHAT: &str = "record of attributes";
}

pub(crate) fn branch_key(repository: &RepositoryId, name: &BranchName) -> Bytes {
    key::key(Table::Attributes, &[repository.as_bytes(), b"b", name.as_str().as_bytes()])
}

pub(crate) fn commit_key(repository: &RepositoryId, id: &CommitId) -> Bytes {
    key::key(Table::Attributes, &[repository.as_bytes(), b"c", id.as_bytes()])
}
