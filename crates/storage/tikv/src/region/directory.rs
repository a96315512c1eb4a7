//! Look-up of regions and store addresses, from the cache or from PD. Concurrent callers share one request.

use std::sync::Arc;

use braid_single_flight::Flights;
use bytes::Bytes;
use dashmap::DashMap;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::{Region, RegionMap};
use crate::failure::{Failure, TransientError};
use crate::memcomparable;
use crate::net::Address;
use crate::pd::Pd;
use crate::proto::metapb::{self, Peer};
use crate::proto::pdpb::GetRegionResponse;
use crate::retry::{Pause, RetryBudget};
use crate::{Error, Settings};

/// Above the encoding of every key that is not all 0xFF for hundreds of bytes; see [`Look::Below`].
const FAR: [u8; 512] = [0xFF; 512];

/// Cached regions and store addresses. A failed look-up is an error, never an empty result.
#[derive(Debug)]
pub(crate) struct Directory {
    pd: Arc<Pd>,
    regions: Mutex<RegionMap>,
    look_ups: Flights<Look, (), Failure>,
    permits: Arc<Semaphore>,
    stores: DashMap<u64, Address>,
    store_look_ups: Flights<u64, Address, Failure>,
}

/// A look-up in flight. All keys in one gap between cached regions share it, since they are likely in one
/// region.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Look {
    At(Bytes),
    /// A look-up of the region just below a bound.
    Below(Bytes),
}

impl Directory {
    pub(crate) fn new(pd: Arc<Pd>, settings: &Settings) -> Self {
        Self {
            pd,
            regions: Mutex::new(RegionMap::new(settings.regions)),
            look_ups: Flights::new(Failure::interrupted),
            permits: Arc::new(Semaphore::new(settings.region_lookups)),
            stores: DashMap::default(),
            store_look_ups: Flights::new(Failure::interrupted),
        }
    }

    /// Returns the region that holds `key`.
    pub(crate) async fn region(
        self: &Arc<Self>,
        key: &Bytes,
        budget: &mut RetryBudget,
    ) -> Result<Arc<Region>, Error> {
        loop {
            let look = {
                let regions = self.regions.lock();
                if let Some(region) = regions.get(key) {
                    return Ok(Arc::clone(region));
                }
                Look::At(regions.gap(key))
            };
            let asked = self.look_ups.join(look, || Arc::clone(self).look_up(key.clone()));
            self.await_look_up(asked, budget).await?;
        }
    }

    /// Returns the region that holds the keys just below `bound`; the last region if `bound` is empty.
    pub(crate) async fn region_below(
        self: &Arc<Self>,
        bound: &Bytes,
        budget: &mut RetryBudget,
    ) -> Result<Arc<Region>, Error> {
        loop {
            if let Some(region) = self.regions.lock().get_below(bound) {
                return Ok(Arc::clone(region));
            }
            let look = Look::Below(bound.clone());
            let asked = self.look_ups.join(look, || Arc::clone(self).look_up_below(bound.clone()));
            self.await_look_up(asked, budget).await?;
        }
    }

    async fn await_look_up(
        &self,
        asked: impl Future<Output = Result<(), Failure>>,
        budget: &mut RetryBudget,
    ) -> Result<(), Error> {
        match tokio::time::timeout(budget.left(), asked).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(failure)) => budget.after(failure).await,
            Err(_) => Err(budget.exhausted("PD did not say where a region is")),
        }
    }

    async fn look_up(self: Arc<Self>, key: Bytes) -> Result<(), Failure> {
        let _permit = self.permits.acquire().await.expect("the semaphore is never closed");
        // Another look-up may have cached it while this one waited.
        if self.regions.lock().get(&key).is_some() {
            return Ok(());
        }
        let region = self.ask(&key).await?;
        self.learn(region)
    }

    /// Fetches the region of `key` from PD. It may differ from the cached one.
    async fn ask(&self, key: &[u8]) -> Result<Region, Failure> {
        let region = read(self.pd.region(memcomparable::encode(key)).await?)?;
        match region.contains(key) {
            true => Ok(region),
            false => Err(Failure::transient("PD named a region that does not hold the key")),
        }
    }

    async fn look_up_below(self: Arc<Self>, bound: Bytes) -> Result<(), Failure> {
        let _permit = self.permits.acquire().await.expect("the semaphore is never closed");
        if bound.is_empty() {
            return self.look_up_last().await;
        }
        let region = self.ask(&bound).await?;
        let reaches = region.reaches(&bound);
        self.learn(region)?;
        if reaches {
            return Ok(());
        }
        let region = read(self.pd.region_before(memcomparable::encode(&bound)).await?)?;
        match region.reaches(&bound) {
            true => self.learn(region),
            false => Err(Failure::transient("PD named a region that does not end at the bound")),
        }
    }

    /// Looks up the last region. PD has no call for that, so this starts at the region of a very large key
    /// and follows any after it.
    async fn look_up_last(&self) -> Result<(), Failure> {
        let mut region = read(self.pd.region(FAR.to_vec()).await?)?;
        while !region.end.is_empty() {
            region = self.ask(&region.end).await?;
        }
        self.learn(region)
    }

    fn learn(&self, region: Region) -> Result<(), Failure> {
        let id = region.id;
        if self.regions.lock().insert(Arc::new(region)) {
            return Ok(());
        }
        Err(Failure::Transient(TransientError::new(
            Pause::Growing,
            format!("PD's information about the region {id} is stale"),
        )))
    }

    /// Caches the regions that a store reports in place of `region`. That store is tried for the regions of
    /// which it has a peer.
    pub(crate) fn learn_current(&self, region: &Region, current: &[metapb::Region]) {
        let store = region.peer().store_id;
        let mut regions = self.regions.lock();
        regions.remove(region);
        for described in current {
            let here = described.peers.iter().find(|peer| peer.store_id == store);
            match Region::read(described.clone(), here) {
                Ok(region) => _ = regions.insert(Arc::new(region)),
                Err(what) => tracing::warn!(what, "a store returned an invalid region"),
            }
        }
    }

    /// Updates a region's leader. The region is evicted if the leader is not one of its cached peers.
    pub(crate) fn learn_leader(&self, region: &Region, leader: &Peer) {
        match region.led_by(leader) {
            Some(led) => self.regions.lock().replace(region, led),
            None => self.forget(region),
        }
    }

    /// Evicts a region, so that its keys are looked up at PD next time.
    pub(crate) fn forget(&self, region: &Region) {
        self.regions.lock().remove(region);
    }

    /// Evicts a store's address, so that it is looked up at PD next time.
    pub(crate) fn forget_store(&self, id: u64) {
        self.stores.remove(&id);
    }

    /// Switches to the region's next peer because this one's store is unreachable; after the last peer, falls
    /// back to PD. Also evicts the store's address, since the store may have moved.
    pub(crate) fn pass_on(&self, region: &Region) {
        self.forget_store(region.peer().store_id);
        self.ask_next(region);
    }

    /// Sends the next request for the region to another replica, which names the leader; after the last one, to PD.
    pub(crate) fn ask_next(&self, region: &Region) {
        match region.passed_on() {
            Some(next) => self.regions.lock().replace(region, next),
            None => self.forget(region),
        }
    }

    /// Returns the address of a store. Does not retry.
    pub(crate) async fn store(self: &Arc<Self>, id: u64) -> Result<Address, Failure> {
        if let Some(address) = self.stores.get(&id) {
            return Ok(address.clone());
        }
        let directory = Arc::clone(self);
        self.store_look_ups
            .join(id, || async move {
                let address = directory.pd.store(id).await?;
                directory.stores.insert(id, address.clone());
                Ok(address)
            })
            .await
    }
}

fn read(answer: GetRegionResponse) -> Result<Region, Failure> {
    let Some(region) = answer.region else {
        return Err(Failure::transient("PD knows no region of the key"));
    };
    Region::read(region, answer.leader.as_ref()).map_err(Failure::transient)
}
