//! Stores in memory, and a service over them. The crate's unit tests use this file too.

use std::sync::Arc;

use braid_auth::{Keys, MasterKey};
use braid_cache::{CacheOptions, RangeMemory};
use braid_kv::{Kv, Memory, MemorySettings};
use braid_objects::{MemoryStore, SingleStore, Stores};
use braid_types::{ManualClock, SeededRandom, Time};

use crate::{Metadata, Parts, Settings};

/// Two o'clock in the afternoon of some day.
pub(crate) const START: Time = Time::from_seconds(1_790_000_000);

/// State shared by the nodes of one installation.
#[derive(Clone)]
pub(crate) struct Installation {
    pub(crate) kv: Arc<dyn Kv>,
    pub(crate) stores: Arc<dyn Stores>,
    pub(crate) objects: Arc<MemoryStore>,
    pub(crate) clock: Arc<ManualClock>,
    pub(crate) random: Arc<SeededRandom>,
    pub(crate) master: MasterKey,
}

impl Installation {
    pub(crate) fn new() -> Self {
        Self::with_store(MemorySettings::default())
    }

    pub(crate) fn with_store(settings: MemorySettings) -> Self {
        let clock = Arc::new(ManualClock::at(START));
        let objects = Arc::new(MemoryStore::new(clock.clone()));
        let random = Arc::new(SeededRandom::new(3));
        Self {
            kv: Arc::new(Memory::new(settings, clock.clone())),
            stores: Arc::new(SingleStore::new(objects.clone())),
            objects,
            clock,
            master: MasterKey::generate(&*random),
            random,
        }
    }

    pub(crate) fn parts(&self, keys: &Arc<Keys>) -> Parts {
        Parts {
            workers: None,
            cluster: None,
            kv: Arc::clone(&self.kv),
            stores: Arc::clone(&self.stores),
            range_memory: Arc::new(RangeMemory::new(CacheOptions::default())),
            keys: Arc::clone(keys),
            intent_key: self.master.derive_all("upload intents"),
            random: self.random.clone(),
        }
    }
}

/// A service that is not served.
pub(crate) async fn metadata(installation: &Installation, settings: Settings) -> Metadata {
    let random = installation.random.clone();
    let keys = Keys::open(Arc::clone(&installation.kv), &installation.master, random).await.unwrap();
    Metadata::new(installation.parts(&Arc::new(keys)), settings).unwrap()
}
