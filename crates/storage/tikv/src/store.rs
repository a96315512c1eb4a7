//! Calls to stores: sending a request to a region's leader, and handling region errors.

mod calls;
mod reaction;
mod sender;
mod transport;

#[cfg(test)]
pub(crate) use calls::RegionRequest;
pub(crate) use sender::{Extras, Sender};
