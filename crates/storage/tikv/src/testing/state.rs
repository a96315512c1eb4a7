//! The state of a cluster, under one lock.

use std::collections::BTreeMap;

use super::deadlock::Waits;
use super::memory_locks::MemoryLocks;
use super::mvcc::Mvcc;
use super::options::{Options, Release};
use super::regions::{Region, Regions};
use super::safe_points::SafePoints;
use super::tso::Tso;
use crate::keyspace::Keyspace;
use crate::pd::Scope;
use crate::range::KeyRange;

/// Maximum number of replicas of a region.
const REPLICAS: usize = 3;

#[derive(Clone, Debug)]
pub(super) struct Store {
    pub(super) id: u64,
    /// "host:port", as PD reports it.
    pub(super) address: String,
    pub(super) up: bool,
    /// The greatest read timestamp that the store's leaders have seen.
    pub(super) max_ts: u64,
    pub(super) memory_locks: MemoryLocks,
}

#[derive(Debug)]
pub(super) struct State {
    pub(super) release: Release,
    pub(super) mvcc: Mvcc,
    pub(super) regions: Regions,
    /// PD's frozen view of the regions; none: the actual regions.
    pub(super) pd_regions: Option<Regions>,
    pub(super) stores: BTreeMap<u64, Store>,
    pub(super) tso: Tso,
    /// Safe points of the cluster, and of keyspaces that have their own.
    pub(super) safe_points: BTreeMap<Scope, SafePoints>,
    pub(super) waits: Waits,
    /// Addresses of PD's members, "host:port".
    pub(super) pd: Vec<String>,
    /// Index of PD's leader; none during an election.
    pub(super) pd_leader: Option<usize>,
    /// Number of `BatchCommands` messages received.
    pub(super) batches: u64,
    /// Number of prewrites refused because of a newer write.
    pub(super) conflicts: u64,
    /// By region, how many more keys may be written before its keys are counted again.
    room: BTreeMap<u64, usize>,
    balance_leaders: bool,
}

impl State {
    pub(super) fn safe_points_of(&mut self, scope: Scope) -> &mut SafePoints {
        self.safe_points.entry(scope).or_default()
    }

    /// Advances a safe point and returns it. Old versions are dropped at once, so that tests expose any
    /// reader that still needs them.
    pub(super) fn move_safe_point(&mut self, scope: Scope, safe_point: u64) -> u64 {
        let reached = self.safe_points_of(scope).raise(safe_point);
        let keyspace = scope.map_or(Some(Keyspace::whole()), Keyspace::of_id);
        let range = keyspace.unwrap_or_else(Keyspace::whole).enter_range(&KeyRange::all());
        self.mvcc.collect_garbage((&range.start, &range.end), reached);
        reached
    }

    /// Creates a cluster without addresses.
    pub(super) fn new(options: &Options) -> Self {
        let ids: Vec<u64> = (1..=options.stores.max(1)).collect();
        let regions = Regions::new(&ids[..ids.len().min(REPLICAS)], ids.len() as u64);
        let store = |id| Store {
            id,
            address: String::new(),
            up: false,
            max_ts: 0,
            memory_locks: MemoryLocks::default(),
        };
        let mut state = Self {
            release: options.release,
            mvcc: Mvcc::default(),
            regions,
            pd_regions: None,
            stores: ids.into_iter().map(|id| (id, store(id))).collect(),
            tso: Tso::default(),
            safe_points: BTreeMap::new(),
            waits: Waits::default(),
            pd: vec![String::new(); options.pd_members.max(1)],
            pd_leader: Some(0),
            batches: 0,
            conflicts: 0,
            room: BTreeMap::new(),
            balance_leaders: options.balance_leaders,
        };
        options.split_at.iter().for_each(|key| state.split(key));
        state
    }

    /// Returns the regions as PD reports them.
    pub(super) fn told_regions(&self) -> &Regions {
        self.pd_regions.as_ref().unwrap_or(&self.regions)
    }

    pub(super) fn store(&mut self, id: u64) -> Option<&mut Store> {
        self.stores.get_mut(&id)
    }

    /// Makes a store the leader of a key's region. A new leader fetches a timestamp from PD, so that it never
    /// commits below a timestamp already read at the old leader.
    pub(super) fn lead(&mut self, key: &[u8], store: Option<u64>) -> bool {
        let region = self.regions.of(key);
        // The old leader's unreplicated state is lost.
        if let Some(old) =
            region.leader.filter(|old| store != Some(*old)).and_then(|old| self.stores.get_mut(&old))
        {
            old.memory_locks.remove_range((&region.start, &region.end));
        }
        let latest = self.tso.last();
        if let Some(leader) = store.and_then(|id| self.store(id)) {
            leader.max_ts = leader.max_ts.max(latest);
        }
        self.regions.lead(key, store)
    }

    /// Crashes a store. Its in-memory state is lost: pessimistic locks and unreplicated commits.
    pub(super) fn crash(&mut self, id: u64) {
        let Some(store) = self.stores.get_mut(&id) else {
            return;
        };
        store.up = false;
        store.memory_locks = MemoryLocks::default();
        let led = self.regions.iter().filter(|region| region.leader == Some(id));
        led.for_each(|region| self.mvcc.lose_pessimistic((&region.start, &region.end)));
    }

    /// Moves the leadership of each of a store's regions to another running replica, or to none.
    pub(super) fn fail_over(&mut self, from: u64) {
        let led = |region: &&Region| region.leader == Some(from);
        let led: Vec<Region> = self.regions.iter().filter(led).cloned().collect();
        for region in led {
            let is_up = |store: &u64| *store != from && self.stores.get(store).is_some_and(|store| store.up);
            let next = region.peers.iter().map(|peer| peer.store).find(is_up);
            self.lead(&region.start, next);
        }
    }

    /// Splits the region of `key` in the middle if it holds more than `most` keys after a write of `written` keys. Counting
    /// them is slow, so a region may first grow by another eighth.
    pub(super) fn split_above(&mut self, most: usize, key: &[u8], written: usize) {
        let region = self.regions.of(key);
        let room = self.room.entry(region.id).or_default();
        if let Some(left) = room.checked_sub(written) {
            *room = left;
            return;
        }
        let (count, middle) = self.mvcc.middle((&region.start, &region.end));
        *room = most.checked_sub(count).map_or(0, |left| left.max(most / 8));
        if let Some(middle) = middle.filter(|_| count > most) {
            self.split(&middle);
        }
    }

    fn split(&mut self, key: &[u8]) {
        self.regions.split(key);
        if self.balance_leaders {
            let peers = &self.regions.of(key).peers;
            let store = peers[(self.regions.iter().count() - 1) % peers.len()].store;
            self.lead(key, Some(store));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn growing_regions_are_split_in_time_and_led_in_turn() {
        let mut state = State::new(&Options { stores: 3, balance_leaders: true, ..Options::default() });
        for key in (0..=200).map(|number| format!("{number:03}")) {
            state.mvcc.write(key.clone().into(), "".into(), 1, 2);
            state.split_above(80, key.as_bytes(), 1);
            assert!(
                state.regions.iter().all(|region| state.mvcc.middle((&region.start, &region.end)).0 <= 90)
            );
        }
        let leaders: Vec<_> = state.regions.iter().filter_map(|region| region.leader).collect();
        assert_eq!(leaders, [1, 2, 3, 1, 2]);
    }

    #[test]
    fn the_regions_of_a_dead_store_are_led_by_those_that_live() {
        let mut state = State::new(&Options { stores: 3, split_at: vec!["m".into()], ..Options::default() });
        state.stores.values_mut().for_each(|store| store.up = store.id != 2);
        state.tso.next(1, 5);
        state.fail_over(1);
        assert!(state.regions.iter().all(|region| region.leader == Some(3)));
        assert_eq!(state.stores[&3].max_ts, state.tso.last());
        state.fail_over(3);
        state.stores.values_mut().for_each(|store| store.up = false);
        state.fail_over(1);
        assert!(state.regions.iter().all(|region| region.leader.is_none()));
    }
}
