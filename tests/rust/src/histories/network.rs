//! The calls between nodes, which can be late, lost or unanswered.

use std::cell::Cell;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{Catalog, Peers};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

const LATENCY: Duration = Duration::from_millis(1);
/// Time after which a caller notices that a node is dead.
const SILENCE: Duration = Duration::from_secs(2);

thread_local! {
    /// The number of calls that were answered. Each world runs on one thread.
    pub(super) static ANSWERED: Cell<u64> = const { Cell::new(0) };
}

#[derive(Default)]
pub(super) struct Network {
    nodes: Mutex<HashMap<String, (Catalog, CancellationToken)>>,
    /// The nodes that do not know their address.
    pub(super) unpublished: Mutex<HashSet<String>>,
    pub(super) last_called: Mutex<String>,
    /// What happens to the next call.
    pub(super) next_break: Mutex<Option<Break>>,
    /// Breaks some calls, if it is set.
    pub(super) chance: Mutex<Option<StdRng>>,
}

/// A call that fails for its caller, but is served.
#[derive(Clone, Copy)]
pub(super) struct Break {
    pub(super) fails_after: Duration,
    pub(super) arrives_after: Duration,
}

struct Port {
    network: Weak<Network>,
    address: String,
}

impl Network {
    pub(super) fn port(self: &Arc<Self>, address: &str) -> Arc<dyn Peers> {
        Arc::new(Port { network: Arc::downgrade(self), address: address.to_owned() })
    }

    pub(super) fn connect(&self, address: &str, catalog: &Catalog, dead: &CancellationToken) {
        self.nodes.lock().insert(address.to_owned(), (catalog.clone(), dead.clone()));
    }

    fn take_break(&self) -> Option<Break> {
        self.next_break.lock().take().or_else(|| {
            let mut chance = self.chance.lock();
            let rng = chance.as_mut()?;
            let fails_after = Duration::from_millis(rng.random_range(0..20));
            let arrives_after = Duration::from_millis(rng.random_range(0..40));
            rng.random_bool(0.15).then_some(Break { fails_after, arrives_after })
        })
    }
}

#[boxed]
impl Peers for Port {
    fn own_address(&self) -> Option<String> {
        let is_unpublished = self.network.upgrade()?.unpublished.lock().contains(&self.address);
        (!is_unpublished).then(|| self.address.clone())
    }

    async fn call(&self, address: &str, message: Bytes) -> Result<Bytes> {
        let broken = || Error::new(Code::Unavailable, address, "the connection broke");
        let network = self.network.upgrade().ok_or_else(broken)?;
        let (catalog, dead) = network.nodes.lock()[address].clone();
        *network.last_called.lock() = address.to_owned();
        let fault = network.take_break();
        let serving = dead.run_until_cancelled_owned(async move {
            sleep(fault.map_or(LATENCY, |fault| fault.arrives_after)).await;
            catalog.serve_peer(message).await
        });
        if let Some(fault) = fault {
            tokio::spawn(serving);
            sleep(fault.fails_after).await;
            return Err(broken());
        }
        let Some(reply) = serving.await else {
            sleep(SILENCE).await;
            return Err(broken());
        };
        ANSWERED.set(ANSWERED.get() + 1);
        Ok(reply)
    }
}
