//! Resolution of other transactions' locks.

mod async_commit;
mod encountered_lock;
mod finishing;
mod outcomes;
mod resolver;
mod sightings;
mod state;

pub(crate) use encountered_lock::EncounteredLock;
pub(crate) use finishing::Finishing;
pub(crate) use resolver::{Resolver, ResolverRole};
