//! Deletion of unreferenced data, integrity checks, and the upgrade of old rows.

pub(crate) mod clean_up;
pub(crate) mod copies;
pub(crate) mod data;
pub(crate) mod durability;
pub(crate) mod fsck;
pub(crate) mod garbage;
pub(crate) mod jobs;
pub(crate) mod upgrade;
pub(crate) mod worker_tasks;
