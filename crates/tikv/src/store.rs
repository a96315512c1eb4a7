//! Calls to stores: sending a request to a region's leader, and handling region errors.

mod calls;
mod reaction;
mod sender;
mod transport;

pub(crate) use sender::{Extras, Sender};
