//! Raft's network layer.

use std::time::Duration;

use braid_tls::peers::PeerChannel;
use braid_wire::proto;
use braid_wire::proto::append_entries_response::Outcome;
use braid_wire::proto::consensus_service_client::ConsensusServiceClient;
use openraft::error::{
    Fatal, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, RaftNetwork, RaftNetworkFactory};
use tokio::time::timeout;
use tonic::{Response, Status};

use crate::coordinators::Coordinators;
use crate::group::{Group, Snapshot, Vote};
use crate::record::{
    Malformed, entry_to_wire, position_from_wire, position_to_wire, snapshot_to_wire, vote_from_wire,
    vote_to_wire,
};

type CallError = RPCError<u64, BasicNode, RaftError<u64>>;

/// Creates links to coordinators.
#[derive(Debug)]
pub(crate) struct Network(pub(crate) Coordinators);

impl RaftNetworkFactory<Group> for Network {
    type Network = Link;

    async fn new_client(&mut self, id: u64, node: &BasicNode) -> Link {
        Link { id, address: node.addr.clone(), coordinators: self.0.clone() }
    }
}

/// A link to one coordinator. Calls carry its id, because another coordinator may have taken over its
/// address.
#[derive(Debug)]
pub(crate) struct Link {
    id: u64,
    address: String,
    coordinators: Coordinators,
}

impl Link {
    async fn call<T, F: Future<Output = Result<Response<T>, Status>>>(
        &self,
        patience: Duration,
        call: impl FnOnce(ConsensusServiceClient<PeerChannel>) -> F,
    ) -> Result<T, Unreachable> {
        let asked = async {
            let client = ConsensusServiceClient::new(self.coordinators.connection(&self.address)?);
            call(client.max_decoding_message_size(proto::MAX_MESSAGE_BYTES)).await
        };
        let answer = timeout(patience, asked).await;
        let answer = answer.unwrap_or_else(|_| Err(Status::deadline_exceeded("the request timed out")));
        answer.map(Response::into_inner).map_err(|status| Unreachable::new(&status))
    }
}

fn malformed(error: Malformed) -> NetworkError {
    NetworkError::new(&error)
}

impl RaftNetwork<Group> for Link {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Group>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, CallError> {
        let request = proto::AppendEntriesRequest {
            to: self.id,
            leader: Some(vote_to_wire(&request.vote)),
            previous: request.prev_log_id.map(position_to_wire),
            entries: request.entries.iter().map(entry_to_wire).collect(),
            committed: request.leader_commit.map(position_to_wire),
        };
        let answer =
            self.call(option.hard_ttl(), async |mut client| client.append_entries(request).await).await?;
        Ok(match answer.outcome() {
            Outcome::Done => AppendEntriesResponse::Success,
            Outcome::PartlyDone => AppendEntriesResponse::PartialSuccess(answer.last.map(position_from_wire)),
            Outcome::Conflict => AppendEntriesResponse::Conflict,
            Outcome::Outdated => {
                AppendEntriesResponse::HigherVote(vote_from_wire(answer.leader).map_err(malformed)?)
            }
            Outcome::Unspecified => return Err(malformed(Malformed("an outcome")).into()),
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, CallError> {
        let request = proto::AskVoteRequest {
            to: self.id,
            candidacy: Some(vote_to_wire(&request.vote)),
            last: request.last_log_id.map(position_to_wire),
        };
        let answer = self.call(option.hard_ttl(), async |mut client| client.ask_vote(request).await).await?;
        let vote = vote_from_wire(answer.candidacy).map_err(malformed)?;
        Ok(VoteResponse::new(vote, answer.last.map(position_from_wire), answer.is_granted))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<Group, Fatal<u64>>> {
        let request = proto::InstallSnapshotRequest {
            to: self.id,
            leader: Some(vote_to_wire(&vote)),
            snapshot: Some(snapshot_to_wire(&snapshot)),
        };
        let sent = self.call(option.hard_ttl(), async |mut client| client.install_snapshot(request).await);
        let answer = tokio::select! {
            answer = sent => answer?,
            closed = cancel => return Err(StreamingError::Closed(closed)),
        };
        let vote = vote_from_wire(answer.leader).map_err(malformed)?;
        Ok(SnapshotResponse::new(vote))
    }
}
