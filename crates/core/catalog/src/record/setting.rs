//! Repository settings: `o | repository id | kind` → the setting.

use std::collections::BTreeMap;

use braid_types::{BranchName, RepositoryId, Result};
use bytes::Bytes;
use prost::Message;

use super::fate::row_kinds;
use super::key::{self, Table};
use super::value::{self, StoredMap};
use crate::model::branch_expiry::{BranchExpiry, BranchExpiryRule};

const WHAT: &str = "repository setting";

row_kinds! {
    /// A kind of setting. The discriminant is the last byte of its key.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Setting {
        /// Required checks.
        Checks = b'c' => { deletion: Removed, restore: Copied, dump: Supplement(Settings) },
        /// The rules by which idle branches expire. They have their own row, so that no other setting can replace them.
        BranchExpiry = b'e' => { deletion: Removed, restore: Copied, dump: Supplement(Settings) },
        /// Where a repository was migrated from, and whether that has finished.
        Migration = b'l' => { deletion: Removed, restore: Copied, dump: Supplement(Settings) },
        /// User-defined keys and values.
        Metadata = b'm' => { deletion: Removed, restore: Copied, dump: Supplement(Settings) },
        /// Retention rules for commits.
        Retention = b'r' => { deletion: Removed, restore: Copied, dump: Supplement(Settings) },
        /// Legal holds, and whether erasures need an approval.
        ErasureRules = b'x' => { deletion: Removed, restore: Copied, dump: Supplement(Settings) },
    }
}

/// Retention periods for commits that no branch needs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RetentionRules {
    /// The period for branches without a rule of their own, in days.
    pub default_days: u32,
    /// The periods of individual branches, in days.
    pub branches: BTreeMap<BranchName, u32>,
}

/// What a repository has of its migration from lakeFS.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Migration {
    /// The URL of the lakeFS server.
    #[prost(string, tag = "1")]
    pub source: String,
    /// A hash of all that was copied.
    #[prost(bytes = "vec", tag = "2")]
    pub digest: Vec<u8>,
    /// Until it has finished, the repository is a read-only copy that the next pass may replace.
    #[prost(bool, tag = "3")]
    pub is_finished: bool,
    /// Whether all users and keys of that lakeFS were moved too.
    #[prost(bool, tag = "4")]
    pub has_moved_users: bool,
    /// Set once the copy was compared with lakeFS.
    #[prost(message, optional, tag = "5")]
    pub verified: Option<VerifiedCopy>,
    /// Set once the copy was opened for a rehearsal. It has no digest then.
    #[prost(message, optional, tag = "6")]
    pub rehearsal: Option<Rehearsal>,
    /// The number of the dump's commits that could not be restored.
    #[prost(uint64, tag = "7")]
    pub left_out_commits: u64,
}

/// What a comparison of a copy with lakeFS has covered.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct VerifiedCopy {
    /// A hash of the rows in lakeFS's database that the copy equals; empty if they are not known.
    #[prost(bytes = "vec", tag = "1")]
    pub stamp: Vec<u8>,
    /// The number of uncommitted changes.
    #[prost(uint64, tag = "2")]
    pub changes: u64,
    /// The number of objects whose contents were compared.
    #[prost(uint64, tag = "3")]
    pub samples: u64,
}

/// How a copy was when a rehearsal began.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Rehearsal {
    /// In Unix seconds.
    #[prost(int64, tag = "1")]
    pub time: i64,
    /// A hash of the uncommitted changes of each branch that had any.
    #[prost(btree_map = "string, bytes", tag = "2")]
    pub changes: BTreeMap<String, Vec<u8>>,
    /// A hash of each kind of setting, and of the pull requests.
    #[prost(btree_map = "string, bytes", tag = "3")]
    pub settings: BTreeMap<String, Vec<u8>>,
}

impl super::Row for Migration {
    const WHAT: &str = "migration of a repository";
}

#[derive(Clone, PartialEq, Message)]
struct StoredMetadata {
    #[prost(btree_map = "string, string", tag = "1")]
    metadata: StoredMap,
}

#[derive(Clone, PartialEq, Message)]
struct StoredRetention {
    #[prost(uint32, tag = "1")]
    default_days: u32,
    #[prost(btree_map = "string, uint32", tag = "2")]
    branches: BTreeMap<String, u32>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredBranchExpiry {
    #[prost(message, repeated, tag = "1")]
    rules: Vec<StoredExpiryRule>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredExpiryRule {
    #[prost(string, tag = "1")]
    pattern: String,
    #[prost(uint32, tag = "2")]
    days: u32,
}

/// Encodes the rules for idle branches as the value of their setting.
pub fn encode_branch_expiry(expiry: &BranchExpiry) -> Bytes {
    let stored =
        |rule: &BranchExpiryRule| StoredExpiryRule { pattern: rule.pattern.clone(), days: rule.days };
    value::encode(&StoredBranchExpiry { rules: expiry.rules.iter().map(stored).collect() })
}

/// Decodes the setting that has the rules for idle branches.
pub fn decode_branch_expiry(bytes: &[u8]) -> Result<BranchExpiry> {
    let rules = value::decode::<StoredBranchExpiry>(bytes, WHAT)?.rules.into_iter();
    Ok(BranchExpiry {
        rules: rules.map(|StoredExpiryRule { pattern, days }| BranchExpiryRule { pattern, days }).collect(),
    })
}

/// Encodes a repository's metadata as the value of its setting.
pub fn encode_metadata(metadata: &BTreeMap<String, String>) -> Bytes {
    value::encode(&StoredMetadata { metadata: metadata.clone() })
}

pub(crate) fn decode_metadata(bytes: &[u8]) -> Result<BTreeMap<String, String>> {
    Ok(value::decode::<StoredMetadata>(bytes, WHAT)?.metadata)
}

impl RetentionRules {
    /// Returns the longest period, in days.
    pub fn longest_days(&self) -> u32 {
        self.branches.values().copied().fold(self.default_days, u32::max)
    }

    /// Encodes the rules as the value of their setting.
    pub fn encode(&self) -> Bytes {
        let branches = self.branches.iter().map(|(branch, days)| (branch.to_string(), *days)).collect();
        value::encode(&StoredRetention { default_days: self.default_days, branches })
    }

    /// Decodes the value of the setting. Fails if it is corrupt or names an invalid branch.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredRetention = value::decode(bytes, WHAT)?;
        let named = |(name, days)| Ok((BranchName::new(name)?, days));
        let branches = stored.branches.into_iter().map(named).collect::<Result<_>>()?;
        Ok(Self { default_days: stored.default_days, branches })
    }
}

/// Returns the key of one of a repository's settings.
pub fn key(repository: &RepositoryId, setting: Setting) -> Bytes {
    key::key(Table::Setting, &[repository.as_bytes(), &[setting as u8]])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_round_trip() {
        let metadata = BTreeMap::from([("owner".to_owned(), "ada".to_owned())]);
        assert_eq!(decode_metadata(&encode_metadata(&metadata)).unwrap(), metadata);
        let branches = BTreeMap::from([(BranchName::new("main").unwrap(), 30)]);
        let rules = RetentionRules { default_days: 7, branches };
        assert_eq!(RetentionRules::decode(&rules.encode()).unwrap(), rules);
        let expiry = BranchExpiry { rules: vec![BranchExpiryRule { pattern: "job-*".into(), days: 3 }] };
        assert_eq!(decode_branch_expiry(&encode_branch_expiry(&expiry)).unwrap(), expiry);
    }
}
