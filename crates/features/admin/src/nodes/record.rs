//! The row of a node or a gateway: `P | host | 0 | address` → [`NodeRecord`].
//!
//! A process that starts again in the same place takes the row of its predecessor.

use braid_catalog::extend::record::key::key;
use braid_catalog::extend::{Row, Table};
use braid_kv::KeyRange;
use braid_types::Time;
use braid_wire::ClusterNode;
use bytes::Bytes;
use prost::Message;

/// What a process last said of itself. Its fields are those of [`ClusterNode`], with times in Unix seconds.
#[derive(Clone, PartialEq, Message)]
pub(super) struct NodeRecord {
    #[prost(string, tag = "1")]
    role: String,
    #[prost(string, tag = "2")]
    address: String,
    #[prost(string, optional, tag = "3")]
    host: Option<String>,
    #[prost(string, optional, tag = "4")]
    version: Option<String>,
    #[prost(string, optional, tag = "5")]
    zone: Option<String>,
    #[prost(int64, optional, tag = "6")]
    started: Option<i64>,
    #[prost(int64, tag = "7")]
    seen: i64,
}

impl Row for NodeRecord {
    const WHAT: &str = "record of a node";
}

impl NodeRecord {
    pub(super) fn new(node: &ClusterNode, seen: Time) -> Self {
        let ClusterNode { role, address, host, version, zone, started_at, .. } = node.clone();
        let started = started_at.map(|time| time.seconds);
        Self { role, address, host, version, zone, started, seen: seen.seconds }
    }

    pub(super) fn build_key(&self) -> Bytes {
        key(
            Table::Node,
            &[self.host.as_deref().unwrap_or_default().as_bytes(), &[0], self.address.as_bytes()],
        )
    }

    pub(super) fn build_range() -> KeyRange {
        KeyRange::prefix(&key(Table::Node, &[]))
    }

    pub(super) fn last_seen_at(&self) -> Time {
        Time::from_seconds(self.seen)
    }

    pub(super) fn into_node(self, is_lost: bool) -> ClusterNode {
        let (started_at, last_seen_at) = (self.started.map(Time::from_seconds), Some(self.last_seen_at()));
        let Self { role, address, host, version, zone, .. } = self;
        ClusterNode { role, address, host, version, zone, started_at, last_seen_at, is_lost }
    }
}
