//! Handlers of calls between coordinators.

use std::sync::Arc;

use braid_wire::proto::append_entries_response::Outcome;
use braid_wire::proto::consensus_service_server::ConsensusService;
use braid_wire::proto::{
    AppendEntriesRequest, AppendEntriesResponse, AskVoteRequest, AskVoteResponse, IdentifyRequest,
    IdentifyResponse, InstallSnapshotRequest, InstallSnapshotResponse, JoinRequest, JoinResponse,
    StandRequest, StandResponse,
};
use openraft::raft;
use tonic::{Request, Response, Status};

use crate::coordinator::Core;
use crate::record::{
    Malformed, entry_from_wire, position_from_wire, position_to_wire, snapshot_from_wire, vote_from_wire,
    vote_to_wire,
};

pub(crate) struct Consensus(pub(crate) Arc<Core>);

impl Consensus {
    /// Rejects a call meant for the previous coordinator at this address.
    fn check_meant(&self, to: u64) -> Result<(), Status> {
        if to == self.0.id {
            return Ok(());
        }
        Err(Status::not_found(format!("this is coordinator {:x}, not {to:x}", self.0.id)))
    }
}

fn stopped(error: impl std::error::Error) -> Status {
    Status::unavailable(format!("this coordinator has stopped: {error}"))
}

#[tonic::async_trait]
impl ConsensusService for Consensus {
    async fn identify(&self, _: Request<IdentifyRequest>) -> Result<Response<IdentifyResponse>, Status> {
        Ok(Response::new(IdentifyResponse {
            coordinator_id: self.0.id,
            has_group: self.0.has_group().await,
            group_ids: self.0.group_ids().await,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            uptime_millis: self.0.started.elapsed().as_millis() as u64,
        }))
    }

    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinResponse>, Status> {
        let JoinRequest { coordinator_id, address } = request.into_inner();
        let core = Arc::clone(&self.0);
        // Runs to completion even if the caller stops waiting.
        let admitted = tokio::spawn(async move { core.let_join(coordinator_id, &address).await });
        admitted.await.map_err(stopped)??;
        Ok(Response::new(JoinResponse {}))
    }

    async fn stand(&self, request: Request<StandRequest>) -> Result<Response<StandResponse>, Status> {
        self.check_meant(request.into_inner().to)?;
        Ok(Response::new(StandResponse { leads: self.0.stand().await.map_err(stopped)? }))
    }

    async fn ask_vote(&self, request: Request<AskVoteRequest>) -> Result<Response<AskVoteResponse>, Status> {
        let AskVoteRequest { to, candidacy, last } = request.into_inner();
        self.check_meant(to)?;
        let request = raft::VoteRequest::new(vote_from_wire(candidacy)?, last.map(position_from_wire));
        let answer = self.0.raft.vote(request).await.map_err(stopped)?;
        Ok(Response::new(AskVoteResponse {
            candidacy: Some(vote_to_wire(&answer.vote)),
            is_granted: answer.vote_granted,
            last: answer.last_log_id.map(position_to_wire),
        }))
    }

    async fn append_entries(
        &self,
        request: Request<AppendEntriesRequest>,
    ) -> Result<Response<AppendEntriesResponse>, Status> {
        let AppendEntriesRequest { to, leader, previous, entries, committed } = request.into_inner();
        self.check_meant(to)?;
        let request = raft::AppendEntriesRequest {
            vote: vote_from_wire(leader)?,
            prev_log_id: previous.map(position_from_wire),
            entries: entries.into_iter().map(entry_from_wire).collect::<Result<_, Malformed>>()?,
            leader_commit: committed.map(position_from_wire),
        };
        let (outcome, last, leader) = match self.0.raft.append_entries(request).await.map_err(stopped)? {
            raft::AppendEntriesResponse::Success => (Outcome::Done, None, None),
            raft::AppendEntriesResponse::PartialSuccess(last) => (Outcome::PartlyDone, last, None),
            raft::AppendEntriesResponse::Conflict => (Outcome::Conflict, None, None),
            raft::AppendEntriesResponse::HigherVote(vote) => (Outcome::Outdated, None, Some(vote)),
        };
        Ok(Response::new(AppendEntriesResponse {
            outcome: outcome.into(),
            last: last.map(position_to_wire),
            leader: leader.as_ref().map(vote_to_wire),
        }))
    }

    async fn install_snapshot(
        &self,
        request: Request<InstallSnapshotRequest>,
    ) -> Result<Response<InstallSnapshotResponse>, Status> {
        let InstallSnapshotRequest { to, leader, snapshot } = request.into_inner();
        self.check_meant(to)?;
        let snapshot = snapshot_from_wire(snapshot.ok_or(Malformed("a snapshot"))?)?;
        let installed = self.0.raft.install_full_snapshot(vote_from_wire(leader)?, snapshot).await;
        let answer = installed.map_err(stopped)?;
        Ok(Response::new(InstallSnapshotResponse { leader: Some(vote_to_wire(&answer.vote)) }))
    }
}
