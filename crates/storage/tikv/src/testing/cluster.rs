//! The handle with which a test starts, inspects and breaks a cluster.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use bytes::Bytes;
use parking_lot::Mutex;

use super::call::{Call, Counts};
use super::fault::{Effect, Filter};
use super::faults::Fault;
use super::journal::EndingCall;
use super::mvcc::KeyOutcome;
use super::options::{Options, TlsIdentity};
use super::server::Server;
use super::shared::Shared;
use super::stop::{Stop, When};
use super::wires::{Lifeline, Reach};
use crate::net::{Channels, Dialer};
use crate::{Client, Error, Settings};

/// A cluster in memory: PD and stores, each listening on loopback. Dropping it breaks all connections.
#[derive(Debug)]
pub struct TestCluster {
    pub(super) shared: Arc<Shared>,
    tls: Option<TlsIdentity>,
    pd: Mutex<BTreeMap<usize, Server>>,
    stores: Mutex<BTreeMap<u64, Server>>,
    home: SocketAddr,
}

/// A lock on a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeldLock {
    /// The key.
    pub key: Bytes,
    /// The start timestamp of its transaction.
    pub start: u64,
    /// The transaction's primary key.
    pub primary: Bytes,
    /// Whether it is a pessimistic lock, which readers ignore.
    pub is_pessimistic: bool,
}

/// The state of a transaction on one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Record {
    /// It holds the key.
    Locked,
    /// It was committed there, at this timestamp.
    Committed(u64),
    /// It was rolled back there.
    RolledBack,
    /// No record: it never touched the key, or left no trace.
    None,
}

/// The current state of a region. Keys are raw; an empty end means unbounded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegionView {
    /// Its id.
    pub id: u64,
    /// Its first key.
    pub start: Bytes,
    /// The first key after it.
    pub end: Bytes,
    /// The store that leads it, if one does.
    pub leader: Option<u64>,
}

/// What a cluster has done since its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Totals {
    /// `BatchCommands` messages received. Their calls are [counted](TestCluster::counts) like all others.
    pub batches: u64,
    /// Transactions committed.
    pub commits: u64,
    /// Prewrites refused because of a newer write.
    pub conflicts: u64,
}

impl TestCluster {
    /// Starts a cluster.
    ///
    /// # Errors
    /// If a port is unavailable or a certificate is invalid.
    #[boxed]
    pub async fn start(options: Options) -> io::Result<Self> {
        let shared = Arc::new(Shared::new(&options));
        let home = SocketAddr::new(options.listen.ip(), 0);
        let (pd, stores) = (Mutex::default(), Mutex::default());
        let cluster = Self { shared, tls: options.tls, pd, stores, home };
        for member in 0..options.pd_members.max(1) {
            cluster.listen_pd(member, if member == 0 { options.listen } else { home }).await?;
        }
        for id in cluster.store_ids() {
            cluster.listen_store(id, home).await?;
        }
        Ok(cluster)
    }

    async fn listen_pd(&self, member: usize, address: SocketAddr) -> io::Result<()> {
        let server = Server::pd(self.shared.clone(), member, address, self.tls.as_ref()).await?;
        self.shared.state().pd[member] = server.address.to_string();
        self.pd.lock().insert(member, server);
        Ok(())
    }

    async fn listen_store(&self, id: u64, address: SocketAddr) -> io::Result<()> {
        let server = Server::store(self.shared.clone(), id, address, self.tls.as_ref()).await?;
        if let Some(store) = self.shared.state().store(id) {
            store.address = server.address.to_string();
            store.up = true;
        }
        self.stores.lock().insert(id, server);
        Ok(())
    }

    /// Connects a client to this cluster.
    ///
    /// # Errors
    /// Same as [`Client::connect`].
    #[boxed]
    pub async fn client(&self, settings: Settings, seed: u64) -> Result<Client, Error> {
        Ok(self.mortal_client(settings, seed).await?.0)
    }

    /// Connects a client and returns it with its lifeline. Cutting the lifeline affects only in-memory
    /// connections.
    ///
    /// # Errors
    /// Same as [`Client::connect`].
    #[boxed]
    pub async fn mortal_client(&self, settings: Settings, seed: u64) -> Result<(Client, Lifeline), Error> {
        let lifeline = Lifeline::default();
        let channels = match &self.shared.wires {
            None => Channels::new(&settings),
            Some(wires) => {
                let reach = Reach { wires: Arc::clone(wires), lifeline: lifeline.clone() };
                Channels::over(&settings, Dialer::new(reach))
            }
        };
        let client = Client::connect_by(channels, &self.endpoints(), settings, seed).await?;
        Ok((client, lifeline))
    }

    /// Stops everything and waits for it.
    #[boxed]
    pub async fn shutdown(self) {
        let servers: Vec<Server> = {
            let (mut pd, mut stores) = (self.pd.lock(), self.stores.lock());
            std::mem::take(&mut *pd).into_values().chain(std::mem::take(&mut *stores).into_values()).collect()
        };
        for server in servers {
            server.stop().await;
        }
    }
}

/// Inspection.
impl TestCluster {
    /// Returns the addresses of PD's members, "host:port", by index.
    pub fn endpoints(&self) -> Vec<String> {
        self.shared.state().pd.clone()
    }

    /// Returns what the cluster has done since its start.
    pub fn totals(&self) -> Totals {
        let state = self.shared.state();
        Totals { batches: state.batches, commits: state.mvcc.commits, conflicts: state.conflicts }
    }

    /// Returns the ids of the stores.
    pub fn store_ids(&self) -> Vec<u64> {
        self.shared.state().stores.keys().copied().collect()
    }

    /// Returns a store's address, "host:port", as PD reports it.
    pub fn store_address(&self, id: u64) -> Option<String> {
        self.shared.state().stores.get(&id).map(|store| store.address.clone())
    }

    /// Returns all regions, in key order.
    pub fn regions(&self) -> Vec<RegionView> {
        let state = self.shared.state();
        let view = |region: &super::regions::Region| RegionView {
            id: region.id,
            start: region.start.clone(),
            end: region.end.clone(),
            leader: region.leader,
        };
        state.regions.iter().map(view).collect()
    }

    /// Returns the store that leads the region of a key.
    pub fn leader_of(&self, key: &[u8]) -> Option<u64> {
        self.shared.state().regions.of(key).leader
    }

    /// Commits a value immediately, as if by another program.
    pub fn write(&self, key: &'static [u8], value: &'static [u8]) {
        let (start, commit) = (self.timestamp(), self.timestamp());
        self.shared.state().mvcc.write(key.into(), value.into(), start, commit);
    }

    /// Returns the newest committed value of a key, ignoring locks.
    pub fn value(&self, key: &[u8]) -> Option<Bytes> {
        self.shared.state().mvcc.committed(key)
    }

    /// Returns the state on `key` of the transaction that began at `start`.
    pub fn record(&self, key: &[u8], start: u64) -> Record {
        let state = self.shared.state();
        if state.mvcc.holder(key) == Some(start) {
            return Record::Locked;
        }
        match state.mvcc.fate(key, start) {
            KeyOutcome::Committed(commit) => Record::Committed(commit),
            KeyOutcome::RolledBack => Record::RolledBack,
            KeyOutcome::Unknown => Record::None,
        }
    }

    /// Returns all locks, in key order.
    pub fn locks(&self) -> Vec<HeldLock> {
        let locks = self.shared.state().mvcc.scan_locks((&[], &[]), u64::MAX, 0);
        let held = |(key, lock): (Bytes, super::mvcc::Lock)| HeldLock {
            key,
            start: lock.start,
            primary: lock.primary,
            is_pessimistic: lock.kind == super::mvcc::LockKind::Pessimistic,
        };
        locks.into_iter().map(held).collect()
    }

    /// Returns the calls that decide or query the outcome of the transaction that began at `start`, in order
    /// of arrival. Empty unless the cluster keeps a [journal](Options::journal).
    pub fn ending_calls(&self, start: u64) -> Vec<EndingCall> {
        self.shared.journal.of(start)
    }

    /// Returns the number of PD calls hit by a fault since `since`. 0 unless the cluster keeps a
    /// [journal](Options::journal).
    pub fn lost_look_ups_since(&self, since: tokio::time::Instant) -> usize {
        self.shared.journal.lost_look_ups_since(since)
    }

    /// Waits until no key is locked.
    #[boxed]
    pub async fn unlocked(&self) {
        let mut changes = self.shared.changes();
        while !self.locks().is_empty() {
            let changed = changes.changed().await.is_ok();
            assert!(changed, "the sender is borrowed here, so it is not gone");
        }
    }

    /// Returns the cluster's safe point.
    pub fn safe_point(&self) -> u64 {
        self.shared.state().safe_points_of(None).reached
    }

    /// Returns the safe point of a keyspace that has its own.
    pub fn keyspace_safe_point(&self, id: u32) -> u64 {
        self.shared.state().safe_points_of(Some(id)).reached
    }

    /// Sets the safe point of another service for an hour, and returns the minimum of all services.
    ///
    /// # Panics
    /// If PD refuses it.
    pub fn set_service_safe_point(&self, service: &'static str, safe_point: u64) -> u64 {
        let now = self.shared.clock.now() / 1000;
        let mut state = self.shared.state();
        let release = state.release;
        let set = state.safe_points_of(None).set_service(release, service.into(), 3600, safe_point, now);
        set.expect("no test takes a collector back").safe_point
    }

    /// Returns a current timestamp, as PD would.
    pub fn timestamp(&self) -> u64 {
        self.shared.timestamp(1)
    }

    /// Sets PD's clock back and resets its record of issued timestamps. This violates the protocol, and
    /// clients must detect it.
    pub fn turn_back(&self, by: Duration) {
        self.shared.clock.turn_back(by);
        self.shared.state().tso.forget();
    }

    /// Sets PD's clock back, as a correction of its machine's time would. The time in timestamps stands still until the clock
    /// has caught up.
    pub fn set_clock_back(&self, by: Duration) {
        self.shared.clock.turn_back(by);
    }

    /// Advances the cluster's clock, by which locks expire.
    pub fn advance(&self, by: Duration) {
        self.shared.clock.advance(by);
    }
}

/// Fault injection.
impl TestCluster {
    /// Applies an effect to the calls that a filter selects.
    pub fn inject(&self, filter: Filter, effect: Effect) -> Fault {
        self.shared.faults.inject(filter, effect)
    }

    /// Pauses the calls that a filter selects, before or after their execution, until the test releases them.
    pub fn stop(&self, filter: Filter, when: When) -> Stop {
        self.shared.faults.stop(filter, when)
    }

    /// Removes a fault.
    pub fn withdraw(&self, fault: &Fault) {
        self.shared.faults.withdraw(fault);
    }

    /// Removes all faults and opens all stops. Changes to servers and regions remain.
    pub fn withdraw_all(&self) {
        self.shared.faults.withdraw_all();
    }

    /// Returns the number of calls of one kind.
    pub fn count(&self, call: Call) -> u64 {
        self.shared.faults.count(call)
    }

    /// Returns the number of calls of each kind.
    pub fn counts(&self) -> Counts {
        self.shared.faults.counts()
    }

    /// Returns the counts and resets them.
    pub fn take_counts(&self) -> Counts {
        self.shared.faults.take_counts()
    }
}

/// Region changes.
impl TestCluster {
    /// Splits a region so that one begins with `key`. The right part keeps the id.
    pub fn split(&self, key: &[u8]) {
        self.shared.state().regions.split(key);
    }

    /// Merges the region of a key with the next one. Returns `false` if there is none.
    pub fn merge(&self, key: &[u8]) -> bool {
        self.shared.state().regions.merge(key)
    }

    /// Sets or clears the leader of a key's region. Returns `false` if the region has no replica on that
    /// store.
    pub fn move_leader(&self, key: &[u8], store: Option<u64>) -> bool {
        self.shared.state().lead(key, store)
    }

    /// Moves a replica of a key's region, with its leadership, from one store to another. Returns `false` if
    /// `from` has no replica or `to` already has one.
    pub fn move_peer(&self, key: &[u8], from: u64, to: u64) -> bool {
        self.shared.state().regions.move_peer(key, from, to)
    }

    /// Freezes PD's view of the regions at their current state (`true`), or unfreezes it (`false`).
    pub fn hold_pd_view(&self, hold: bool) {
        let mut state = self.shared.state();
        state.pd_regions = hold.then(|| state.regions.clone());
    }
}

/// Server failures.
impl TestCluster {
    /// Stops a store: its connections break, new ones fail, and the pessimistic locks of its regions are
    /// lost. Its regions keep their leader; see `fail_over`.
    #[boxed]
    pub async fn stop_store(&self, id: u64) {
        self.shared.state().crash(id);
        let server = self.stores.lock().remove(&id);
        if let Some(server) = server {
            server.stop().await;
        }
    }

    /// Moves the leadership of a store's regions to other running replicas, as an election would.
    pub fn fail_over(&self, from: u64) {
        self.shared.state().fail_over(from);
    }

    /// Restarts a stopped store at its previous address.
    ///
    /// # Errors
    /// If the port is now in use, or the store never existed.
    #[boxed]
    pub async fn start_store(&self, id: u64) -> io::Result<()> {
        let address = self.store_address(id).ok_or(io::ErrorKind::NotFound)?;
        self.listen_store(id, address.parse().map_err(io::Error::other)?).await
    }

    /// Restarts a store at another address, which PD reports from now on.
    ///
    /// # Errors
    /// If no port is free.
    #[boxed]
    pub async fn start_store_elsewhere(&self, id: u64) -> io::Result<()> {
        self.listen_store(id, self.home).await
    }

    /// Stops a member of PD.
    #[boxed]
    pub async fn stop_pd(&self, member: usize) {
        let server = self.pd.lock().remove(&member);
        if let Some(server) = server {
            server.stop().await;
        }
    }

    /// Restarts a member of PD at its previous address.
    ///
    /// # Errors
    /// If the port is now in use, or the member never existed.
    #[boxed]
    pub async fn start_pd(&self, member: usize) -> io::Result<()> {
        let address = self.endpoints().get(member).cloned().ok_or(io::ErrorKind::NotFound)?;
        self.listen_pd(member, address.parse().map_err(io::Error::other)?).await
    }

    /// Sets PD's leader. `None` simulates an election, during which members answer only member queries. A new
    /// leader's time jumps ahead, then stands still until the clock has caught up.
    pub fn move_pd_leader(&self, member: Option<usize>) {
        let now = self.shared.clock.now();
        let mut state = self.shared.state();
        if member.is_some() && member != state.pd_leader {
            state.tso.jump(now);
        }
        state.pd_leader = member;
    }

    /// Makes a member of PD accept calls without responding (`true`), or resumes it, including pending calls
    /// (`false`).
    pub fn freeze_pd(&self, member: usize, frozen: bool) {
        self.shared.freeze(member, frozen);
    }

    /// Stalls timestamp requests (`true`), or resumes them, including pending ones (`false`).
    pub fn stall_tso(&self, stalled: bool) {
        self.shared.tso_stalled.send_replace(stalled);
    }
}
