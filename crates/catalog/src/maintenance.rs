//! Deletion of unreferenced data, and integrity checks.

pub(crate) mod clean_up;
pub(crate) mod copies;
pub(crate) mod data;
mod durability;
pub(crate) mod fsck;
pub(crate) mod garbage;
pub(crate) mod jobs;
mod worker_tasks;
