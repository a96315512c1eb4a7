//! An in-memory TiKV cluster on loopback, for tests.
//!
//! [`TestCluster`] starts PD and stores that speak the protocol of `proto/`. A cluster shares one storage
//! engine (`mvcc`) and one region map (`regions`); each store serves the regions that it leads. Faults are
//! described as data: a [`Filter`] selects calls, an [`Effect`] is applied to them, and a [`Stop`] pauses
//! them at a named point. The handle moves leaders, splits regions and stops servers. Time advances with the
//! runtime's clock and through [`TestCluster::advance`].

mod api_version;
#[cfg(any(test, feature = "testing-tls"))]
mod authority;
mod call;
mod clock;
mod cluster;
mod convert;
mod deadlock;
mod fault;
mod faults;
mod journal;
mod line;
mod memory_locks;
mod mvcc;
mod options;
mod pd_service;
mod region_error;
mod regions;
mod safe_points;
mod server;
mod shared;
mod state;
mod stop;
mod store_call;
mod store_service;
#[cfg(test)]
pub(crate) mod tests;
mod tso;
mod wires;

#[cfg(any(test, feature = "testing-tls"))]
pub use authority::{Authority, Certified};
pub use call::{Call, Counts};
pub use cluster::{HeldLock, Record, RegionView, TestCluster, Totals};
pub use fault::{Effect, Filter, RegionFault};
pub use faults::Fault;
pub use journal::{EndingCall, ResponseKind, Role};
pub use options::{Options, Release, TlsIdentity};
pub use stop::{Held, Stop, When};
pub use wires::Lifeline;

pub(crate) use line::Line;
