//! Cache of the [stagers](crate::record::stager) that this process has stored, so that most writes add no row.

use std::time::Duration;

use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_types::StagingToken;

use crate::record::stager::Stager;

const ENTRIES: u64 = 100_000;
const LIFETIME: Duration = Duration::from_secs(3600);

/// The stagers that a transaction stores, each with its layer.
pub(crate) type NewStagers = Vec<(StagingToken, Stager)>;

/// A stored directory of each user in each open layer.
#[derive(Clone)]
pub(crate) struct KnownStagers(Cache<(StagingToken, String), Stager>);

impl KnownStagers {
    pub(crate) fn new() -> Self {
        Self(CacheBuilder::new(ENTRIES).time_to_live(LIFETIME).build())
    }

    pub(crate) fn get(&self, token: StagingToken, user: &str) -> Option<Stager> {
        self.0.get(&(token, user.to_owned()))
    }

    /// Call it only after their transaction has committed.
    pub(crate) fn note(&self, stored: NewStagers) {
        for (token, stager) in stored {
            self.0.insert((token, stager.user.clone()), stager);
        }
    }
}
