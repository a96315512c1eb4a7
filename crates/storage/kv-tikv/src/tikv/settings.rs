//! Settings of the TiKV backend.

use super::{TikvUri, keys::Keys};
use braid_kv::Limits;
use bytes::Bytes;
use std::time::Duration;

/// Default key prefix in a cluster without keyspaces. It separates Braid's keys from TiDB's.
const PREFIX: &[u8] = b"B";

/// Settings of a [`Tikv`](super::Tikv) store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TikvSettings {
    /// Limits on the size and number of transactions.
    pub limits: Limits,
    /// See [`Kv::max_snapshot_age`](braid_kv::Kv::max_snapshot_age). Must be less than the retention of the
    /// cluster's garbage collection.
    pub max_snapshot_age: Duration,
    /// Retention of old versions when [`Kv::collect_garbage`](braid_kv::Kv::collect_garbage) is called. Must
    /// exceed the age of any snapshot, and applies to the whole cluster. `None`: another service collects
    /// garbage.
    pub retention: Option<Duration>,
    /// Number of states whose local creation time is remembered.
    pub pins: usize,
    /// See [`Kv::lanes`](braid_kv::Kv::lanes). Each creation of a branch or tag that is in flight on any node needs
    /// its own lane of the repository's fence. Only rare work, such as GC, locks all of them.
    pub lanes: u16,
}

impl Default for TikvSettings {
    fn default() -> Self {
        // TiKV accepts keys of up to 8 KiB as stored; the encoding takes nine bytes for every eight.
        let limits = Limits { key_length: 6 << 10, ..Limits::default() };
        let (max_snapshot_age, retention) = (Duration::from_secs(600), Some(Duration::from_secs(24 * 3600)));
        Self { limits, max_snapshot_age, retention, pins: 1024, lanes: 512 }
    }
}

impl TikvSettings {
    /// Returns the client's settings.
    pub(super) fn client(&self, uri: &TikvUri) -> braid_tikv::Settings {
        let security = uri.tls().map(|tls| braid_tikv::Security {
            authorities: tls.authorities.clone(),
            identity: tls
                .identity
                .clone()
                .map(|(certificate, key)| braid_tikv::Identity { certificate, key }),
            server_name: tls.server_name.clone(),
        });
        let Limits { keys: count, bytes, key_length, value_length, .. } = self.limits;
        let key_length = key_length + keys(uri).growth();
        let limits = braid_tikv::Limits { keys: count, bytes, key_length, value_length };
        let keyspace = uri.keyspace().map(str::to_owned);
        // Otherwise a one-phase commit could take the start timestamp of a transaction that began before it.
        // The port requires those two to conflict.
        let one_phase_in_real_time = true;
        braid_tikv::Settings {
            keyspace,
            security,
            limits,
            one_phase_in_real_time,
            async_commit: uri.async_commit(),
            batch_commands: uri.batch_commands(),
            retention: self.retention.map(|retention| retention.max(self.max_snapshot_age * 2)),
            snapshot_age: self.max_snapshot_age,
            ..braid_tikv::Settings::default()
        }
    }
}

/// Returns the key prefix: the configured one, if any. Without one, a keyspace belongs to Braid alone.
pub(super) fn keys(uri: &TikvUri) -> Keys {
    Keys::under(match (uri.prefix(), uri.keyspace()) {
        // Cannot collide with the keys of TiDB or of an installation without a prefix.
        (Some(name), _) => format!("~{name}/").into(),
        (None, Some(_)) => Bytes::new(),
        (None, None) => Bytes::from_static(PREFIX),
    })
}
