//! Conversions between Raft's types and protobuf messages, used for calls between coordinators and for the
//! stored log.

use std::collections::BTreeMap;

use braid_types::Time;
use braid_wire::proto::command::Change as WireChange;
use braid_wire::proto::log_entry::Content;
use braid_wire::proto::{
    self, Candidacy, GroupMembership, LeaveRequest, LogEntry, LogPosition, SetDrainingRequest,
    SetRemovedRequest, VoterSet, WorkerRecord,
};
use openraft::{BasicNode, CommittedLeaderId, EntryPayload};
use tonic::Status;

use crate::group::{Entry, LogId, Membership, Snapshot, SnapshotMeta, StoredMembership, Vote};
use crate::members::{Change, Command, Members, ProcessId, Worker};

/// A message with a missing or invalid field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{0} is missing or malformed")]
pub(crate) struct Malformed(pub(crate) &'static str);

impl From<Malformed> for Status {
    fn from(malformed: Malformed) -> Self {
        Self::invalid_argument(malformed.to_string())
    }
}

pub(crate) fn position_to_wire(id: LogId) -> LogPosition {
    LogPosition { term: id.leader_id.term, coordinator_id: id.leader_id.node_id, index: id.index }
}

pub(crate) fn position_from_wire(position: LogPosition) -> LogId {
    LogId::new(CommittedLeaderId::new(position.term, position.coordinator_id), position.index)
}

pub(crate) fn vote_to_wire(vote: &Vote) -> Candidacy {
    let leader = vote.leader_id;
    Candidacy { term: leader.term, coordinator_id: leader.node_id, is_elected: vote.committed }
}

pub(crate) fn vote_from_wire(candidacy: Option<Candidacy>) -> Result<Vote, Malformed> {
    let Candidacy { term, coordinator_id, is_elected } = candidacy.ok_or(Malformed("a vote"))?;
    Ok(if is_elected { Vote::new_committed(term, coordinator_id) } else { Vote::new(term, coordinator_id) })
}

pub(crate) fn entry_to_wire(entry: &Entry) -> LogEntry {
    let content = match &entry.payload {
        EntryPayload::Blank => None,
        EntryPayload::Normal(command) => Some(Content::Command(command_to_wire(command))),
        EntryPayload::Membership(membership) => Some(Content::Membership(membership_to_wire(membership))),
    };
    LogEntry { position: Some(position_to_wire(entry.log_id)), content }
}

pub(crate) fn entry_from_wire(entry: LogEntry) -> Result<Entry, Malformed> {
    let log_id = position_from_wire(entry.position.ok_or(Malformed("an entry's position"))?);
    let payload = match entry.content {
        None => EntryPayload::Blank,
        Some(Content::Command(command)) => EntryPayload::Normal(command_from_wire(command)?),
        Some(Content::Membership(membership)) => {
            EntryPayload::Membership(membership_from_wire(Some(membership)))
        }
    };
    Ok(Entry { log_id, payload })
}

fn membership_to_wire(membership: &Membership) -> GroupMembership {
    let voters = membership.get_joint_config().iter();
    let voter_sets = voters.map(|ids| VoterSet { coordinator_ids: ids.iter().copied().collect() }).collect();
    let addresses = membership.nodes().map(|(id, node)| (*id, node.addr.clone())).collect();
    GroupMembership { voter_sets, addresses }
}

fn membership_from_wire(membership: Option<GroupMembership>) -> Membership {
    let GroupMembership { voter_sets, addresses } = membership.unwrap_or_default();
    let voters = voter_sets.into_iter().map(|set| set.coordinator_ids.into_iter().collect()).collect();
    let nodes: BTreeMap<u64, BasicNode> =
        addresses.into_iter().map(|(id, address)| (id, BasicNode::new(address))).collect();
    Membership::new(voters, nodes)
}

pub(crate) fn worker_to_wire(worker: &Worker) -> WorkerRecord {
    WorkerRecord {
        address: worker.address.clone(),
        zone: worker.zone.clone().unwrap_or_default(),
        process_id: worker.process.0.to_vec(),
        has_kv: worker.has_kv,
        is_draining: worker.is_draining,
    }
}

pub(crate) fn worker_from_wire(worker: WorkerRecord) -> Result<Worker, Malformed> {
    let WorkerRecord { address, zone, process_id, has_kv, is_draining } = worker;
    let zone = (!zone.is_empty()).then_some(zone);
    Ok(Worker { address, zone, process: process_from_wire(&process_id)?, has_kv, is_draining })
}

pub(crate) fn process_from_wire(id: &[u8]) -> Result<ProcessId, Malformed> {
    id.try_into().map(ProcessId).map_err(|_| Malformed("the id of a worker's process"))
}

fn command_to_wire(command: &Command) -> proto::Command {
    let change = match &command.change {
        Change::Joined(worker) => WireChange::Joined(worker_to_wire(worker)),
        Change::Left { address, process } => {
            WireChange::Left(LeaveRequest { address: address.clone(), process_id: process.0.to_vec() })
        }
        Change::Draining { address, is_draining } => {
            WireChange::Draining(SetDrainingRequest { address: address.clone(), is_draining: *is_draining })
        }
        Change::Removed { address, is_removed } => {
            WireChange::Removed(SetRemovedRequest { address: address.clone(), is_removed: *is_removed })
        }
    };
    let at = command.at.since(Time::from_seconds(0)).as_secs();
    proto::Command { at: at.try_into().unwrap_or(i64::MAX), change: Some(change) }
}

fn command_from_wire(command: proto::Command) -> Result<Command, Malformed> {
    let change = match command.change.ok_or(Malformed("a command's change"))? {
        WireChange::Joined(worker) => Change::Joined(worker_from_wire(worker)?),
        WireChange::Left(LeaveRequest { address, process_id }) => {
            Change::Left { address, process: process_from_wire(&process_id)? }
        }
        WireChange::Draining(SetDrainingRequest { address, is_draining }) => {
            Change::Draining { address, is_draining }
        }
        WireChange::Removed(SetRemovedRequest { address, is_removed }) => {
            Change::Removed { address, is_removed }
        }
    };
    Ok(Command { at: Time::from_seconds(command.at), change })
}

pub(crate) fn snapshot_to_wire(snapshot: &Snapshot) -> proto::Snapshot {
    let Snapshot { meta, snapshot: members } = snapshot;
    proto::Snapshot {
        id: meta.snapshot_id.clone(),
        last: meta.last_log_id.map(position_to_wire),
        membership: Some(membership_to_wire(meta.last_membership.membership())),
        membership_position: meta.last_membership.log_id().map(position_to_wire),
        epoch: members.epoch,
        workers: members.workers.values().map(worker_to_wire).collect(),
        is_draining: members.is_draining.clone(),
        removed_coordinators: members.removed_coordinators.iter().cloned().collect(),
    }
}

pub(crate) fn snapshot_from_wire(snapshot: proto::Snapshot) -> Result<Snapshot, Malformed> {
    let membership = membership_from_wire(snapshot.membership);
    let meta = SnapshotMeta {
        last_log_id: snapshot.last.map(position_from_wire),
        last_membership: StoredMembership::new(
            snapshot.membership_position.map(position_from_wire),
            membership,
        ),
        snapshot_id: snapshot.id,
    };
    let workers = snapshot.workers.into_iter().map(|worker| {
        let worker = worker_from_wire(worker)?;
        Ok((worker.address.clone(), worker))
    });
    let members = Members {
        epoch: snapshot.epoch,
        workers: workers.collect::<Result<_, Malformed>>()?,
        is_draining: snapshot.is_draining,
        removed_coordinators: snapshot.removed_coordinators.into_iter().collect(),
    };
    Ok(Snapshot { meta, snapshot: Box::new(members) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn worker(zone: Option<&str>) -> Worker {
        let zone = zone.map(str::to_owned);
        Worker {
            address: "a:1".to_owned(),
            zone,
            process: ProcessId([7; 16]),
            has_kv: true,
            is_draining: true,
        }
    }

    fn membership() -> Membership {
        let nodes = BTreeMap::from([(1, BasicNode::new("a:3")), (2, BasicNode::new("b:3"))]);
        Membership::new(vec![[1].into(), [1, 2].into()], nodes)
    }

    #[test]
    fn entries_come_back_as_they_were() {
        let left = Change::Left { address: "a:1".to_owned(), process: ProcessId([7; 16]) };
        let draining = Change::Draining { address: "a:1".to_owned(), is_draining: true };
        let removed = Change::Removed { address: "c:3".to_owned(), is_removed: true };
        let changes =
            [Change::Joined(worker(Some("x"))), Change::Joined(worker(None)), left, draining, removed];
        let at = Time::from_seconds(5);
        let commands = changes.map(|change| EntryPayload::Normal(Command { at, change }));
        let others = [EntryPayload::Blank, EntryPayload::Membership(membership())];
        for payload in commands.into_iter().chain(others) {
            let entry = Entry { log_id: LogId::new(CommittedLeaderId::new(3, 4), 5), payload };
            assert_eq!(entry_from_wire(entry_to_wire(&entry)).unwrap(), entry);
        }
    }

    #[test]
    fn snapshots_come_back_as_they_were() {
        let id = LogId::new(CommittedLeaderId::new(3, 4), 5);
        let last_membership = StoredMembership::new(Some(id), membership());
        let meta = SnapshotMeta { last_log_id: Some(id), last_membership, snapshot_id: "s".to_owned() };
        let members = Members {
            epoch: 9,
            workers: BTreeMap::from([("a:1".to_owned(), worker(None))]),
            is_draining: BTreeMap::from([("b:1".to_owned(), true)]),
            removed_coordinators: ["c:3".to_owned()].into(),
        };
        let snapshot = Snapshot { meta, snapshot: Box::new(members) };
        let back = snapshot_from_wire(snapshot_to_wire(&snapshot)).unwrap();
        assert_eq!((back.meta, back.snapshot), (snapshot.meta, snapshot.snapshot));
    }
}
