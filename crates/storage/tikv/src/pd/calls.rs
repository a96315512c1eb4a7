//! Calls to PD, other than the timestamp stream.

use std::sync::Arc;
use std::time::Duration;

use tonic::transport::Channel;
use tonic::{Code, Response, Status};

use super::members::Members;
use super::timestamps::{Sharing, Timestamps};
use crate::failure::{Failure, TransientError};
use crate::net::{Address, Channels, reason};
use crate::proto::keyspacepb::keyspace_client::KeyspaceClient;
use crate::proto::keyspacepb::{KeyspaceMeta, KeyspaceState, LoadKeyspaceRequest, LoadKeyspaceResponse};
use crate::proto::metapb::{Store, StoreState};
use crate::proto::pdpb::pd_client::PdClient;
use crate::proto::pdpb::{
    GetAllStoresRequest, GetAllStoresResponse, GetGcSafePointResponse, GetGcSafePointV2Response,
    GetRegionRequest, GetRegionResponse, GetStoreRequest, GetStoreResponse, RequestHeader, ResponseHeader,
    UpdateGcSafePointResponse, UpdateGcSafePointV2Response, UpdateServiceGcSafePointResponse,
    UpdateServiceSafePointV2Response,
};
use crate::retry::{Backoff, RetryBudget};
use crate::{Error, Settings, Timestamp, meters};

/// A client of PD.
#[derive(Debug)]
pub(crate) struct Pd {
    members: Arc<Members>,
    timestamps: Timestamps,
    timeout: Duration,
}

impl Pd {
    pub(crate) fn new(
        channels: Arc<Channels>,
        addresses: Vec<Address>,
        backoff: Backoff,
        settings: &Settings,
    ) -> Self {
        let members = Arc::new(Members::new(channels, addresses, settings.pd_timeout));
        let timestamps = Timestamps::start(Arc::clone(&members), backoff, settings.pd_timeout);
        Self { members, timestamps, timeout: settings.pd_timeout }
    }

    /// Returns a timestamp greater than all issued before this call.
    pub(crate) async fn timestamp(&self, budget: &RetryBudget) -> Result<Timestamp, Error> {
        self.timestamps.next(Sharing::Own, budget).await
    }

    /// Like `timestamp`, but other readers may get the same.
    pub(crate) async fn read_timestamp(&self, budget: &RetryBudget) -> Result<Timestamp, Error> {
        self.timestamps.next(Sharing::Shared, budget).await
    }

    /// Returns the cluster's id, once PD has been reached.
    pub(crate) async fn cluster(&self, budget: &mut RetryBudget) -> Result<u64, Error> {
        loop {
            match self.members.leader().await {
                Ok(leader) => return Ok(leader.cluster()),
                Err(failure) => budget.after(failure).await?,
            }
        }
    }

    /// Returns the region that holds an encoded key. Does not retry.
    pub(crate) async fn region(&self, key: Vec<u8>) -> Result<GetRegionResponse, Failure> {
        metrics::counter!(meters::REGION_LOOKUPS).increment(1);
        self.once("GetRegion", |channel, header| {
            let request = GetRegionRequest { header: Some(header), region_key: key.clone().into() };
            async move { PdClient::new(channel).get_region(request).await }
        })
        .await
    }

    /// Returns the region before the one that holds an encoded key. Does not retry.
    pub(crate) async fn region_before(&self, key: Vec<u8>) -> Result<GetRegionResponse, Failure> {
        metrics::counter!(meters::REGION_LOOKUPS).increment(1);
        self.once("GetPrevRegion", |channel, header| {
            let request = GetRegionRequest { header: Some(header), region_key: key.clone().into() };
            async move { PdClient::new(channel).get_prev_region(request).await }
        })
        .await
    }

    /// Returns the address of a store. Does not retry.
    pub(crate) async fn store(&self, id: u64) -> Result<Address, Failure> {
        let answer: GetStoreResponse = self
            .once("GetStore", |channel, header| {
                let request = GetStoreRequest { header: Some(header), store_id: id };
                async move { PdClient::new(channel).get_store(request).await }
            })
            .await?;
        match answer.store {
            Some(store) if store.state() != StoreState::Tombstone => address_of(&store),
            _ => Err(Failure::transient(format!("PD knows no store {id}"))),
        }
    }

    /// Returns the addresses of all stores that may hold data.
    pub(crate) async fn stores(&self, budget: &mut RetryBudget) -> Result<Vec<Address>, Error> {
        loop {
            match self.stores_once().await {
                Ok(stores) => return Ok(stores),
                Err(failure) => budget.after(failure).await?,
            }
        }
    }

    async fn stores_once(&self) -> Result<Vec<Address>, Failure> {
        let answer: GetAllStoresResponse = self
            .once("GetAllStores", |channel, header| {
                let request = GetAllStoresRequest { header: Some(header), exclude_tombstone_stores: true };
                async move { PdClient::new(channel).get_all_stores(request).await }
            })
            .await?;
        let stores = answer.stores.iter();
        let stores = stores.filter(|store| store.state() != StoreState::Tombstone && !is_analytical(store));
        let addresses: Vec<Address> = stores.map(address_of).collect::<Result<_, _>>()?;
        if addresses.is_empty() {
            return Err(Failure::transient("PD knows no stores"));
        }
        Ok(addresses)
    }

    /// Loads a keyspace, which must be in use.
    pub(crate) async fn keyspace(&self, name: &str, budget: &mut RetryBudget) -> Result<KeyspaceMeta, Error> {
        let load = |channel, header| {
            let request = LoadKeyspaceRequest { header: Some(header), name: name.to_owned() };
            async move { KeyspaceClient::new(channel).load_keyspace(request).await }
        };
        let answer: LoadKeyspaceResponse = loop {
            match self.once("LoadKeyspace", load).await {
                Ok(answer) => break answer,
                Err(failure) => budget.after(no_keyspace(name, failure)).await?,
            }
        };
        let missing = |reason: &str| Error::NoKeyspace { name: name.to_owned(), reason: reason.to_owned() };
        let keyspace = answer.keyspace.ok_or_else(|| missing("PD has no keyspace of this name"))?;
        match keyspace.state() {
            KeyspaceState::Enabled => Ok(keyspace),
            _ => Err(missing("it is not enabled")),
        }
    }

    pub(super) async fn until_answered<R, F, S>(
        &self,
        call: &'static str,
        budget: &mut RetryBudget,
        send: F,
    ) -> Result<R, Error>
    where
        R: Reply,
        F: Fn(Channel, RequestHeader) -> S,
        S: Future<Output = Result<Response<R>, Status>>,
    {
        loop {
            match self.once(call, &send).await {
                Ok(answer) => return Ok(answer),
                Err(failure) => budget.after(failure).await?,
            }
        }
    }

    /// Makes one attempt. The leader is rediscovered if it does not respond or no longer leads, but not if it
    /// refuses the request.
    async fn once<R, F, S>(&self, call: &'static str, send: F) -> Result<R, Failure>
    where
        R: Reply,
        F: Fn(Channel, RequestHeader) -> S,
        S: Future<Output = Result<Response<R>, Status>>,
    {
        let leader = self.members.leader().await?;
        let answer = tokio::time::timeout(self.timeout, send(leader.channel(), leader.header())).await;
        let (cause, doubted) = match answer {
            Ok(Ok(answer)) => {
                let answer = answer.into_inner();
                match answer.trouble(leader.cluster()) {
                    None => {
                        meters::called(call, "answered");
                        return Ok(answer);
                    }
                    Some(trouble) => trouble,
                }
            }
            Ok(Err(status)) => (reason(&status), !is_refusal(&status)),
            Err(_) => (format!("no answer in {:?}", self.timeout), true),
        };
        meters::called(call, "failed");
        if doubted {
            self.members.doubt(&leader);
        }
        Err(Failure::transient(format!("{call} of PD at '{}': {cause}", leader.address())))
    }
}

/// Returns whether PD's leader refused a request. A transport error has a source, and a follower returns
/// "unavailable".
fn is_refusal(status: &Status) -> bool {
    status.code() == Code::Unknown && std::error::Error::source(status).is_none()
}

fn address_of(store: &Store) -> Result<Address, Failure> {
    Address::parse(&store.address).map_err(|_| {
        Failure::transient(format!("the store {} has the invalid address '{}'", store.id, store.address))
    })
}

/// Returns whether a store is a column store that serves only analytical reads.
fn is_analytical(store: &Store) -> bool {
    let mut labels = store.labels.iter();
    labels.any(|label| label.key == "engine" && label.value.starts_with("tiflash"))
}

/// Makes the failure permanent if the keyspace does not exist, which PD reports only as text.
fn no_keyspace(name: &str, failure: Failure) -> Failure {
    match failure {
        Failure::Transient(TransientError { cause, .. }) if cause.contains("not exist") => {
            Error::NoKeyspace { name: name.to_owned(), reason: cause }.into()
        }
        other => other,
    }
}

/// A response of PD.
pub(super) trait Reply {
    fn header(&self) -> Option<&ResponseHeader>;

    /// Returns the response's error, if any, and whether to try another member. A leader that refuses a
    /// request is still the leader.
    fn trouble(&self, cluster: u64) -> Option<(String, bool)> {
        let Some(header) = self.header() else {
            return Some(("it answered without a header".into(), true));
        };
        if let Some(error) = &header.error {
            return Some((error.message.clone(), error.message.contains("not leader")));
        }
        let found = header.cluster_id;
        (found != cluster)
            .then(|| (format!("it belongs to the cluster {found}, not to the cluster {cluster}"), true))
    }
}

macro_rules! replies {
    ($($reply:ty),* $(,)?) => {
        $(impl Reply for $reply {
            fn header(&self) -> Option<&ResponseHeader> {
                self.header.as_ref()
            }
        })*
    };
}

replies!(
    GetAllStoresResponse,
    GetGcSafePointResponse,
    GetGcSafePointV2Response,
    GetRegionResponse,
    GetStoreResponse,
    LoadKeyspaceResponse,
    UpdateGcSafePointResponse,
    UpdateGcSafePointV2Response,
    UpdateServiceGcSafePointResponse,
    UpdateServiceSafePointV2Response,
);
