//! Object store wrappers: one adds latency, the other leaves the underlying store unchanged.

mod delayed;
mod overlay;

pub(crate) use delayed::Delayed;
pub(crate) use overlay::Overlay;
