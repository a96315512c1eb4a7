//! Administrative requests to the coordinators.

use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, Error};
use braid_wire::ClusterCoordinators;
use braid_wire::proto::consensus_service_client::ConsensusServiceClient;
use braid_wire::proto::coordinator_service_client::CoordinatorServiceClient;
use braid_wire::proto::{
    AddCoordinatorRequest, IdentifyRequest, IdentifyResponse, ListCoordinatorsRequest, ListRegisteredRequest,
    RemoveCoordinatorRequest, SetDrainingRequest, TransferLeadershipRequest,
};

use crate::coordinators::{AskError, Coordinators};
use crate::members::Worker;
use crate::record::worker_from_wire;

/// Timeout for a membership change, including the time a new coordinator needs to catch up.
const GROUP_CHANGE_TIMEOUT: Duration = Duration::from_secs(30);

/// All workers that the coordinators know.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Registered {
    /// The running workers.
    pub workers: Vec<Worker>,
    /// Addresses of drained workers that are not running.
    pub stopped: Vec<String>,
}

impl Coordinators {
    /// Returns the addresses that this client was given.
    pub fn list_configured(&self) -> Vec<String> {
        self.addresses.to_vec()
    }

    /// Asks the coordinator at an address for its id, its group and its version. That needs no leader.
    ///
    /// # Errors
    /// If it does not respond in time.
    #[boxed]
    pub async fn identify(&self, address: &str) -> Result<IdentifyResponse, tonic::Status> {
        let call =
            async |connection| ConsensusServiceClient::new(connection).identify(IdentifyRequest {}).await;
        self.ask(address, call).await
    }

    /// Returns all workers.
    ///
    /// # Errors
    /// If no coordinator can respond.
    #[boxed]
    pub async fn registered(&self) -> Result<Registered, AskError> {
        let list = async |connection| {
            CoordinatorServiceClient::new(connection).list_registered(ListRegisteredRequest {}).await
        };
        let answer = self.ask_leader(list).await?;
        // An unreadable record comes from a newer version.
        let workers = answer.workers.into_iter().filter_map(|worker| worker_from_wire(worker).ok());
        Ok(Registered { workers: workers.collect(), stopped: answer.stopped })
    }

    /// Takes a worker out of the ring, or back into it.
    ///
    /// # Errors
    /// If there is no such worker, or no coordinator can do it.
    #[boxed]
    pub async fn set_draining(&self, address: &str, is_draining: bool) -> Result<(), AskError> {
        let request = SetDrainingRequest { address: address.to_owned(), is_draining };
        let asked = self.ask_leader(|connection| {
            let request = request.clone();
            async move { CoordinatorServiceClient::new(connection).set_draining(request).await }
        });
        asked.await.map(|_| ())
    }

    /// Returns all coordinators.
    ///
    /// # Errors
    /// If there is no leader.
    #[boxed]
    pub async fn coordinators(&self) -> Result<ClusterCoordinators, Error> {
        let list = async |connection| {
            CoordinatorServiceClient::new(connection).list_coordinators(ListCoordinatorsRequest {}).await
        };
        self.ask_leader(list).await?.try_into()
    }

    /// Changes the group of coordinators.
    ///
    /// # Errors
    /// If the leader refuses, or there is none.
    #[boxed]
    pub async fn change_group(&self, change: GroupChange) -> Result<(), Error> {
        // Find the leader first, so that unresponsive coordinators cost only the usual timeout.
        self.coordinators().await?;
        let asked = self.ask_leader_within(GROUP_CHANGE_TIMEOUT, |connection| {
            let (mut client, change) = (CoordinatorServiceClient::new(connection), change.clone());
            async move {
                match change {
                    GroupChange::Add { address } => {
                        client.add_coordinator(AddCoordinatorRequest { address }).await.map(|_| ())
                    }
                    GroupChange::Remove { address } => {
                        client.remove_coordinator(RemoveCoordinatorRequest { address }).await.map(|_| ())
                    }
                    GroupChange::Lead { address } => {
                        client.transfer_leadership(TransferLeadershipRequest { address }).await.map(|_| ())
                    }
                }
                .map(tonic::Response::new)
            }
        });
        Ok(asked.await?)
    }
}

/// A change of the group of coordinators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GroupChange {
    /// Adds the coordinator at this address to the group.
    Add {
        /// `host:port`.
        address: String,
    },
    /// Removes the coordinator from the group.
    Remove {
        /// `host:port`.
        address: String,
    },
    /// Makes the coordinator the leader.
    Lead {
        /// `host:port`.
        address: String,
    },
}

impl From<AskError> for Error {
    fn from(error: AskError) -> Self {
        match &error {
            AskError::Refused { address, reason } => match reason.code() {
                tonic::Code::InvalidArgument => Self::new(Code::InvalidArgument, address, reason.message()),
                tonic::Code::FailedPrecondition | tonic::Code::Aborted => {
                    Self::new(Code::PreconditionFailed, address, reason.message())
                }
                _ => Self::new(Code::Internal, address, error.to_string()),
            },
            AskError::Unavailable { address, .. } => Self::new(Code::Unavailable, address, error.to_string()),
        }
    }
}
