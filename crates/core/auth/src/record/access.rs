//! The stored form of groups, policies and grants.

use braid_kv::Transaction;
use braid_policy::{BUILT_IN_GROUPS, Grant, Role, built_in_policy};
use braid_types::Error;
use prost::Message;

use super::{REVISION, encode};

/// A reference to a group or a policy. It is void once that is deleted, also if another takes the name.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Link {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    /// 0 for what is built in.
    #[prost(fixed64, tag = "2")]
    pub(crate) id: u64,
    /// Whether a membership lasts only while the user's issuer claims it.
    #[prost(bool, tag = "3")]
    pub(crate) is_claimed: bool,
    /// The claims that gave it, sorted. Older versions store none: there it was the group's name.
    #[prost(string, repeated, tag = "4")]
    pub(crate) claims: Vec<String>,
}

impl Link {
    pub(crate) fn new(name: &str, id: u64) -> Self {
        Self { name: name.to_owned(), id, is_claimed: false, claims: Vec::new() }
    }
}

/// What a user or a group was given.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredRights {
    #[prost(message, repeated, tag = "1")]
    pub(crate) policies: Vec<Link>,
    #[prost(message, repeated, tag = "2")]
    pub(crate) grants: Vec<StoredGrant>,
}

impl StoredRights {
    /// Returns the role admin of the installation.
    pub(crate) fn of_administrator() -> Self {
        let admin = StoredGrant { role: Role::Admin.name().to_owned(), ..StoredGrant::default() };
        Self { policies: Vec::new(), grants: vec![admin] }
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredGrant {
    #[prost(string, tag = "1")]
    role: String,
    #[prost(string, tag = "2")]
    pub(crate) repository: String,
    #[prost(string, tag = "3")]
    reference: String,
    #[prost(string, tag = "4")]
    path: String,
    /// Whether the admin of the repository gave it.
    #[prost(bool, tag = "5")]
    pub(crate) is_delegated: bool,
}

impl StoredGrant {
    pub(crate) fn new(grant: &Grant) -> Self {
        let Grant { role, repository, reference, path, .. } = grant.clone();
        Self { role: role.name().to_owned(), repository, reference, path, is_delegated: false }
    }

    /// Returns whether both give the same role with the same limits, whoever gave them.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        [&self.role, &self.repository, &self.reference, &self.path]
            == [&other.role, &other.repository, &other.reference, &other.path]
    }

    /// Returns the repository against whose limit it counts; `None` if an administrator of the installation gave it.
    pub(crate) fn counted_for(&self) -> Option<&str> {
        self.is_delegated.then_some(&self.repository)
    }

    pub(crate) fn grant(&self) -> Result<Grant, Error> {
        Grant::new(&self.role, &self.repository, &self.reference, &self.path)
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredGroup {
    #[prost(fixed64, tag = "1")]
    pub(crate) id: u64,
    #[prost(int64, tag = "2")]
    pub(crate) created_seconds: i64,
    #[prost(string, tag = "3")]
    pub(crate) description: String,
    #[prost(message, required, tag = "4")]
    pub(crate) rights: StoredRights,
}

impl StoredGroup {
    pub(crate) fn built_in(name: &str) -> Option<Self> {
        let (_, policies) = BUILT_IN_GROUPS.iter().find(|(known, _)| *known == name)?;
        let policies = policies.iter().map(|name| Link::new(name, 0)).collect();
        Some(Self { rights: StoredRights { policies, grants: Vec::new() }, ..Self::default() })
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredPolicy {
    #[prost(fixed64, tag = "1")]
    pub(crate) id: u64,
    #[prost(int64, tag = "2")]
    pub(crate) created_seconds: i64,
    #[prost(string, tag = "3")]
    pub(crate) json: String,
}

impl StoredPolicy {
    pub(crate) fn built_in(name: &str) -> Option<Self> {
        built_in_policy(name).map(|json| Self { json, ..Self::default() })
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredRevision {
    #[prost(uint64, tag = "1")]
    pub(crate) number: u64,
    /// Random ids of the latest changes, which settle an unknown outcome.
    #[prost(fixed64, repeated, tag = "2")]
    pub(crate) changes: Vec<u64>,
    /// A user who was an administrator at this revision.
    #[prost(string, tag = "3")]
    pub(crate) administrator: String,
    /// Whether all identities are indexed. Releases before data format 4 indexed none.
    #[prost(bool, tag = "4")]
    pub(crate) is_indexed: bool,
}

impl StoredRevision {
    pub(crate) fn decode_value(value: Option<&[u8]>) -> Result<Self, crate::AuthError> {
        value.map_or_else(|| Ok(Self::default()), |value| super::decode("revision", value))
    }

    pub(crate) fn save(&self, txn: &mut dyn Transaction) {
        txn.put(REVISION.into(), encode(self));
    }
}
