//! Raft's type configuration.

use std::time::Duration;

use openraft::{BasicNode, Config, SnapshotPolicy};

use crate::members::{Command, Members};

openraft::declare_raft_types!(
    /// Coordinators that agree on the workers.
    pub(crate) Group:
        D = Command,
        R = (),
        NodeId = u64,
        Node = BasicNode,
        SnapshotData = Members,
);

pub(crate) type Entry = openraft::Entry<Group>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type Membership = openraft::Membership<u64, BasicNode>;
pub(crate) type Snapshot = openraft::Snapshot<Group>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, BasicNode>;
pub(crate) type StorageError = openraft::StorageError<u64>;
pub(crate) type StoredMembership = openraft::StoredMembership<u64, BasicNode>;
pub(crate) type Vote = openraft::Vote<u64>;

/// Time after the leader's last message during which no coordinator votes for another.
pub(crate) const LEADER_LEASE: Duration = Duration::from_millis(1_200);

/// Returns Raft's configuration. A lost leader is replaced within 2.4 seconds, and a disk stall of one second
/// causes no election.
pub(crate) fn config() -> Config {
    Config {
        cluster_name: "coordinators".to_owned(),
        heartbeat_interval: 200,
        election_timeout_min: 600,
        // Also the duration of the leader's lease on followers.
        election_timeout_max: LEADER_LEASE.as_millis() as u64,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(1_000),
        max_in_snapshot_log_to_keep: 100,
        ..Config::default()
    }
}
