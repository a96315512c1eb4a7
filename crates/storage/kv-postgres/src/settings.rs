//! Settings of the PostgreSQL backend.

use braid_kv::Limits;
use std::time::Duration;

/// Settings of a [`Postgres`](crate::Postgres) store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PostgresSettings {
    /// Limits on the size and number of transactions.
    pub limits: Limits,
    /// See [`Kv::max_snapshot_age`](braid_kv::Kv::max_snapshot_age).
    pub max_snapshot_age: Duration,
    /// Retention of old versions when [`Kv::collect_garbage`](braid_kv::Kv::collect_garbage) is called. It is raised to twice the
    /// age of a snapshot.
    pub retention: Duration,
    /// Number of states whose local creation time is remembered.
    pub pins: usize,
    /// See [`Kv::lanes`](braid_kv::Kv::lanes).
    pub lanes: u16,
    /// The time after which a connection for reads that nobody has used is closed.
    pub idle_time: Duration,
}

impl Default for PostgresSettings {
    fn default() -> Self {
        Self {
            limits: Limits::default(),
            max_snapshot_age: Duration::from_secs(600),
            retention: Duration::from_secs(1200),
            pins: 1024,
            lanes: 512,
            idle_time: Duration::from_secs(30),
        }
    }
}
