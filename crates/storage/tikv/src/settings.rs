//! Client settings. All defaults are defined here.

use std::path::PathBuf;
use std::time::Duration;

use crate::Error;

/// Settings of a client. Every call and every operation has a time limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The keyspace to work in (API version 2): several installations can share a cluster. None: the whole key space.
    pub keyspace: Option<String>,
    /// Encrypt connections. None: plain text.
    pub security: Option<Security>,

    /// Timeout for connecting to a PD or a store.
    pub connect_timeout: Duration,
    /// Idle time after which a connection is pinged.
    pub keep_alive_interval: Duration,
    /// Timeout of such a ping.
    pub keep_alive_timeout: Duration,
    /// Timeout of one call to a store.
    pub call_timeout: Duration,
    /// Timeout of one call to PD, and of one timestamp response.
    pub pd_timeout: Duration,
    /// Maximum size of a response, in bytes.
    pub answer_bytes: usize,
    /// Send the calls to a store over shared `BatchCommands` streams, which takes less CPU time than a gRPC call for each.
    pub batch_commands: bool,

    /// Time limit of a read (get, batch get or scan), including retries, elections and lock waits.
    pub read_deadline: Duration,
    /// Time limit for deciding a commit, including retries and waits.
    pub commit_deadline: Duration,
    /// Time limit of the clean-up after a commit (second phase or rollback). Remaining locks are resolved by
    /// the clients that encounter them.
    pub cleanup_deadline: Duration,
    /// Initial retry delay. It doubles with each further failure of the same operation, and half of it is
    /// random.
    pub backoff_base: Duration,
    /// Maximum retry delay.
    pub backoff_cap: Duration,

    /// Lifetime of a lock after its transaction's last heartbeat. The clock of a new PD leader may jump 5
    /// seconds ahead.
    pub lock_ttl: Duration,
    /// Time that a commit waits for a lock of another live transaction before it fails with a conflict.
    /// The wait is shorter where it could be a deadlock.
    pub commit_lock_wait: Duration,
    /// No write is sent for a transaction older than this.
    pub transaction_age: Duration,
    /// Retention of old versions when this client collects garbage. `None`: it never does.
    pub retention: Option<Duration>,
    /// Maximum age of a state that is read. It is registered with the cluster, so that any garbage collector
    /// keeps such states.
    pub snapshot_age: Duration,
    /// Commit in one phase if the transaction fits in one request.
    pub one_phase: bool,
    /// Order one-phase commits with all others in real time, at the cost of one more timestamp. Otherwise the
    /// order is guaranteed only if one transaction began after the other was acknowledged.
    pub one_phase_in_real_time: bool,
    /// Acknowledge a small optimistic transaction once all its keys are locked, which saves a replicated write. Such commits
    /// are ordered in real time.
    pub async_commit: bool,
    /// Limits on the size of a transaction.
    pub limits: Limits,

    /// Maximum number of requests in flight per operation.
    pub concurrency: usize,
    /// Maximum number of region look-ups in flight.
    pub region_lookups: usize,
    /// Maximum number of cached regions.
    pub regions: usize,
    /// Maximum number of keys per scan request.
    pub scan_page: u32,
    /// Maximum number of keys per batch get request.
    pub get_batch: usize,
    /// Maximum bytes of keys and values per write request, unless a single pair is larger. A transaction that
    /// fits in one such request and one region is committed in one phase.
    pub write_batch_bytes: usize,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            keyspace: None,
            security: None,
            connect_timeout: Duration::from_secs(3),
            keep_alive_interval: Duration::from_secs(10),
            keep_alive_timeout: Duration::from_secs(3),
            call_timeout: Duration::from_secs(5),
            pd_timeout: Duration::from_secs(3),
            answer_bytes: 64 << 20,
            batch_commands: false,
            // With TiKV's defaults, an election after a store stops responding takes 10 to 21 seconds.
            // Noticing its end may take one more call timeout.
            read_deadline: Duration::from_secs(35),
            commit_deadline: Duration::from_secs(40),
            cleanup_deadline: Duration::from_secs(30),
            backoff_base: Duration::from_millis(2),
            backoff_cap: Duration::from_millis(500),
            // When PD changes its leader, its time jumps up to 5 seconds ahead.
            lock_ttl: Duration::from_secs(8),
            commit_lock_wait: Duration::from_secs(2),
            transaction_age: Duration::from_secs(60),
            retention: Some(Duration::from_secs(24 * 60 * 60)),
            snapshot_age: Duration::from_secs(10 * 60),
            one_phase: true,
            one_phase_in_real_time: false,
            async_commit: false,
            limits: Limits::default(),
            concurrency: 16,
            region_lookups: 16,
            regions: 1 << 16,
            scan_page: 512,
            get_batch: 256,
            write_batch_bytes: 512 << 10,
        }
    }
}

/// Limits on the size of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Keys written or locked.
    pub keys: usize,
    /// Bytes of all keys and values.
    pub bytes: usize,
    /// Bytes of one key. TiKV accepts 8 KiB as stored; the encoding takes nine bytes for every eight.
    pub key_length: usize,
    /// Bytes of one value. TiKV accepts 8 MiB for a whole request.
    pub value_length: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { keys: 200_000, bytes: 128 << 20, key_length: 7 << 10, value_length: 4 << 20 }
    }
}

/// Encrypted connections. The files are read again for each new connection, so that certificates can be renewed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Security {
    /// The authorities that may have signed the servers' certificates, as PEM.
    pub authorities: PathBuf,
    /// The client's identity, for servers that require one.
    pub identity: Option<Identity>,
    /// The name to expect in the servers' certificates, in place of the host that was connected to.
    pub server_name: Option<String>,
}

/// A client's certificate and key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The certificate and its chain, as PEM.
    pub certificate: PathBuf,
    /// Its private key, as PEM.
    pub key: PathBuf,
}

impl Settings {
    /// Returns the longest time from the start timestamp of a transaction to its commit timestamp.
    pub(crate) fn commit_window(&self) -> Duration {
        self.transaction_age + self.commit_deadline
    }

    /// Validates the settings.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let counts = [
            ("concurrency", self.concurrency),
            ("region_lookups", self.region_lookups),
            ("regions", self.regions),
            ("scan_page", self.scan_page as usize),
            ("get_batch", self.get_batch),
            ("write_batch_bytes", self.write_batch_bytes),
            ("answer_bytes", self.answer_bytes),
        ];
        let times = [
            ("connect_timeout", self.connect_timeout),
            ("keep_alive_interval", self.keep_alive_interval),
            ("keep_alive_timeout", self.keep_alive_timeout),
            ("call_timeout", self.call_timeout),
            ("pd_timeout", self.pd_timeout),
            ("backoff_base", self.backoff_base),
            ("backoff_cap", self.backoff_cap),
            ("lock_ttl", self.lock_ttl),
            ("transaction_age", self.transaction_age),
        ];
        let zero_count = counts.iter().find(|(_, value)| *value == 0).map(|(setting, _)| setting);
        let zero_time = times.iter().find(|(_, value)| value.is_zero()).map(|(setting, _)| setting);
        if let Some(setting) = zero_count.or(zero_time) {
            return Err(Error::Setting { setting, reason: "it is zero".into() });
        }
        if let Some(given) = self.retention.filter(|retention| *retention < self.transaction_age) {
            let least = self.transaction_age;
            let reason = format!("{given:?} is less than {least:?}, the age that a transaction may have");
            return Err(Error::Setting { setting: "retention", reason });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_no_client_can_work_with_is_refused_by_name() {
        assert_eq!(Settings::default().check(), Ok(()));
        let refused = Settings { concurrency: 0, ..Settings::default() }.check();
        assert_eq!(refused, Err(Error::Setting { setting: "concurrency", reason: "it is zero".into() }));
        let refused = Settings { lock_ttl: Duration::ZERO, ..Settings::default() }.check();
        assert_eq!(refused, Err(Error::Setting { setting: "lock_ttl", reason: "it is zero".into() }));
        let refused = Settings { retention: Some(Duration::from_secs(59)), ..Settings::default() }.check();
        assert!(matches!(refused, Err(Error::Setting { setting: "retention", .. })), "{refused:?}");
    }
}
