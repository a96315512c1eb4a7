//! Each feature with its requests, its state and its background work. The core uses nothing in here.

pub(crate) mod audit;
pub(crate) mod backups;
pub(crate) mod checks;
pub(crate) mod cluster;
pub(crate) mod data_cache;
pub(crate) mod erasure;
pub(crate) mod exchange;
pub(crate) mod feed;
pub(crate) mod fsck;
pub(crate) mod gc;
pub(crate) mod jobs;
pub(crate) mod publish;
pub(crate) mod pulls;
pub(crate) mod rows;
pub(crate) mod search;
pub(crate) mod secrets;
pub(crate) mod tables;
pub(crate) mod usage;
