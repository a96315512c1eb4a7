//! Fault descriptions: filters that select calls, and effects on them.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;

use super::call::Call;

/// Selects calls. Every condition must hold; a new filter has none.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    calls: BTreeSet<Call>,
    store: Option<u64>,
    keys: Option<(Bytes, Bytes)>,
    skip: u64,
    times: Option<u64>,
    chance: Option<f64>,
}

impl Filter {
    /// Selects every call.
    pub fn any() -> Self {
        Self::default()
    }

    /// Selects calls of one kind.
    pub fn on(call: Call) -> Self {
        Self::any().or_on(call)
    }

    /// Also selects calls of this kind.
    #[must_use]
    pub fn or_on(mut self, call: Call) -> Self {
        self.calls.insert(call);
        self
    }

    /// Selects only calls to this store, and none to PD.
    #[must_use]
    pub fn at_store(self, store: u64) -> Self {
        Self { store: Some(store), ..self }
    }

    /// Selects only calls that include this key.
    #[must_use]
    pub fn with_key(self, key: impl Into<Bytes>) -> Self {
        let key = key.into();
        let after = [&key[..], &[0]].concat();
        self.with_key_in(key, after)
    }

    /// Selects only calls with a key (for a range, its start) from `start` (inclusive) to `end` (exclusive,
    /// empty = unbounded). Keys in region look-ups are decoded first.
    #[must_use]
    pub fn with_key_in(self, start: impl Into<Bytes>, end: impl Into<Bytes>) -> Self {
        Self { keys: Some((start.into(), end.into())), ..self }
    }

    /// Skips the first `calls` matching calls.
    #[must_use]
    pub fn after(self, calls: u64) -> Self {
        Self { skip: calls, ..self }
    }

    /// Selects at most `calls` calls.
    #[must_use]
    pub fn times(self, calls: u64) -> Self {
        Self { times: Some(calls), ..self }
    }

    /// Selects each call with this probability, 0 to 1, drawn from the cluster's seed.
    #[must_use]
    pub fn with_chance(self, chance: f64) -> Self {
        Self { chance: Some(chance.clamp(0.0, 1.0)), ..self }
    }

    /// Returns whether a call is selected, and updates the counters.
    pub(super) fn chooses(&mut self, met: &IncomingCall<'_>, draw: impl FnOnce(f64) -> bool) -> bool {
        let fits = (self.calls.is_empty() || self.calls.contains(&met.call))
            && self.store.is_none_or(|store| met.store == Some(store))
            && self.keys.as_ref().is_none_or(|keys| met.keys.iter().any(|key| lies_in(key, keys)))
            && self.times != Some(0)
            && self.chance.is_none_or(draw);
        if !fits {
            return false;
        }
        if self.skip > 0 {
            self.skip -= 1;
            return false;
        }
        self.times = self.times.map(|times| times - 1);
        true
    }
}

fn lies_in(key: &[u8], (start, end): &(Bytes, Bytes)) -> bool {
    start <= key && (end.is_empty() || key < end)
}

/// An incoming call.
#[derive(Clone, Copy, Debug)]
pub(super) struct IncomingCall<'a> {
    pub(super) call: Call,
    pub(super) store: Option<u64>,
    pub(super) keys: &'a [Bytes],
}

/// The effect of a fault on a call.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// The call is delayed.
    Delay(Duration),
    /// A one-phase or async commit takes this long to replicate; see [`When::Replicating`](super::When::Replicating).
    ReplicateSlowly(Duration),
    /// The request is lost: it is not executed, and the caller sees its stream reset.
    LoseRequest,
    /// The call is executed, and the caller sees its stream reset.
    LoseReply,
    /// The call is not executed, and the caller gets no response.
    SwallowRequest,
    /// The call is executed, and the caller gets no response.
    SwallowReply,
    /// A store returns a region error. For PD's calls, same as `LoseRequest`.
    Region(RegionFault),
    /// PD returns this error in the header; a store's call fails with it.
    Fail(String),
    /// PD returns a successful but empty response: no region, no store, no regions of a range. Other calls
    /// are unaffected.
    Empty,
}

/// Region errors that can be injected. The call is then not executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RegionFault {
    /// The peer is not the leader.
    NotLeader {
        /// Whether to include the actual leader.
        hint: bool,
    },
    /// The request's region epoch is stale.
    EpochNotMatch {
        /// Whether to include the current region.
        current: bool,
    },
    /// The store knows no such region.
    RegionNotFound,
    /// The store is overloaded.
    ServerIsBusy {
        /// Suggested delay, in milliseconds.
        backoff_ms: u64,
    },
    /// The request was proposed in another term.
    StaleCommand,
    /// Another store has this one's address now.
    StoreNotMatch,
    /// The key is outside the region.
    KeyNotInRegion,
    /// The request is too large to replicate.
    RaftEntryTooLarge,
    /// A new leader cannot choose commit timestamps yet.
    MaxTimestampNotSynced,
    /// The region is being split or merged.
    ReadIndexNotReady,
    /// The region is being merged.
    ProposalInMergingMode,
    /// A replica is behind.
    DataIsNotReady,
    /// The peer has no data yet.
    RegionNotInitialized,
    /// The store's disk is full.
    DiskFull,
    /// The cluster is being restored.
    RecoveryInProgress,
    /// A flashback of the region is in progress.
    FlashbackInProgress,
    /// The region is not prepared for a flashback.
    FlashbackNotPrepared,
    /// The peer has no data at all.
    IsWitness,
    /// The store has another peer of the region.
    MismatchPeerId,
    /// The client's bucket version differs.
    BucketVersionNotMatch,
    /// The store does not know whether the call was executed.
    UndeterminedResult {
        /// Whether it was.
        applied: bool,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(filter: &mut Filter, call: Call, store: Option<u64>, key: &'static str) -> bool {
        let keys = [Bytes::from(key)];
        filter.chooses(&IncomingCall { call, store, keys: &keys }, |chance| chance > 0.5)
    }

    #[test]
    fn every_condition_must_hold() {
        let mut filter = Filter::on(Call::KvGet).or_on(Call::KvScan).at_store(2).with_key("b");
        assert!(chosen(&mut filter, Call::KvScan, Some(2), "b"));
        assert!(!chosen(&mut filter, Call::KvCommit, Some(2), "b"));
        assert!(!chosen(&mut filter, Call::KvGet, Some(1), "b"));
        assert!(!chosen(&mut filter, Call::KvGet, None, "b"));
        assert!(!chosen(&mut filter, Call::KvGet, Some(2), "ba"));
        assert!(!chosen(&mut Filter::any().with_chance(0.2), Call::KvGet, None, "b"));
        assert!(chosen(&mut Filter::any().with_key_in("a", ""), Call::GetRegion, None, "b"));
    }

    #[test]
    fn only_calls_that_fit_are_counted() {
        let mut filter = Filter::on(Call::KvGet).after(1).times(2);
        let calls = [Call::KvScan, Call::KvGet, Call::KvGet, Call::KvScan, Call::KvGet, Call::KvGet];
        let chosen: Vec<bool> = calls.iter().map(|&call| chosen(&mut filter, call, None, "k")).collect();
        assert_eq!(chosen, [false, false, true, false, true, false]);
    }
}
