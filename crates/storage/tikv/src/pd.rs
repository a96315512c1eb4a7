//! The PD client: leader discovery, timestamps, regions, stores, safe points and keyspaces.

mod calls;
mod members;
mod safe_points;
mod timestamps;

pub(crate) use calls::Pd;
pub(crate) use safe_points::Scope;
