//! State shared by all servers of a cluster, and the application of faults to calls.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;
use tonic::Status;

use super::call::Call;
use super::clock::Clock;
use super::fault::{Effect, IncomingCall, RegionFault};
use super::faults::Faults;
use super::journal::Journal;
use super::options::Options;
use super::state::State;
use super::stop::{Gate, Verdict, When};
use super::wires::Wires;

#[derive(Debug)]
pub(super) struct Shared {
    pub(super) cluster_id: u64,
    pub(super) keyspaces: Vec<(String, u32)>,
    pub(super) separate_gc: bool,
    /// Stores keep keys in keyspaces.
    pub(super) api_v2: bool,
    pub(super) lock_wait: Duration,
    pub(super) clock: Clock,
    pub(super) faults: Faults,
    pub(super) journal: Journal,
    /// Set: connections are in memory.
    pub(super) wires: Option<Arc<Wires>>,
    split_above: Option<usize>,
    secure: bool,
    state: Mutex<State>,
    /// Notified whenever a store has changed something.
    changes: watch::Sender<()>,
    /// Members of PD that do not answer for now.
    frozen: Vec<watch::Sender<bool>>,
    /// Whether timestamp requests are stalled.
    pub(super) tso_stalled: watch::Sender<bool>,
}

impl Shared {
    pub(super) fn new(options: &Options) -> Self {
        Self {
            cluster_id: options.seed.wrapping_add(0x7E57),
            keyspaces: options.keyspaces.clone(),
            separate_gc: options.separate_gc,
            api_v2: !options.api_v1 && !options.keyspaces.is_empty(),
            lock_wait: options.lock_wait,
            clock: Clock::of(options),
            faults: Faults::new(options.seed),
            journal: Journal::new(options.journal),
            wires: options.in_memory.then(Arc::default),
            split_above: options.split_above,
            secure: options.tls.is_some(),
            state: Mutex::new(State::new(options)),
            changes: watch::Sender::new(()),
            frozen: (0..options.pd_members.max(1)).map(|_| watch::Sender::new(false)).collect(),
            tso_stalled: watch::Sender::new(false),
        }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Returns a current timestamp.
    pub(super) fn timestamp(&self, count: u32) -> u64 {
        let now = self.clock.now();
        self.state().tso.next(count, now)
    }

    /// Splits the region of keys that were written, if it has grown too large.
    pub(super) fn split_if_large(&self, written: &[Bytes]) {
        if let (Some(most), Some(key)) = (self.split_above, written.first()) {
            self.state().split_above(most, key, written.len());
        }
    }

    /// Notifies all waiters of a change.
    pub(super) fn changed(&self) {
        self.changes.send_replace(());
    }

    pub(super) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// Formats an address as a URL.
    pub(super) fn url(&self, address: &str) -> String {
        let scheme = if self.secure { "https" } else { "http" };
        format!("{scheme}://{address}")
    }

    pub(super) fn freeze(&self, member: usize, frozen: bool) {
        if let Some(switch) = self.frozen.get(member) {
            switch.send_replace(frozen);
        }
    }

    /// Waits until a member of PD answers again.
    pub(super) async fn thawed(&self, member: usize) {
        if let Some(switch) = self.frozen.get(member) {
            is_off(switch).await;
        }
    }

    /// Admits a call: counts it, and applies the faults that precede its execution.
    ///
    /// # Errors
    /// If the call is lost.
    pub(super) async fn arrive(
        &self,
        call: Call,
        store: Option<u64>,
        keys: &[Bytes],
    ) -> Result<Visit, Status> {
        let omens = self.faults.meet(&IncomingCall { call, store, keys });
        if store.is_none() && omens.effects.iter().any(|effect| !matches!(effect, Effect::Delay(_))) {
            self.journal.lose_look_up();
        }
        let mut visit = Visit { gates: omens.gates, ..Visit::default() };
        visit.pass(When::Before).await?;
        for effect in omens.effects {
            match effect {
                Effect::Delay(time) => tokio::time::sleep(time).await,
                Effect::ReplicateSlowly(time) => visit.replicates_for += time,
                Effect::LoseRequest => return Err(lost()),
                Effect::SwallowRequest => pending().await,
                Effect::LoseReply => visit.loses_reply = true,
                Effect::SwallowReply => visit.swallows_reply = true,
                Effect::Region(fault) => visit.region = Some(fault),
                Effect::Fail(message) => visit.fails = Some(message),
                Effect::Empty => visit.empty = true,
            }
        }
        Ok(visit)
    }
}

/// An admitted call and its remaining faults.
#[derive(Debug, Default)]
pub(super) struct Visit {
    gates: Vec<Gate>,
    loses_reply: bool,
    swallows_reply: bool,
    replicates_for: Duration,
    pub(super) region: Option<RegionFault>,
    pub(super) fails: Option<String>,
    pub(super) empty: bool,
}

impl Visit {
    async fn pass(&self, when: When) -> Result<(), Status> {
        for gate in &self.gates {
            if gate.pass(when).await == Verdict::Lose {
                return Err(lost());
            }
        }
        Ok(())
    }

    /// Returns whether the commit is to be observable between its decision and its replication.
    pub(super) fn replicates_slowly(&self) -> bool {
        !self.replicates_for.is_zero() || self.gates.iter().any(|gate| gate.is_at(When::Replicating))
    }

    /// Waits for the simulated replication.
    ///
    /// # Errors
    /// If the call is lost. Nothing was executed.
    pub(super) async fn replicate(&self) -> Result<(), Status> {
        tokio::time::sleep(self.replicates_for).await;
        self.pass(When::Replicating).await
    }

    /// Applies the faults that follow the call's execution.
    ///
    /// # Errors
    /// If the reply is lost.
    pub(super) async fn leave(self) -> Result<(), Status> {
        self.pass(When::After).await?;
        if self.swallows_reply {
            pending::<()>().await;
        }
        if self.loses_reply { Err(lost()) } else { Ok(()) }
    }
}

/// Returns the status that a caller sees for a broken connection.
pub(super) fn lost() -> Status {
    Status::unavailable("connection reset by peer")
}

/// Waits until a switch is off.
pub(super) async fn is_off(switch: &watch::Sender<bool>) {
    let off = switch.subscribe().wait_for(|on| !on).await.is_ok();
    assert!(off, "the switch is borrowed here, so it is not gone");
}
