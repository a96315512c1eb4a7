//! The transactional key-value port of Braid, its embedded backend, and fences over it.

mod ages;
mod ahead;
#[cfg(any(test, feature = "testing"))]
pub mod conformance;
mod convert;
mod embedded;
mod error;
mod fence;
#[cfg(any(test, feature = "testing"))]
mod forward;
mod key;
mod locks;
#[cfg(any(test, feature = "testing"))]
mod memory;
mod pins;
mod port;
mod scan;
mod spread;
mod transaction;
mod writes;

/// The parts from which other crates build a backend.
pub mod backend {
    pub use crate::ages::{Age, Ages, LOGICAL_BITS, SteadyClock};
    pub use crate::locks::{LockTable, Owner};
    pub use crate::transaction::{BufferedTransaction, Engine, Wait};
    pub use crate::writes::{Change, Write, Writes};
}

pub use ahead::{Fetched, Prefetch};
pub use embedded::{Embedded, EmbeddedSettings};
pub use error::{ErrorKind, KvError, Measure};
pub use fence::{Fence, FenceError, HeldFence, LaneGuard, LanePool, Pass, Stripe};
pub use key::KeyRange;
#[cfg(any(test, feature = "testing"))]
pub use memory::{Memory, MemorySettings};
pub use pins::{Pin, Pins};
pub use port::{
    Conflict, ConflictReason, Kv, KvRead, Mode, Outcome, ScanOptions, Snapshot, Timestamp, Transaction,
};
pub use scan::scan_all;
pub use spread::{Layout, insert_layout, is_spread, open_spread, store_layout};
pub use writes::Limits;
