//! Regions, and the client's knowledge of their locations.

mod cache;
mod directory;
mod epoch;

pub(crate) use cache::RegionMap;
pub(crate) use directory::Directory;
pub(crate) use epoch::{Epoch, Region};
