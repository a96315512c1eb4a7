//! Leases: `l | task`, or `l | task | 0 | repository id` → holder, fencing number and expiry.
//!
//! A task's row stays when its lease ends, so that its number only grows. A repository's row is deleted, so its number
//! is a timestamp of the store.

use braid_kv::KeyRange;
use braid_types::{Random, RepositoryId, Result, Time};
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::{self, StoredTime};

const WHAT: &str = "lease record";

/// The identity of a process as a lease holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeaseHolder(pub [u8; 16]);

impl LeaseHolder {
    /// Draws the identity of a new process.
    pub fn random(random: &dyn Random) -> Self {
        Self(random.bytes())
    }
}

/// The most recent grant of a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeaseRecord {
    /// The process that has the lease, or had it last.
    pub holder: LeaseHolder,
    /// The fencing number: greater than that of the previous run.
    pub fence: u64,
    /// The time from which others may take it.
    pub expires: Time,
}

#[derive(Clone, PartialEq, Message)]
struct StoredLease {
    #[prost(bytes = "vec", tag = "1")]
    holder: Vec<u8>,
    #[prost(uint64, tag = "2")]
    fence: u64,
    #[prost(message, optional, tag = "3")]
    expires: Option<StoredTime>,
}

impl LeaseRecord {
    /// Encodes the lease as the value of its row.
    pub fn encode(&self) -> Bytes {
        let (holder, expires) = (self.holder.0.to_vec(), Some(self.expires.into()));
        value::encode(&StoredLease { holder, fence: self.fence, expires })
    }

    /// Decodes the value of a lease's row. Fails if it is corrupt or has a newer format.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let stored: StoredLease = value::decode(bytes, WHAT)?;
        let holder = stored.holder.try_into().map(LeaseHolder);
        Ok(Self {
            holder: holder.map_err(|_| value::corrupt(WHAT, "a holder must be 16 bytes"))?,
            fence: stored.fence,
            expires: value::time(stored.expires),
        })
    }
}

/// Returns the key of a task's lease.
pub fn key(task: &str) -> Bytes {
    key::key(Table::Lease, &[task.as_bytes()])
}

/// Returns the key of a task's lease for one repository.
pub fn repository_key(task: &str, repository: &RepositoryId) -> Bytes {
    key::key(Table::Lease, &[task.as_bytes(), &[0], repository.as_bytes()])
}

/// Returns the name of the task in the key of a lease.
pub fn task_of(key: &[u8]) -> &str {
    let name = key::rest(key, Table::Lease, &[]).and_then(|rest| rest.split(|byte| *byte == 0).next());
    name.and_then(|name| str::from_utf8(name).ok()).unwrap_or_default()
}

/// Returns the key range of all leases.
pub fn range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::Lease, &[]))
}
