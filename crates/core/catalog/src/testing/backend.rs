//! The key-value stores that the tests run on: in memory, unless `BRAID_TEST_KV` names another.
//! `make test-stores` runs them on each of the others.

use std::sync::Arc;

use braid_kv::{Embedded, EmbeddedSettings, Kv, Memory, MemorySettings};
use braid_kv_tikv::{TestPlace, TikvSettings};
use braid_types::{Clock, SeededRandom};
use redb::backends::InMemoryBackend;

/// Names the backend.
pub const CHOICE: &str = "BRAID_TEST_KV";

/// A kind of store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backend {
    Memory,
    Embedded,
    Spread,
    Tikv,
}

impl Backend {
    /// Returns the backend that the variable names.
    pub fn chosen() -> Self {
        match std::env::var(CHOICE).as_deref() {
            Err(_) | Ok("memory") => Self::Memory,
            Ok("embedded") => Self::Embedded,
            Ok("spread") => Self::Spread,
            Ok("tikv") => Self::Tikv,
            Ok(other) => panic!("{CHOICE} is '{other}' and not memory, embedded, spread or tikv"),
        }
    }

    /// Opens an empty store.
    pub async fn open(self, clock: Arc<dyn Clock>) -> Arc<dyn Kv> {
        match self {
            Self::Memory => Arc::new(Memory::new(MemorySettings::default(), clock)),
            Self::Spread => {
                let memory = Arc::new(Memory::new(MemorySettings::default(), clock));
                braid_kv::store_layout(&*memory, &crate::record::key::spread_layout()).await.unwrap();
                braid_kv::open_spread(memory).await.unwrap()
            }
            Self::Embedded => {
                let settings = EmbeddedSettings { cache_bytes: 16 << 20, ..EmbeddedSettings::default() };
                let random = SeededRandom::new(1);
                Arc::new(
                    Embedded::open_backend(
                        (InMemoryBackend::new(), InMemoryBackend::new()),
                        settings,
                        clock,
                        &random,
                    )
                    .unwrap(),
                )
            }
            Self::Tikv => {
                let settings = TikvSettings { lanes: 4, ..TikvSettings::default() };
                Arc::new(TestPlace::shared().open(settings, clock).await)
            }
        }
    }

    /// Returns the number of cases for a property test, reduced where each step is a round trip.
    pub fn cases(cases: u32) -> u32 {
        match Self::chosen() {
            Self::Memory => cases,
            Self::Embedded => cases / 2,
            Self::Spread | Self::Tikv => cases / 10,
        }
    }
}

/// Returns the steps at which a test crashes: all of them in memory, and every `stride`th on a slower store.
pub fn crash_steps(stride: usize) -> impl Iterator<Item = i64> {
    (1..).step_by(if Backend::chosen() == Backend::Memory { 1 } else { stride })
}
