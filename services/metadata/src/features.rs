//! Each feature with its requests, its state and its background work. The core uses nothing in here.

pub(crate) mod audit;
pub(crate) mod backups;
pub(crate) mod checks;
mod cluster;
mod data_cache;
pub(crate) mod erasure;
pub(crate) mod exchange;
pub(crate) mod feed;
mod fsck;
mod gc;
mod jobs;
mod publish;
pub(crate) mod pulls;
pub(crate) mod rows;
mod search;
mod secrets;
pub(crate) mod tables;
mod usage;
